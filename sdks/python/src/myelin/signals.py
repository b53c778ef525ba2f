"""Tells work that it is not wanted any more."""

from __future__ import annotations

import asyncio
import contextlib
import copy
import threading
from collections.abc import Callable, Generator
from typing import Any

from ._threads import running_loop, waiting
from .errors import MyelinError


class Signal:
    """Is set once, with a reason. Any thread and any event loop may use it::

    if message.signal.is_set(): ...
    message.signal.wait(5)          # in a thread
    reason = await message.signal   # in a coroutine
    """

    def __init__(self) -> None:
        self.reason: MyelinError | None = None
        """Why it is set. The ``code`` is ``SESSION_REQUEST_CANCELLED`` if the caller has cancelled,
        ``SESSION_REQUEST_TIMEOUT`` at the deadline, ``FABRIC_CLOSED`` or ``DOOR_CLOSED`` if this agent
        closes or has gone, and otherwise what has ended the caller's session. For a job it is
        ``JOB_CANCELLED``, ``JOB_TIME_LIMIT``, ``JOB_LOST``, ``JOB_ASLEEP`` or ``JOB_CLOSED``."""
        self._event = threading.Event()
        self._lock = threading.Lock()
        self._wakers: set[Callable[[], None]] = set()

    def is_set(self) -> bool:
        return self.reason is not None

    def raise_if_set(self) -> None:
        """Raises the reason, if there is one."""
        if self.reason is not None:
            raise copy.copy(self.reason)

    def wait(self, timeout: float | None = None) -> bool:
        """Blocks the thread until the signal is set, or for ``timeout`` seconds. True if it is set."""
        if running_loop() is not None:
            raise RuntimeError(
                "wait() would block the event loop; in a coroutine, write: await message.signal"
            )
        with waiting():
            return self._event.wait(timeout)

    def __await__(self) -> Generator[Any, None, MyelinError]:
        return self._reason().__await__()

    async def _reason(self) -> MyelinError:
        loop, changed = asyncio.get_running_loop(), asyncio.Event()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):
                loop.call_soon_threadsafe(changed.set)

        with self._lock:
            self._wakers.add(wake)
        try:
            while self.reason is None:
                await changed.wait()
            return self.reason
        finally:
            self._wakers.discard(wake)

    def set(self, reason: MyelinError) -> None:
        """The first reason stays."""
        with self._lock:
            if self.reason is not None:
                return
            self.reason = reason
            wakers = list(self._wakers)
        self._event.set()
        for wake in wakers:
            wake()

    def __repr__(self) -> str:
        return f"<Signal {'not set' if self.reason is None else self.reason.code}>"
