"""Channels on which messages arrive."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
import logging
import time
import weakref
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar

from . import _frames as f
from ._change import Change as Change
from ._contract_messages import parse_input
from ._link import CREDIT_PART, Link
from ._piece_server import Assembled
from ._transfers import HEAD
from .contracts import Contract, Input, Output
from .errors import AgentGone, MyelinError, Refused, is_interruption
from .messages import Mail, Message, Publication, TopicGap
from .streams import Stream as Stream

if TYPE_CHECKING:
    pass

Handler = Callable[[Message[Any]], Any | Awaitable[Any]]
TypedHandler = Callable[
    [Message[Input]], Output | Awaitable[Output] | Iterator[Output] | AsyncIterator[Output]
]
GapHandler = Callable[[TopicGap], object]
Item = TypeVar("Item", bound=Message)
Item_co = TypeVar("Item_co", bound=Message, covariant=True)

_VALIDATOR_RETRY_SECONDS = 10


async def next_in(arrived: asyncio.Queue[Any], link: Link) -> Message:
    """The next message that a handler has put into a queue. Raises once none can come any more."""

    def wake(_: object) -> None:
        with contextlib.suppress(asyncio.QueueFull):
            arrived.put_nowait(None)

    link.closed.add_done_callback(wake)
    try:
        while True:
            if arrived.empty():
                link.check()
            message: Message | None = await arrived.get()
            if message is not None:
                return message
    finally:
        link.closed.remove_done_callback(wake)


class Credit:
    """Returns credit to the agent as messages are done with."""

    credit_part = CREDIT_PART

    def __init__(self, link: Link) -> None:
        self.link = link
        self.id = 0
        self._owed = 0

    def whole(
        self, number: int, peer: str, type: str, payload: f.Buffer, size: int
    ) -> tuple[f.Buffer, int] | None:
        """The payload and size of a message that may have come in pieces. None if they are missing."""
        if len(payload) != HEAD.size or self.link.pieces is None:
            return payload, size
        claimed = self.link.pieces.claim(number, peer, type, payload, size)
        if claimed is None:
            self.done(size)
        return claimed

    def done(self, size: int) -> None:
        if isinstance(size, Assembled):
            size.release()
        self._owed += size
        if self._owed >= self.credit_part:
            self.link.credit(self.id, self._owed)
            self._owed = 0


class Reply:
    """An answer whose message type differs from that of the request."""

    def __init__(self, type: str, value: Any = None) -> None:
        self.type = type
        self.value = value


class _WeakChannel:
    """Passes frames to a reader without keeping it alive, except while a task waits for them."""

    def __init__(self, reader: Reader[Any], waiting: Change) -> None:
        self.id = reader.id
        self._reader = weakref.ref(reader)
        # The event loop has only weak references to tasks.
        self._waiting = waiting

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        if (reader := self._reader()) is not None:
            reader.arrived(op, number, peer, type, options, payload, size)

    def ended(self, error: Exception | None) -> None:
        if (reader := self._reader()) is not None:
            reader.ended(error)


class Loop(Protocol[Item_co]):
    """What one ``for`` statement reads from."""

    def __aiter__(self) -> Loop[Item_co]: ...

    async def __anext__(self) -> Item_co: ...

    async def next(self) -> Item_co | None: ...

    def _leave(self) -> None: ...


class Reader(Credit, Generic[Item]):
    """Reads what arrives on a channel with ``async for``. The sender waits while you do not read.

    Once you have begun to read, the reader closes when you drop the last reference to it.
    """

    _has_begun = False
    is_suspended = False
    """True while it waits for ``reopen``."""

    def __init__(self, link: Link, contracts: Sequence[Contract[Any, Any]] = ()) -> None:
        super().__init__(link)
        self._contracts = contracts
        self._items: deque[tuple[Item, int, int]] = deque()
        self._changed = Change(link)
        self._taken: deque[tuple[Item, int, int]] = deque()
        self._end: Exception | None = None

    def __del__(self) -> None:
        if self._has_begun and self._end is None:
            # The collector may call this in any thread, and after the loop has closed.
            with contextlib.suppress(RuntimeError):
                self.link.loop.call_soon_threadsafe(self._close)

    def _item(self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer) -> Item:
        return Message(peer, type, payload, op == f.REQUEST)  # type: ignore[return-value]

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        item = self._item(op, number, peer, type, options, payload)
        if self._contracts and (contract := self._contract_of(item)) is not None:
            try:
                parse_input(contract, item, is_awaited=number != 0 and not isinstance(item, Mail))
            except Exception as error:
                self._refuse(item, number, error)
                return self.done(size)
        self._items.append((item, number, size))
        self._changed.wake()

    def _contract_of(self, item: Item) -> Contract[Any, Any] | None:
        return self._contracts[0]

    def _refuse(self, item: Item, number: int, error: Exception) -> None:
        """Any error other than ``Refused`` is a fault of a validator, and says nothing about the value."""
        is_misfit = isinstance(error, Refused)
        if not is_misfit:
            logging.getLogger("myelin").error("the contract of %r failed", item.type, exc_info=error)
        if isinstance(item, Mail):
            item.refuse() if is_misfit else item.release(_VALIDATOR_RETRY_SECONDS)
        elif number != 0:
            self.link.forget_channel(number)
            self.link.fail(number, "FABRIC_HANDLER_REFUSED" if is_misfit else "PROGRAM", str(error))

    def ended(self, error: Exception | None) -> None:
        self.is_suspended = self._changed.outlives_link and self._end is None and is_interruption(error)
        if self.is_suspended:
            # Numbers and credit count for one link. What needs an answer comes again, or fails at its sender.
            self._items = deque((item, 0, 0) for item, number, _ in self._items if number == 0)
            self._taken.clear()
            self.id = self._owed = 0
            return
        self._end = error or StopAsyncIteration()
        self._changed.wake()

    def outlive_link(self) -> None:
        """From now on, the end of the agent only suspends it."""
        self._changed.outlives_link = True
        if is_interruption(self._end):
            error, self._end = self._end, None
            self.ended(error)

    def end_with_agent(self) -> None:
        self._changed.outlives_link = False
        if self.is_suspended:
            self.link.is_closed_here = True
            self.ended(AgentGone("the agent has been closed"))

    async def reopen(self, open: Callable[[Link, Any], Awaitable[object]], link: Link) -> None:
        self.link, self.is_suspended = link, False
        try:
            await open(link, self)
        except BaseException:
            self.ended(self._end or AgentGone())
            raise
        if self._end is not None:
            link.forget_channel(self.id)
            link.tell(f.head(f.CLOSE, self.id))
        elif self._has_begun:
            link.replace_channel(self, _WeakChannel(self, self._changed))

    def __aiter__(self) -> Loop[Item]:
        return self

    def _leave(self) -> None:
        """Called when a loop ends early. The next one goes on where it has stopped."""

    async def __anext__(self) -> Item:
        await self._finish_taken()
        while not self._items:
            if self._end is not None:
                raise self._end
            await self._changed.wait()
        return self._take()

    async def next(self, timeout: float | None = None) -> Item | None:
        """The next item, or None if there is none in time or you have closed the reader or the agent.
        Raises if the reader has ended in another way, such as ``AgentGone``."""
        deadline = None if timeout is None else time.monotonic() + timeout
        try:
            await self._finish_taken()
            while not self._items:
                if self._end is not None:
                    raise self._end
                if not await self._changed.wait(None if deadline is None else deadline - time.monotonic()):
                    return None
        except StopAsyncIteration:
            return None
        except AgentGone:
            if self.link.is_closed_here:
                return None
            raise
        return self._take()

    def _take(self) -> Item:
        taken = self._items.popleft()
        self._taken.append(taken)
        return taken[0]

    async def _finish_taken(self) -> None:
        if self.link.is_open:
            self.link.check_loop()
        if not self._has_begun:
            self._has_begun = True
            self.link.replace_channel(self, _WeakChannel(self, self._changed))
        while self._taken:
            try:
                await self._finish(*self._taken.popleft())
            except MyelinError as error:
                # Mail whose acknowledgement is lost comes again.
                if not (self._changed.outlives_link and is_interruption(error)):
                    raise

    async def _finish(self, item: Item, number: int, size: int) -> None:
        """Called when the program asks for the next item, so it has handled this one."""
        if number != 0:
            self.link.answer(number)
        self.done(size)

    async def aclose(self) -> None:
        """Ends the reader. What has not been read yet goes back to the agent."""
        self._close()

    def _close(self) -> None:
        self.link.close_channel(self.id)
        self._items.clear()
        self.ended(StopAsyncIteration())

    async def __aenter__(self) -> Reader[Item]:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


class Topic(Reader[Publication]):
    def __init__(
        self, link: Link, on_gap: GapHandler | None = None, type: Contract[Any, Any] | None = None
    ) -> None:
        super().__init__(link, () if type is None else (type,))
        self._on_gap = on_gap
        self._notices: set[asyncio.Task[None]] = set()

    @staticmethod
    async def open(topic: str, options: dict[str, Any], link: Link, reader: Topic) -> None:
        options = {**options, "numbers": True, "gaps": reader._on_gap is not None}
        await link.call(f.SUBSCRIBE, type=topic, options=options, channel=reader)

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        missed = json.loads(options).get("missed") if self._on_gap and options and not payload else None
        if missed is None:
            return super().arrived(op, number, peer, type, options, payload, size)
        self.done(size)
        notice = self.link.loop.create_task(self._tell(TopicGap(**missed, sender=peer, topic=type)))
        self._notices.add(notice)
        notice.add_done_callback(self._notices.discard)

    async def _tell(self, gap: TopicGap) -> None:
        try:
            if self._on_gap and inspect.isawaitable(result := self._on_gap(gap)):
                await result
        except Exception:
            logging.getLogger("myelin").exception("on_gap has failed")

    def _item(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer
    ) -> Publication:
        return Publication(peer, type, options, payload)
