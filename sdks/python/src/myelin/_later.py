"""Results of functions that run in threads, for floods of small messages. A task, a future and a wake-up
of the loop for each would cost many times what a simple handler does."""

from __future__ import annotations

import asyncio
import contextlib
from collections import deque
from collections.abc import Callable
from typing import Any

from . import _tracing
from ._threads import Threads


class Later:
    """A result that is not there yet. Set ``finish`` in the same turn of the loop; it is called there."""

    __slots__ = ("finish", "follow")
    follow: Callable[[Any], Any]
    """Makes of a result other than None what the loop can use."""
    finish: Callable[[Any, BaseException | None], None]


class Laters:
    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._finished: deque[tuple[Later, Any, BaseException | None]] = deque()
        self._is_woken = False

    def call(self, function: Callable[[], Any], threads: Threads, *, serial: bool) -> Later:
        later = Later()
        function = _tracing.bound(function)

        def job() -> None:
            try:
                self._finished.append((later, function(), None))
            except BaseException as error:
                self._finished.append((later, None, error))
            if not self._is_woken:
                self._is_woken = True
                # The agent may have been closed meanwhile.
                with contextlib.suppress(RuntimeError):
                    self._loop.call_soon_threadsafe(self._finish)

        threads.submit(job, serial=serial)
        return later

    def _finish(self) -> None:
        self._is_woken = False
        for _ in range(len(self._finished)):
            later, result, error = self._finished.popleft()
            later.finish(result, error)
