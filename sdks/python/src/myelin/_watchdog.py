"""Notices an agent that is there but does nothing, as after SIGSTOP. It counts turns of a timer and not
time, so a machine that slept, or a program that blocked its own event loop, does not blame the agent."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

TICK_SECONDS = 2.0
# Silence after which the agent is asked for a sign of life, and after which it is given up.
_PROBE_TICKS = 3
_SILENT_TICKS = 15
_CLOSING_TICKS = 5


class Watchdog:
    def __init__(self, probe: Callable[[], None], give_up: Callable[[], None]) -> None:
        self.silent_ticks = 0
        """Set it to 0 at each sign of life."""
        self._limit = _SILENT_TICKS
        self._probe = probe
        self._give_up = give_up
        self._timer = asyncio.get_running_loop().call_later(TICK_SECONDS, self._tick)

    def starting(self, seconds: float) -> None:
        self._limit = round(seconds / TICK_SECONDS)

    def running(self) -> None:
        self._limit = _SILENT_TICKS

    def closing(self) -> None:
        self._limit = min(self._limit, self.silent_ticks + _CLOSING_TICKS)

    def stop(self) -> None:
        self._timer.cancel()

    def _tick(self) -> None:
        self.silent_ticks += 1
        if self.silent_ticks > self._limit:
            self._give_up()
            return
        self._timer = asyncio.get_running_loop().call_later(TICK_SECONDS, self._tick)
        if self.silent_ticks == _PROBE_TICKS:
            self._probe()
