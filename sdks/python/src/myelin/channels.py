"""Channels on which messages arrive, and streams."""

from __future__ import annotations

import asyncio
import inspect
import logging
from collections import deque
from collections.abc import Awaitable, Callable
from typing import Any, Generic, TypeVar

from . import _frames as f
from . import payloads
from ._link import CREDIT_PART, Link
from .errors import AgentGone, Refused
from .messages import Mail, Message, Publication

log = logging.getLogger("myelin")

Handler = Callable[[Message], Any | Awaitable[Any]]
Item = TypeVar("Item", bound=Message)


class Credit:
    """Returns credit to the agent as messages are done with."""

    def __init__(self, link: Link) -> None:
        self.link = link
        self.id = 0
        self._owed = 0

    def done(self, size: int) -> None:
        self._owed += size
        if self._owed >= CREDIT_PART:
            self.link.credit(self.id, self._owed)
            self._owed = 0


class Handling(Credit):
    """Calls a function for each message of a type."""

    def __init__(self, link: Link, handler: Handler) -> None:
        super().__init__(link)
        self._handler = handler
        self._tasks: set[asyncio.Task[None]] = set()

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        message = Message(peer, type, payload, op == f.REQUEST)
        try:
            result = self._handler(message)
            # Most handlers return nothing, and the test for an awaitable is slow.
            if result is not None and inspect.isawaitable(result):
                task = asyncio.ensure_future(self._wait(result, number, type, size))
                self._tasks.add(task)
                task.add_done_callback(self._tasks.discard)
                return
            if number != 0:
                self._answer(result, number, type)
        except Exception as error:
            self._failed(error, number, type)
        self.done(size)

    async def _wait(self, result: Awaitable[Any], number: int, type: str, size: int) -> None:
        try:
            self._answer(await result, number, type)
        except Exception as error:
            self._failed(error, number, type)
        finally:
            if not self.link.closed.done():
                self.done(size)

    def _answer(self, result: Any, number: int, type: str) -> None:
        if number == 0:
            return
        answer_type = ""
        if isinstance(result, Reply):
            answer_type = type = payloads.type_name(result.type)
            result = result.value
        self.link.answer(number, payloads.encode(type, result), answer_type)

    def _failed(self, error: Exception, number: int, type: str) -> None:
        if isinstance(error, AgentGone):
            return
        if isinstance(error, Refused):
            code, message = "FABRIC_HANDLER_REFUSED", str(error)
        else:
            log.error("the handler of %r failed", type, exc_info=error)
            code, message = error.__class__.__name__, str(error)
        if number != 0:
            self.link.fail(number, code, message)

    def ended(self, error: Exception | None) -> None:
        if error is not None and not isinstance(error, AgentGone):
            log.error("a handler was removed", exc_info=error)


class Reply:
    """An answer whose message type differs from that of the request."""

    def __init__(self, type: str, value: Any = None) -> None:
        self.type = type
        self.value = value


class Reader(Credit, Generic[Item]):
    """Reads what arrives on a channel with ``async for``. The sender waits while you do not read."""

    def __init__(self, link: Link) -> None:
        super().__init__(link)
        self._items: deque[tuple[Item, int, int]] = deque()
        self._waiter: asyncio.Future[None] | None = None
        self._current: tuple[Item, int, int] | None = None
        self._end: Exception | None = None

    def _item(self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer) -> Item:
        return Message(peer, type, payload, op == f.REQUEST)  # type: ignore[return-value]

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        self._items.append((self._item(op, number, peer, type, options, payload), number, size))
        self._wake()

    def ended(self, error: Exception | None) -> None:
        self._end = error or StopAsyncIteration()
        self._wake()

    def _wake(self) -> None:
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)

    def __aiter__(self) -> Reader[Item]:
        return self

    async def __anext__(self) -> Item:
        await self._finish_current()
        while not self._items:
            if self._end is not None:
                raise self._end
            self._waiter = asyncio.get_running_loop().create_future()
            await self._waiter
        self._current = self._items.popleft()
        return self._current[0]

    async def next(self, timeout: float | None = None) -> Item | None:
        """The next item, or None if there is none in time or the reader has ended."""
        await self._finish_current()
        if not self._items and self._end is None:
            self._waiter = asyncio.get_running_loop().create_future()
            # Unlike wait_for, this cannot lose an item that arrives at the last moment.
            await asyncio.wait({self._waiter}, timeout=timeout)
        if not self._items:
            return None
        return await self.__anext__()

    async def _finish_current(self) -> None:
        current, self._current = self._current, None
        if current is not None:
            await self._finish(*current)

    async def _finish(self, item: Item, number: int, size: int) -> None:
        """Called when the program asks for the next item, so it has handled this one."""
        if number != 0:
            self.link.answer(number)
        self.done(size)

    async def aclose(self) -> None:
        """Ends the reader. What has not been read yet goes back to the agent."""
        self.link.close_channel(self.id)
        self._items.clear()
        self.ended(None)

    async def __aenter__(self) -> Reader[Item]:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


class Topic(Reader[Publication]):
    def _item(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer
    ) -> Publication:
        return Publication(peer, type, options, payload)


class Inbox(Reader[Mail]):
    """Mail is acknowledged when you ask for the next one, unless you have released or refused it."""

    def _item(self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer) -> Mail:
        return Mail(peer, type, options, payload, number, self.link)

    async def _finish(self, item: Mail, number: int, size: int) -> None:
        await item.ack()
        self.done(size)


class Stream:
    """Bytes in order, in both directions, between this program and a peer."""

    def __init__(self, link: Link, type: str, peer: str = "") -> None:
        self.peer = peer
        self.type = type
        self.id = 0
        self._link = link
        self._chunks: deque[f.Buffer] = deque()
        self._credit = 1 << 20
        self._owed = 0
        self._reading: asyncio.Future[None] | None = None
        self._writing: asyncio.Future[None] | None = None
        self._end: Exception | None = None
        self._is_sent = False

    async def write(self, data: f.Buffer) -> None:
        """Sends bytes, and waits while the peer does not read."""
        view = memoryview(data).cast("B")
        for at in range(0, len(view), 1 << 18):
            while self._credit <= 0:
                self._require_open()
                self._writing = asyncio.get_running_loop().create_future()
                await self._writing
            self._require_open()
            # The frame leaves later, and the caller may reuse its memory by then.
            part = bytes(view[at : at + (1 << 18)])
            self._credit -= self._link.write(f.head(f.DATA, self.id, payload_bytes=len(part)), part)
            if self._link.is_full:
                await self._link.drain()

    def finish(self) -> None:
        """Says that nothing more will be written. Reading goes on."""
        if not self._is_sent:
            self._is_sent = True
            self._link.write(f.head(f.END, self.id))

    def __aiter__(self) -> Stream:
        return self

    async def __anext__(self) -> f.Buffer:
        while not self._chunks:
            if self._end is not None:
                raise self._end
            self._reading = asyncio.get_running_loop().create_future()
            await self._reading
        chunk = self._chunks.popleft()
        self._owed += len(chunk) + 20
        if self._owed >= CREDIT_PART and self._end is None:
            self._link.credit(self.id, self._owed)
            self._owed = 0
        return chunk

    async def read(self) -> bytes:
        """Everything until the peer has finished."""
        return b"".join([chunk async for chunk in self])

    async def aclose(self) -> None:
        """Stops reading, and cancels what has not been finished."""
        if self._end is None or not self._is_sent:
            self._link.close_channel(self.id)
            self.ended(None)

    async def __aenter__(self) -> Stream:
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        if kind is None and not self._is_sent:
            self.finish()
        if kind is not None or self._end is None:
            await self.aclose()

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        if op == f.DATA:
            self._chunks.append(payload)
        elif op == f.CREDIT:
            self._credit += number
            self._wake(self._writing)
        elif op == f.END:
            self._end = StopAsyncIteration()
        self._wake(self._reading)

    def ended(self, error: Exception | None) -> None:
        self._is_sent = True
        if not isinstance(self._end, StopAsyncIteration):
            self._end = error or StopAsyncIteration()
        self._wake(self._reading)
        self._wake(self._writing)

    def _require_open(self) -> None:
        if not self._is_sent:
            return
        if self._end is not None and not isinstance(self._end, StopAsyncIteration):
            raise self._end
        raise ValueError("the stream is finished; open another to send more")

    @staticmethod
    def _wake(waiter: asyncio.Future[None] | None) -> None:
        if waiter is not None and not waiter.done():
            waiter.set_result(None)
