"""Turns the first SIGINT or SIGTERM into a request to stop. The second does what it would have done."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future
from typing import Any

from ._reports import promise

# A terminal and systemd signal a whole group of processes, and uv, sudo or timeout above this one pass their
# copy on. What arrives within this time after the first signal is such a copy.
_COPY_SECONDS = 0.5


@contextlib.contextmanager
def interrupts() -> Iterator[Future[None]]:
    """Gives a future that the first one resolves. Only the main thread can have signals."""
    asked, pid = promise(), os.getpid()
    before: dict[int, Any] = {}
    first: float | None = None

    def restore() -> None:
        for number, handler in before.items():
            signal.signal(number, handler)

    def ask(number: int, _: object) -> None:
        nonlocal first
        # A forked process inherits this handler, as those of ``multiprocessing`` do.
        if os.getpid() != pid or (first is not None and time.monotonic() - first > _COPY_SECONDS):
            restore()
            signal.raise_signal(number)
        elif first is None:
            first = time.monotonic()
            asked.set_result(None)

    if threading.current_thread() is threading.main_thread():
        for number in (signal.SIGINT, signal.SIGTERM):
            if (handler := signal.getsignal(number)) not in (signal.SIG_IGN, None):
                before[number] = handler
                signal.signal(number, ask)
    try:
        yield asked
    finally:
        restore()
