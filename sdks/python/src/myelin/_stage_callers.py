"""Which programs call a stage, and when one has ended. Each keeps a streamed request open, which its agent
cancels when the program ends (spec/sdk-protocol.md, "Stages")."""

from __future__ import annotations

import asyncio
import contextlib
from collections import Counter
from collections.abc import AsyncGenerator, Callable
from typing import NamedTuple

from .messages import Message

# A caller's request fails after 60 s without an answer, so it is ended earlier, and the caller repeats it.
HOLD_SECONDS = 30.0
# How long the state of a caller outlasts its connection.
GRACE_SECONDS = 60.0


class Caller(NamedTuple):
    agent: str
    program: str

    def key(self, *ids: str) -> str:
        """The name of one of its entries among those of its agent."""
        return "/".join((self.program, *ids))


class Callers:
    """It lives in the event loop. Other threads may call ``is_present``."""

    def __init__(self, ended: Callable[[Caller], None]) -> None:
        self._ended = ended
        self._holds: Counter[Caller] = Counter()
        self._timers: dict[Caller, asyncio.TimerHandle] = {}
        self._waits: set[asyncio.Future[None]] = set()

    def is_present(self, caller: Caller) -> bool:
        return caller in self._holds

    async def hold(self, caller: Caller, message: Message) -> AsyncGenerator[bytes, None]:
        """Answers the open request of a caller. Its only part says that the stage has closed."""
        loop = asyncio.get_running_loop()
        closed: asyncio.Future[None] = loop.create_future()
        self._waits.add(closed)
        self._holds[caller] += 1
        if (timer := self._timers.pop(caller, None)) is not None:
            timer.cancel()
        try:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(closed, HOLD_SECONDS)
                yield b""
        finally:
            self._waits.discard(closed)
            self._holds[caller] -= 1
            if self._holds[caller] == 0:
                del self._holds[caller]
                has_ended = getattr(message.signal.reason, "code", None) == "SESSION_REQUEST_CANCELLED"
                self._timers[caller] = loop.call_later(0 if has_ended else GRACE_SECONDS, self._end, caller)

    async def close(self) -> None:
        for closed in self._waits:
            if not closed.done():
                closed.set_result(None)
        # Each answer needs a few turns to leave.
        for _ in range(10):
            await asyncio.sleep(0)
        while self._timers:
            self._timers.popitem()[1].cancel()

    def _end(self, caller: Caller) -> None:
        del self._timers[caller]
        self._ended(caller)
