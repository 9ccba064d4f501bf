#!/usr/bin/python
"""Write many files, each validated before it replaces the old one. The action plugin of the same name renders them."""

from __future__ import annotations

import base64
import grp
import gzip
import json
import os
import pwd
import shutil
import stat
import syslog
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent import files
from ansible_collections.freehold.platform.plugins.module_utils.unapplied import Notes

DOCUMENTATION = r"""
module: config_files
short_description: Render, validate and write many files in one task
description:
  - Templates are rendered on the controller, and all files are sent in one module call. Each file is validated before
    it replaces the old one. systemd reloads its units if one of them changed.
  - Missing parent folders are created with the mode 0755. If an existing parent folder is closed to the readers of a
    file, the module opens it, but only if root owns it and it belongs to no package. Such a folder was created with a
    strict umask.
  - In site.yml, a file also counts as changed if an earlier run wrote it and ended before it was applied.
options:
  files:
    description:
      - Files to write. Each entry has C(dest) and one of C(src) (a template of the role), C(copy) (a file of the role),
        C(agent) (a program of the agent, such as C(jobs.program)), C(content), or C(link) (the target of a symbolic
        link).
      - Except for C(link), an entry can also have C(owner) and C(group) (default root), C(mode) (default 0644),
        C(validate) (a command in which %s is the new file), C(secret) (never show the content in a diff) and C(vars)
        (variables of this template only). C(audit) is a line for the journal when the content changes.
    type: list
    elements: dict
  directories:
    description: Folders to create first, each with C(path), C(owner), C(group), C(mode).
    type: list
    elements: dict
  absent:
    description: Files to remove.
    type: list
    elements: path
  purge:
    description: >-
      Folders in which every file that is not in C(files) is removed. Patterns and subfolders are not supported.
    type: list
    elements: path
"""

RETURN = r"""
changed_files:
  description: Paths of files and folders that were created, changed or removed.
  returned: always
  type: list
"""

UNIT_FOLDERS = ("/etc/systemd/", "/run/systemd/", "/etc/containers/systemd/")


class Tree:
    """The wanted state of the files of one task."""

    def __init__(self, module: AnsibleModule, payload: dict[str, Any]) -> None:
        self._module = module
        self._payload = payload
        self._named = {entry["path"] for entry in payload["directories"]}
        self._notes = Notes(**payload["notes"]) if payload["notes"] else None
        self.changed: list[str] = []
        self.diffs: list[dict[str, str]] = []

    def apply(self) -> None:
        """Create folders, write files, then remove files; in check mode, only report it."""
        if self._notes:
            self.changed += self._notes.take_over(check=self._module.check_mode)
        for entry in self._payload["directories"]:
            self._directory(entry)
        for entry in self._payload["files"]:
            self._link(entry) if "link" in entry else self._file(entry)
        wanted = {entry["dest"] for entry in self._payload["files"]}
        stale = [
            os.path.join(folder, name)
            for folder in self._payload["purge"]
            if os.path.isdir(folder)
            for name in sorted(os.listdir(folder))
            if os.path.join(folder, name) not in wanted and not os.path.isdir(os.path.join(folder, name))
        ]
        for path in [*self._payload["absent"], *stale]:
            if os.path.lexists(path):
                self._changes(path)
                if not self._module.check_mode:
                    shutil.rmtree(path) if os.path.isdir(path) and not os.path.islink(path) else os.unlink(path)

    def _changes(self, path: str) -> None:
        """Record a path that is about to change."""
        self.changed.append(path)
        if self._notes and not self._module.check_mode:
            self._notes.add(path)

    def _ids(self, entry: dict[str, Any]) -> tuple[int, int] | None:
        """Return uid and gid, or None in check mode if the package that creates the user is not installed yet."""
        owner, group = str(entry.get("owner", "root")), str(entry.get("group", "root"))
        try:
            uid = int(owner) if owner.isdigit() else pwd.getpwnam(owner).pw_uid
            gid = int(group) if group.isdigit() else grp.getgrnam(group).gr_gid
        except KeyError as error:
            if self._module.check_mode:
                return None
            self._module.fail_json(msg=f"{entry.get('dest', entry.get('path'))}: {error.args[0]}")
        return uid, gid

    def _open_way(self, path: str, ids: tuple[int, int] | None, mode: int) -> None:
        """Open parent folders for users who may read a path, unless this task or a package sets the folder's mode."""
        if not mode & 0o007 and ids in {None, (0, 0)}:
            return
        folder = os.path.dirname(path)
        while folder != os.path.dirname(folder):
            if folder not in self._named and os.path.isdir(folder):
                now = os.stat(folder)
                closed = (now.st_uid, now.st_gid) == (0, 0) and not now.st_mode & stat.S_IXOTH
                if closed and self._module.run_command(["dpkg-query", "--search", folder])[0]:
                    self._changes(folder)
                    if not self._module.check_mode:
                        os.chmod(folder, files.FOLDER_MODE)
            folder = os.path.dirname(folder)

    def _directory(self, entry: dict[str, Any]) -> None:
        path, mode, ids = entry["path"], int(str(entry.get("mode", "0755")), 8), self._ids(entry)
        self._open_way(path, ids, mode)
        if os.path.isdir(path):
            now = os.stat(path)
            if ids == (now.st_uid, now.st_gid) and stat.S_IMODE(now.st_mode) == mode:
                return
        self._changes(path)
        if self._module.check_mode or ids is None:
            return
        files.make_folder(path)
        os.chown(path, *ids)
        os.chmod(path, mode)

    def _link(self, entry: dict[str, Any]) -> None:
        dest, target = entry["dest"], entry["link"]
        if os.path.islink(dest) and os.readlink(dest) == target:
            return
        self._changes(dest)
        if self._module.check_mode:
            return
        files.make_folder(os.path.dirname(dest))
        temporary = os.path.join(os.path.dirname(dest), f".{os.path.basename(dest)}.new")
        if os.path.lexists(temporary):
            os.unlink(temporary)
        os.symlink(target, temporary)
        os.replace(temporary, dest)

    def _file(self, entry: dict[str, Any]) -> None:
        dest, mode, ids = entry["dest"], int(entry["mode"], 8), self._ids(entry)
        self._open_way(dest, ids, mode)
        data = base64.b64decode(entry["content"])
        old: bytes | None = None
        if os.path.isfile(dest):
            with open(dest, "rb") as file:
                old = file.read()
            now = os.stat(dest)
            if old == data and ids == (now.st_uid, now.st_gid) and stat.S_IMODE(now.st_mode) == mode:
                return
        if not entry["secret"] and old != data:
            self.diffs.append(files.diff(dest, old, data))
        if self._module.check_mode or ids is None:
            self._changes(dest)
            return
        temporary = files.staged(dest, data, mode, ids)
        try:
            if entry["validate"] and old != data:
                code, out, err = self._module.run_command(entry["validate"].replace("%s", temporary))
                if code != 0:
                    self._module.fail_json(
                        msg=f"{dest} was not changed, `{entry['validate']}` refuses it: {(err or out).strip()}"
                    )
            self._changes(dest)
            os.replace(temporary, dest)
            if entry["audit"] and old != data:
                syslog.openlog("freehold-audit")
                syslog.syslog(syslog.LOG_NOTICE, f"freehold-audit {entry['audit']} file={dest}")
                syslog.closelog()
        finally:
            if os.path.exists(temporary):
                os.unlink(temporary)


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={"payload": {"type": "str", "required": True, "no_log": True}}, supports_check_mode=True
    )
    payload = json.loads(gzip.decompress(base64.b64decode(module.params["payload"])))
    tree = Tree(module, payload)
    tree.apply()
    units = any(path.startswith(UNIT_FOLDERS) for path in tree.changed)
    if units and not module.check_mode and os.path.isdir("/run/systemd/system"):
        module.run_command(["systemctl", "daemon-reload"], check_rc=True)
    module.exit_json(changed=bool(tree.changed), changed_files=list(dict.fromkeys(tree.changed)), diff=tree.diffs)


if __name__ == "__main__":
    main()
