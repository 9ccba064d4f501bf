"""Let a task use the templates that earlier tasks have compiled, and the filters that they have loaded.

Ansible forks a process for each task and host, and what that process prepares ends with it. Here, each reports its work
to the main process, from which later ones inherit it. Values are never shared: every task renders its own templates.
docs/decisions/0024-mitogen.md has measurements.
"""

import fcntl
import marshal
import os
import struct
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from contextvars import ContextVar
from hashlib import blake2b
from types import CodeType
from typing import Any

from ansible._internal._templating import _jinja_bits
from ansible.plugins.loader import filter_loader, test_loader
from jinja2.environment import TemplateExpression

# The settings of Jinja that change how it compiles a text.
SYNTAX = (
    *(f"{kind}_{side}_string" for kind in ("block", "variable", "comment") for side in ("start", "end")),
    *("line_statement_prefix", "line_comment_prefix", "trim_blocks", "lstrip_blocks"),
    *("newline_sequence", "keep_trailing_newline"),
)
LENGTH = struct.Struct("I")
LOADERS = {loader.type: loader for loader in (filter_loader, test_loader)}

# The key of the expression that is being compiled. Jinja passes on only its syntax tree.
_expression: ContextVar[bytes | None] = ContextVar("expression", default=None)


class Reports:
    """Records that forked processes write, and the main process reads. The file has no name, so no other can."""

    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile()  # noqa: SIM115  (open until the process ends)
        fcntl.fcntl(self._file, fcntl.F_SETFL, os.O_APPEND)
        self._read = 0

    def write(self, record: tuple[Any, Any]) -> None:
        """Add a record. On a full disk, later tasks do the work again."""
        data = marshal.dumps(record)
        data = LENGTH.pack(len(data)) + _digest(data) + data
        with suppress(OSError):
            os.write(self._file.fileno(), data)

    def unread(self) -> Iterator[tuple[Any, Any]]:
        """Yield the new records, up to the first incomplete one."""
        file, start = self._file.fileno(), LENGTH.size + len(_digest(b""))
        while len(head := os.pread(file, start, self._read)) == start:
            data = os.pread(file, LENGTH.unpack_from(head)[0], self._read + start)
            if _digest(data) != head[LENGTH.size :]:
                return
            self._read += start + len(data)
            yield marshal.loads(data)  # noqa: S302  (from this playbook's own processes)


class TemplateCache:
    """The compiled templates, filters and tests of one playbook."""

    def __init__(self) -> None:
        self._reports = Reports()
        self._code: dict[bytes, CodeType] = {}
        self._main = os.getpid()
        if os.environ.get("FREEHOLD_SHARED_WORK") != "0":
            self._share_templates()
            for kind in LOADERS:
                self._share_plugins(kind)

    def collect(self) -> None:
        """Take over what tasks have reported. The main process calls this before it forks."""
        for key, value in self._reports.unread():
            if isinstance(value, CodeType):
                self._code[key] = value
            else:
                LOADERS[key].get(value)

    def _compiled(self, key: bytes | None) -> CodeType | None:
        """Return a template's code, also if a task has reported it after this process was forked."""
        if key not in self._code and os.getpid() != self._main:
            self._code.update(record for record in self._reports.unread() if isinstance(record[1], CodeType))
        return self._code.get(key) if key else None

    def _report(self, key: object, value: object) -> None:
        if os.getpid() != self._main:
            self._reports.write((key, value))

    def _share_plugins(self, kind: str) -> None:
        """Remember each filter or test. Ansible searches a whole collection each time, also for those of Jinja."""
        loader, found = LOADERS[kind], dict[str, object]()
        get, clear = loader.get, loader._clear_caches

        def shared(name: str, *arguments: object, **named: object) -> object:
            if arguments or named:
                return get(name, *arguments, **named)
            if name not in found:
                found[name] = get(name)
                self._report(kind, "".join(name))  # without Ansible's tags
            return found[name]

        def forget() -> None:
            """Forget them when a role brings plugins, which can take over short names."""
            found.clear()
            clear()

        loader.get, loader._clear_caches = shared, forget

    def _share_templates(self) -> None:
        environment = _jinja_bits.AnsibleEnvironment
        compile_text, compile_expression = environment.compile, environment.compile_expression

        def key_of(jinja: object, source: str, *more: object) -> bytes:
            context = _jinja_bits._TemplateCompileContext.current(optional=True)
            settings = [getattr(jinja, name) for name in SYNTAX], context and context.escape_backslashes, more
            return _digest(f"{settings!r}{source}".encode(errors="surrogatepass"))

        def text(jinja: object, source: object, *more: object, **named: object) -> object:
            key = key_of(jinja, source, more, named) if isinstance(source, str) else _expression.get()
            if known := self._compiled(key):
                return known
            code = compile_text(jinja, source, *more, **named)
            if key and isinstance(code, CodeType):
                self._code[key] = code
                self._report(key, code)
            return code

        def expression(jinja: Any, source: str, undefined_to_none: bool = True) -> object:  # noqa: ANN401
            key = key_of(jinja, source, "expression")
            if code := self._compiled(key):
                template = jinja.template_class.from_code(jinja, code, jinja.make_globals(None))
                return TemplateExpression(template, undefined_to_none)
            token = _expression.set(key)
            try:
                return compile_expression(jinja, source, undefined_to_none)
            finally:
                _expression.reset(token)

        environment.compile, environment.compile_expression = text, expression


def _digest(data: bytes) -> bytes:
    return blake2b(data, digest_size=16).digest()


# One for a process, by however many names the strategy is loaded.
CACHE = TemplateCache()
