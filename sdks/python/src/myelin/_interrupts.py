"""Turns the first SIGINT or SIGTERM into a request to stop. The second does what it would have done."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from typing import Any

from ._reports import promise


@contextlib.contextmanager
def interrupts() -> Iterator[Future[None]]:
    """Gives a future that the first one resolves. Only the main thread can have signals."""
    asked, pid = promise(), os.getpid()
    before: dict[int, Any] = {}

    def restore() -> None:
        for number, handler in before.items():
            signal.signal(number, handler)

    def ask(number: int, _: object) -> None:
        restore()
        if os.getpid() != pid:
            # A forked process has inherited this handler, as those of ``multiprocessing`` do.
            signal.raise_signal(number)
        elif not asked.done():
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
