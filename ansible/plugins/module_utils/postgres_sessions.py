"""Settings for a superuser's session in the database of a service.

The owner of a database chooses the settings of all sessions there, and can create functions and views with the names of
PostgreSQL's own. Only the options of a client outrank these settings.
"""

from __future__ import annotations

SETTINGS = {
    # With another value, a statement could run the owner's code.
    "search_path": "pg_catalog,pg_temp",
    "standard_conforming_strings": "on",
    "client_encoding": "UTF8",
    # With another value, the session could fail.
    "role": "none",
    "local_preload_libraries": "",
    "default_transaction_read_only": "off",
    "default_transaction_isolation": r"read\ committed",
    "statement_timeout": "0",
    "lock_timeout": "0",
    "transaction_timeout": "0",
    "idle_session_timeout": "0",
    "idle_in_transaction_session_timeout": "0",
    # After a restore or an upgrade no standby runs yet, and none can until this session has set its password.
    "synchronous_commit": "local",
}
# For PGOPTIONS, or `options` of a connection.
OPTIONS = " ".join(f"-c {name}={value}" for name, value in SETTINGS.items())
