"""The readers that count attempts: those of groups and retained topics, and of mail with a limit."""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from .channels import Inbox, Loop, Reader
from .errors import MyelinError
from .messages import Mail

if TYPE_CHECKING:
    from ._link import Link
    from .agent import Agent
    from .contracts import Contract


class _Queue(Inbox):
    """Asks for one message at a time, because the agent counts each that it hands out as an attempt.
    Only a loop acknowledges for you; end what ``next`` returns yourself."""

    credit_part = 1

    def __aiter__(self) -> Loop[Mail]:
        return _QueueLoop(self)

    async def _finish(self, item: Mail, number: int, size: int) -> None:
        if item._is_handled:
            await super()._finish(item, number, size)
        else:
            self.done(size)

    def _drop(self) -> None:
        self._close()

    def _close(self) -> None:
        while self._items and self.link.is_open:
            self._items.popleft()[0].release()
        super()._close()

    def ended(self, error: Exception | None) -> None:
        Reader.ended(self, error)


class _QueueLoop:
    """Acknowledges a message when it asks for the next. Leaving the loop counts as a failed attempt."""

    def __init__(self, queue: _Queue) -> None:
        self._queue = queue
        self._held: Mail | None = None

    def _leave(self) -> None:
        held, self._held = self._held, None
        if held is not None:
            # The collector may call this in any thread, and after the event loop has closed.
            with contextlib.suppress(RuntimeError):
                self._queue.link.loop.call_soon_threadsafe(held._abandon)

    __del__ = _leave

    def __aiter__(self) -> _QueueLoop:
        return self

    async def __anext__(self) -> Mail:
        self._pass_on()
        self._held = await self._queue.__anext__()
        return self._held

    async def next(self) -> Mail | None:
        self._pass_on()
        self._held = await self._queue.next()
        return self._held

    def _pass_on(self) -> None:
        held, self._held = self._held, None
        if held is not None:
            held._is_handled = True
            # Another call may have returned its credit already, so it gets an entry without any.
            self._queue._taken.appendleft((held, 0, 0))


async def open_queue(
    agent: Agent,
    op: int,
    options: dict[str, Any],
    subject: str = "",
    flag: int = 0,
    contracts: Sequence[Contract[Any, Any]] = (),
) -> Inbox:
    """Opens a reader that counts attempts."""
    terms = {**options, "credit": 1}

    def open(link: Link, reader: Any) -> Awaitable[object]:
        if link.is_open and not link.has_readers:
            message = "the agent is too old for this reader; upgrade the command myelin"
            raise MyelinError("DOOR_PROTOCOL", message, "usage")
        return link.call(op, type=subject, options=terms, flags=flag, channel=reader)

    return await agent._life.reader(partial(_Queue, contracts=contracts), open)
