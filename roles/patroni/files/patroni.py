#!/usr/bin/python3 -I
"""Run Patroni so that it understands etcd's errors, logs little for a client that has left, and guards its data.

An etcd whose JSON gateway is of version 2, such as Debian's, puts the reason of an error into `message`, but Patroni
before 4.1 looks for `error`. So it does not recognise "user name is empty", the error for a request without a token.
Patroni can lose its token when two of its threads log in at the same time, and then it never logs in again. Such a
primary keeps running while all members answer it, and is demoted as soon as another member dies.

Patroni 4.1 reads both fields (patroni/dcs/etcd3.py, _raise_for_data).

A health check closes its connection if a busy Patroni answers late. A traceback for each would slow it down further.

A member that is promoted while etcd lists no other voter asks for no standby's confirmation, even in strict mode.
"""

from __future__ import annotations

import os
import ssl
import sys
from importlib import import_module
from typing import Any


def main() -> None:
    """Run Patroni with this program's arguments."""
    # Imported here because the process that starts PostgreSQL also loads this file, and needs none of them.
    from patroni import __main__ as patroni  # noqa: PLC0415
    from patroni import api, global_config, ha, postgresql  # noqa: PLC0415
    from patroni.dcs import etcd3  # noqa: PLC0415
    from patroni.postgresql.sync import SyncHandler  # noqa: PLC0415

    raise_for_data, log_traceback = etcd3._raise_for_data, api.RestApiServer.handle_error
    set_standbys = SyncHandler.set_synchronous_standby_names

    def raise_for_answer(data: Any, status_code: int | None = None) -> Exception:  # noqa: ANN401  (text, or JSON of any kind)
        if isinstance(data, dict) and "message" in data:
            data = {"error": data["message"], **data}
        error: Exception = raise_for_data(data, status_code)
        return error

    def handle_error(server: object, request: object, client: tuple[str, int]) -> None:
        if isinstance(sys.exception(), ConnectionResetError | BrokenPipeError | ssl.SSLEOFError):
            api.logger.warning("%s closed its connection before the answer", client[0])
        else:
            log_traceback(server, request, client)

    def set_enough_standbys(handler: object, sync: object, num: int | None = None) -> None:
        set_standbys(handler, sync, num if num is None else max(num, global_config.min_synchronous_nodes))

    etcd3._raise_for_data = raise_for_answer
    SyncHandler.set_synchronous_standby_names = set_enough_standbys
    api.RestApiServer.handle_error = handle_error
    sys.path.append(f"{__file__}.d")
    postgresql.Postgresql = import_module("half_written").guarded(postgresql.Postgresql)
    import_module("demotion").skip_checkpoint(ha.Ha)
    if seconds := int(os.environ.get("DISK_TIMEOUT", "0")):
        import_module("disk_watch").watch_disk(ha.Ha, seconds)
    patroni.main()


if __name__ == "__main__":
    main()
