"""The reader of mail, groups and retained topics."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Awaitable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from . import _frames as f
from ._contract_messages import name_of
from .channels import Loop, Reader
from .errors import AgentGone, MyelinError
from .messages import Mail

if TYPE_CHECKING:
    from ._link import Link
    from .agent import Agent
    from .contracts import Contract


class Inbox(Reader[Mail]):
    """Asks for one message at a time, so that the rest stays for other readers. Only a loop acknowledges
    for you; end what ``next`` returns yourself. A message that you have not ended keeps its reader open."""

    credit_part = 1

    def __init__(self, link: Link, contracts: Sequence[Contract[Any, Any]] = ()) -> None:
        super().__init__(link, contracts)
        self._sizes: list[int] = []
        """Of the messages whose credit returns when the program asks for the next one."""

    def __aiter__(self) -> Loop[Mail]:
        return _QueueLoop(self)

    def _contract_of(self, item: Mail) -> Contract[Any, Any] | None:
        return next((one for one in self._contracts if name_of(one) == item.type), None)

    def _item(self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer) -> Mail:
        return Mail(peer, type, options, payload, number, self.link)

    def _take(self) -> Mail:
        mail, _, size = self._items.popleft()
        # Without a reference back to the message, the reader closes as soon as both are dropped.
        mail._reader = self
        self._sizes.append(size)
        return mail

    async def _finish(self, item: Mail, number: int, size: int) -> None:
        try:
            if not item.is_done:
                await item.ack()
        except MyelinError as error:
            # It became a dead letter while the program had it.
            if error.code != "FABRIC_MAIL_ENDED":
                raise

    async def _finish_taken(self) -> None:
        await super()._finish_taken()
        while self._sizes:
            self.done(self._sizes.pop())

    def ended(self, error: Exception | None) -> None:
        self._sizes.clear()
        super().ended(error)

    def _close(self) -> None:
        while self._items and self.link.is_open:
            self._items.popleft()[0].release()
        super()._close()


class MailInbox(Inbox):
    def ended(self, error: Exception | None) -> None:
        # The inbox of mail has no end, except that of its agent.
        super().ended(error or AgentGone("the agent is stopping; start() connects again"))


class _QueueLoop:
    """Acknowledges a message when it asks for the next. Leaving the loop counts as a failed attempt."""

    def __init__(self, queue: Inbox) -> None:
        self._queue = queue
        self._held: Mail | None = None
        self._bodies = queue.link.loop_bodies
        self._thread = threading.current_thread()

    def _leave(self) -> None:
        held, self._held = self._held, None
        self._bodies.pop(id(self), None)
        if held is not None:
            # The collector may call this in any thread, and after the event loop has closed.
            with contextlib.suppress(RuntimeError):
                self._queue.link.loop.call_soon_threadsafe(held._abandon)

    __del__ = _leave

    def __aiter__(self) -> _QueueLoop:
        return self

    async def __anext__(self) -> Mail:
        await self._pass_on()
        return self._hold(await self._queue.__anext__(), asyncio.current_task())

    async def next(self) -> Mail | None:
        await self._pass_on()
        mail = await self._queue.next()
        return None if mail is None else self._hold(mail, self._thread)

    def _hold(self, mail: Mail, body: object) -> Mail:
        self._held, self._bodies = mail, self._queue.link.loop_bodies
        self._bodies[id(self)] = body
        return mail

    async def _pass_on(self) -> None:
        queue, held, self._held = self._queue, self._held, None
        if held is not None and queue.link.is_draining:
            # Without its credit, so that the agent sends no further message.
            with contextlib.suppress(MyelinError):
                await queue._finish(held, 0, 0)
        elif held is not None:
            queue._taken.appendleft((held, 0, 0))
        self._bodies.pop(id(self), None)
        while queue.link.is_draining and queue._end is None:
            await queue._changed.wait()


async def open_queue(
    agent: Agent,
    op: int,
    options: dict[str, Any],
    subject: str = "",
    flag: int = 0,
    contracts: Sequence[Contract[Any, Any]] = (),
) -> Inbox:
    terms = {"credit": 1, **options}

    def open(link: Link, reader: Any) -> Awaitable[object]:
        return link.call(op, type=subject, options=terms, flags=flag, channel=reader)

    make = MailInbox if op == f.INBOX else Inbox
    return await agent._life.reader(partial(make, contracts=contracts), open)
