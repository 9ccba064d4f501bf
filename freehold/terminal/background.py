"""Do the work of a phase in the background, while earlier phases run."""

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager

from freehold.terminal.progress import Phase


@contextmanager
def ahead(work: Callable[[Phase], None]) -> Iterator[Callable[[Phase], None]]:
    """Start the work of a later phase in the background, and yield a function that waits for it in that phase.

    That function raises what the work has raised. If the block ends earlier, the work's commands are terminated.
    """
    hidden = Phase("ahead")
    with ThreadPoolExecutor(1) as pool:
        working = pool.submit(work, hidden)

        def finish(current: Phase) -> None:
            while not wait([working], timeout=0.2).done:
                current.text = hidden.text
            current.text = hidden.text
            working.result()

        try:
            yield finish
        finally:
            hidden.cancel()
