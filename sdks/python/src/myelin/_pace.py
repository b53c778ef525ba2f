"""Finds the moments at which a handler has run as far as it can, and no answer of the agent is in flight."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Callable

# An outcome passes through nested tasks and ``gather`` to the handler's next call within so many turns.
_TURNS = 32


class Pace:
    """Its callers hold ``lock``, and it holds that when it calls them."""

    def __init__(self, is_wanted: Callable[[], bool], advance: Callable[[], None]) -> None:
        self.lock = threading.RLock()
        self.loop: asyncio.AbstractEventLoop | None = None
        """That of the handler's last call, in which ``advance`` is called."""
        self._is_wanted = is_wanted
        self._advance = advance
        self._holds = 0
        self._changes = 0

    def hold(self) -> None:
        self._holds += 1

    def release(self) -> None:
        self._holds -= 1
        self.changed()

    def changed(self) -> None:
        """The handler may go on, so the count of turns begins again."""
        self._changes += 1
        if self._holds > 0 or not self._is_wanted():
            return
        if self.loop is None or not self.loop.is_running():
            self._advance()
            return
        with contextlib.suppress(RuntimeError):
            self.loop.call_soon_threadsafe(self._turn, self._changes, _TURNS)

    def _turn(self, changes: int, left: int) -> None:
        with self.lock:
            if changes != self._changes or self._holds > 0:
                return
            if left > 0:
                asyncio.get_running_loop().call_soon(self._turn, changes, left - 1)
            elif self._is_wanted():
                self._advance()
