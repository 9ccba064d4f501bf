"""The start of each program on a host. The modules that it imports from Freehold's agent follow, and its own last."""

import sys
from importlib.machinery import ModuleSpec
from types import ModuleType


class Sources(dict[str, str]):
    """Imports modules from this file. Python has read all of it, so an update cannot disturb a program that runs."""

    def add(self, name: str, lines_before: int, source: str) -> None:
        """Keep a module's source at its lines in this file, so that tracebacks show them."""
        self[name] = "\n" * lines_before + source

    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        """Return how to import one of the modules, or a package above them."""
        is_known = any(f"{one}.".startswith(f"{name}.") for one in self)
        return ModuleSpec(name, self, is_package=name not in self) if is_known else None  # type: ignore[arg-type]

    def create_module(self, _: ModuleSpec) -> None:
        """Let Python create the module."""

    def exec_module(self, module: ModuleType, name: str = "") -> None:
        """Run a module's source."""
        exec(compile(self.get(name or module.__name__, ""), __file__, "exec"), vars(module))  # noqa: S102

    def run(self, name: str) -> None:
        """Run a module as the program."""
        sys.meta_path.insert(0, self)
        main = sys.modules["__main__"] = ModuleType("__main__")
        main.__package__ = name.rpartition(".")[0]
        self.exec_module(main, name)


SOURCES = Sources()
