"""Streams of bytes. The peer's reader sees a clean end only after ``finish`` and all bytes before it."""

from __future__ import annotations

import asyncio
import inspect
import logging
from collections import deque
from collections.abc import Callable
from typing import Any, Protocol

from . import _frames as f
from ._change import Change
from ._link import CREDIT_PART, Link
from .errors import MyelinError, Refused

log = logging.getLogger("myelin")

PART_BYTES = 1 << 18
# The failure numbers of spec/session-protocol.md.
_HANDLER_FAILED, _HANDLER_REFUSED = 1, 7


class Source(Protocol):
    def read(self, size: int, /) -> Any: ...


class Target(Protocol):
    def write(self, data: bytes, /) -> Any: ...


class Stream:
    """Bytes in order, in both directions, between this program and a peer. ``async with`` finishes it,
    or aborts it if the block raises."""

    def __init__(self, link: Link, type: str, peer: str = "", *, is_accepted: bool = False) -> None:
        self.peer = peer
        self.type = type
        self.id = 0
        self._link = link
        self._is_accepted = is_accepted
        self._chunks: deque[f.Buffer] = deque()
        # Bytes whose credit has been returned, and that no call has given out yet.
        self._taken = bytearray()
        self._credit = 1 << 20
        self._owed = 0
        self._changed = Change(link)
        self._turn = asyncio.Lock()
        self._failure: Exception | None = None
        self._has_bytes = False
        self._is_sent = False
        self._is_received = False
        self._is_closed_here = False
        # Whether the program has used a call that reports the outcome.
        self._is_watched = False

    async def write(self, data: f.Buffer | str) -> int:
        """Sends bytes, or text as UTF-8, and waits while the peer does not read. Returns their length.
        Cancelling it halfway aborts the stream, so that the peer cannot take a part for the whole."""
        view, sent = _bytes_of(data), 0
        self._link.check()
        async with self._turn:
            try:
                while sent < len(view):
                    self._require_open()
                    if self._credit <= 0:
                        await self._changed.wait()
                    elif self._link.is_full:
                        await self._link.drain()
                    else:
                        # The frame leaves later, and the caller may reuse its memory by then.
                        part = bytes(view[sent : sent + PART_BYTES])
                        head = f.head(f.DATA, self.id, payload_bytes=len(part))
                        self._credit -= self._link.write(head, part)
                        sent += len(part)
                        self._has_bytes = True
            except asyncio.CancelledError:
                if sent > 0:
                    self._abort("a write was cancelled halfway")
                raise
        return len(data) if isinstance(data, str) else sent

    async def write_from(self, file: Source) -> int:
        """Sends the rest of a file object, and returns its length. If that fails, the stream is aborted."""
        total = 0
        try:
            while len(part := await _call(file.read, PART_BYTES)):
                total += await self.write(part)
        except BaseException:
            self._abort("its source has failed")
            raise
        return total

    def finish(self) -> None:
        """Says that nothing more will be written. Reading goes on."""
        if self._is_sent or self._failure is not None:
            return
        if self._turn.locked():
            self._abort("it was finished during a write; await the write first")
            self._report()
        self._is_sent = True
        self._link.write(f.head(f.END, self.id))

    async def delivered(self) -> None:
        """After ``finish``, waits until the peer's handler has returned, finished or begun to answer.
        Raises if there is no handler, or if it has refused or failed."""
        self._is_watched = True
        self._report()
        if not self._is_sent:
            raise ValueError("the stream is not finished; call finish() first")
        await self._link.call(f.CONFIRM, number=self.id)
        self._report()

    def __aiter__(self) -> Stream:
        return self

    async def __anext__(self) -> f.Buffer:
        if self._taken:
            return self._give(-1)
        try:
            chunk = await self._next()
        except MyelinError:
            if not self._is_closed_here:
                raise
            chunk = None
        if chunk is None:
            raise StopAsyncIteration
        return chunk

    async def read(self, size: int | None = -1) -> bytes:
        """``size`` bytes, or fewer at the clean end. Without a size, everything until that end."""
        size = -1 if size is None else size
        while (size < 0 or len(self._taken) < size) and await self._fill():
            pass
        return self._give(size)

    async def read1(self, size: int = -1) -> bytes:
        """At most ``size`` bytes, as soon as there are any. The result is empty at the clean end."""
        if size != 0 and not self._taken:
            await self._fill()
        return self._give(size)

    async def readline(self, size: int | None = -1) -> bytes:
        """One line with its line feed, but at most ``size`` bytes."""
        size, searched = -1 if size is None else size, 0
        while (at := self._taken.find(b"\n", searched)) < 0:
            searched = len(self._taken)
            if 0 <= size <= searched or not await self._fill():
                return self._give(size)
        return self._give(at + 1 if size < 0 else min(size, at + 1))

    async def read_to(self, file: Target) -> int:
        """Writes everything until the clean end to a binary file object, and returns its length."""
        total = 0
        while part := await self.read1():
            total += len(part)
            while part:
                # An unbuffered file may take only some bytes.
                count = await _call(file.write, part)
                part = part[count:] if isinstance(count, int) else b""
        return total

    async def aclose(self) -> None:
        """Stops reading, and aborts the stream unless it was finished."""
        if self._has_bytes and not self._is_sent and self._failure is None:
            log.warning("a stream of type %r is aborted, because it was closed before finish()", self.type)
        self._close(0)

    async def __aenter__(self) -> Stream:
        return self

    async def __aexit__(self, kind: object, error: object = None, *_: object) -> None:
        if kind is not None:
            code = _HANDLER_REFUSED if isinstance(error, Refused) else _HANDLER_FAILED
            self._close(code if self._is_accepted else 0)
            return
        try:
            self.finish()
            if not (self._is_accepted or self._is_watched):
                await self.delivered()
        finally:
            self._close(0)

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        if op == f.DATA:
            self._chunks.append(payload)
        elif op == f.CREDIT:
            self._credit += number
        elif op == f.END:
            self._is_received = True
        self._changed.wake()

    def ended(self, error: Exception | None) -> None:
        self._failure = self._failure or error or _aborted("the agent has closed it")
        self._changed.wake()

    async def _next(self) -> f.Buffer | None:
        self._is_watched = True
        while not self._chunks:
            if self._is_received:
                return None
            self._report()
            await self._changed.wait()
        chunk = self._chunks.popleft()
        self._owed += len(chunk) + f.HEAD.size
        if self._owed >= CREDIT_PART and not self._is_received and self._failure is None:
            self._link.credit(self.id, self._owed)
            self._owed = 0
        return chunk

    async def _fill(self) -> bool:
        chunk = await self._next()
        self._taken += chunk or b""
        return chunk is not None

    def _give(self, size: int) -> bytes:
        data = bytes(self._taken if size < 0 else self._taken[:size])
        del self._taken[: len(data)]
        return data

    def _close(self, code: int) -> None:
        if self._is_sent and self._is_received:
            self._link.forget_channel(self.id)
        elif self._failure is None:
            self._is_closed_here = True
            self._abort("this program has closed it", code)

    def _abort(self, reason: str, code: int = 0) -> None:
        self._is_watched = True
        self._link.close_channel(self.id, code)
        self.ended(_aborted(reason))

    def _report(self) -> None:
        if self._failure is not None:
            self._is_watched = True
            raise self._failure

    def _require_open(self) -> None:
        if not self._is_closed_here:
            self._report()
        if self._is_sent or self._is_closed_here:
            raise ValueError("the stream is finished; open another to send more")


def _aborted(reason: str) -> MyelinError:
    return MyelinError("SESSION_STREAM_RESET", f"the stream has ended early: {reason}", "usage")


def _bytes_of(data: f.Buffer | str) -> memoryview:
    try:
        view = memoryview(data.encode() if isinstance(data, str) else data)
    except TypeError:
        mend = "use write_from for a file" if hasattr(data, "read") else "encode the value first"
        raise TypeError(f"a stream takes bytes or text, not {type(data).__name__}; {mend}") from None
    return view.cast("B") if view.c_contiguous else memoryview(view.tobytes())


async def _call(method: Callable[[Any], Any], argument: object) -> Any:
    """A plain file may block, so it is used in a thread."""
    if inspect.iscoroutinefunction(method):
        return await method(argument)
    result = await asyncio.to_thread(method, argument)
    return await result if inspect.isawaitable(result) else result
