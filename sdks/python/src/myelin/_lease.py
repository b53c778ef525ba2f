"""How long a lock is certain to last after a suspend, during which only the wall clock goes on."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable

from .errors import MyelinError

# How often the clocks are compared, in seconds.
_LOOK = 0.25
# How long the agent gets to confirm a lock after the wall clock has jumped past its end.
_DOUBT = 0.6
# A wall clock that gains less between two looks has not jumped.
_JUMP_MIN = 0.1


class Lease:
    """The agent renews the lock, also while the program blocks its event loop. So the passing of time
    alone ends nothing here; it takes a jump of the wall clock."""

    def __init__(self) -> None:
        self._offset = time.time() - time.monotonic()
        self._jumped = self._jumped_when_asked = 0.0
        self._end = 0.0

    @property
    def is_in_doubt(self) -> bool:
        return self._now() >= self._end and self._jumped > self._jumped_when_asked

    async def keep(self, ask: Callable[[], Awaitable[float]]) -> None:
        """Returns when the lock is lost. ``ask`` returns how long it lasts, in seconds."""
        due = 0.0
        while True:
            if self._now() >= due or self.is_in_doubt:
                asked, jumped = self._now(), self._jumped
                try:
                    remaining = await asyncio.wait_for(ask(), _DOUBT if self.is_in_doubt else _LOOK)
                except MyelinError, asyncio.TimeoutError:
                    # A question from before the jump has not had its time.
                    if self.is_in_doubt and jumped == self._jumped:
                        return
                    if jumped != self._jumped:
                        continue
                else:
                    if remaining == 0:
                        return
                    self._end, self._jumped_when_asked = asked + remaining, jumped
                    due = asked + remaining / 3
            await asyncio.sleep(_LOOK)

    def _now(self) -> float:
        monotonic = time.monotonic()
        offset = time.time() - monotonic
        if offset - self._offset > _JUMP_MIN:
            self._jumped += offset - self._offset
        self._offset = offset
        return monotonic + self._jumped
