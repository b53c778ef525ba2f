"""The connection of a program with its agent: calls and their answers, channels, and flow control."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Any, Protocol

from . import _frames as f
from . import _message_spans, _tracing
from ._connection import Connection
from ._piece_server import PieceServer
from .errors import MyelinError, error_from

# Credit returns to the agent in parts of this size, so that it costs few frames.
CREDIT_PART = 256 * 1024
# How long after its time limit a request fails here. The agent usually says better why.
_LATE_SECONDS = 1
_FAULT_CHARACTERS_MAX = 10_000

Answer = tuple[str, str, f.Buffer]
"""The peer, type and payload of an answer."""


class Channel(Protocol):
    """Takes what arrives under a number."""

    id: int

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None: ...

    def ended(self, error: Exception | None) -> None: ...


class Link(Connection):
    def __init__(self) -> None:
        super().__init__()
        self._next = 1
        self._calls: dict[int, asyncio.Future[Answer]] = {}
        self._channels: dict[int, Channel] = {}
        self._window = 0
        self._waiting: list[asyncio.Future[None]] = []
        self._is_full = False
        self._has_posted = False
        self.closed = self.loop.create_future()
        self.failed: Callable[[MyelinError, str, str], None] = lambda error, peer, type: None
        self.agent = ""
        """The id of the agent that has answered."""
        self.is_draining = False
        self.loop_bodies: dict[int, object] = {}
        """For each loop over a reader that has a message, the task or thread that runs its body."""
        self.pieces: PieceServer | None = None
        """None unless the agent lets tensors travel in pieces."""

    async def reached(self) -> Link:
        """The link on which a new operation runs. While the agent is away, that is the next one."""
        return self

    async def call(
        self,
        op: int,
        peer: str = "",
        type: str = "",
        options: Mapping[str, Any] | None = None,
        payload: f.Buffer = b"",
        *,
        flags: int = 0,
        number: int = 0,
        channel: Channel | None = None,
    ) -> tuple[int, Answer]:
        """Sends an operation and waits for its answer. Returns its number with it."""
        answer: asyncio.Future[Answer] = self.loop.create_future()
        timer = None
        if op == f.REQUEST and options and "timeoutMs" in options:
            timer = self.loop.call_later(options["timeoutMs"] / 1000 + _LATE_SECONDS, _expire, answer)
        id = 0
        span = _tracing.NO_SPAN
        try:
            if _tracing.is_used():
                span, options = self._traced(op, type, options)
            # Credit wakes all that wait, and those before may have used it up.
            while self._window <= 0 and op != f.HELLO:
                await self._room(answer)
            frame = f.head(op, self._next, number, peer, type, options, len(payload), flags)
            id = self._next
            self._next = id + 1 if id < 0x7FFF_FFFF else 1
            self._calls[id] = answer
            if channel is not None:
                self.add_channel(id, channel)
            self._window -= self.write(frame, payload, is_alone=len(self._calls) == 1)
            return id, await answer
        except BaseException as error:
            if isinstance(error, MyelinError) and id not in self._calls:
                self.forget_channel(id)
            self._give_up(op, id)
            span.end(error if isinstance(error, Exception) else None)
            raise
        finally:
            span.end()
            if timer is not None:
                timer.cancel()

    def _traced(
        self, op: int, type: str, options: Mapping[str, Any] | None
    ) -> tuple[_tracing.Span, Mapping[str, Any] | None]:
        """The span of an operation, and the options with its context."""
        span = _message_spans.of_call(op, type, options)
        return span, {**(options or {}), "trace": span.trace} if span.trace else options

    def _give_up(self, op: int, id: int) -> None:
        """Undoes an operation whose caller has gone, so that nothing stays open without a reader."""
        is_waiting = self._calls.pop(id, None) is not None
        if op == f.REQUEST:
            self.forget_channel(id)
            if is_waiting:
                self.tell(f.head(f.CANCEL, id))
        elif id in self._channels:
            self.close_channel(id)
            if is_waiting:
                # The agent may still be opening it.
                late = self._calls[id] = self.loop.create_future()
                late.add_done_callback(partial(self._close_late, id))

    def _close_late(self, id: int, opened: asyncio.Future[Answer]) -> None:
        if opened.exception() is None:
            self.tell(f.head(f.CLOSE, id))

    async def json(self, method: str, params: Mapping[str, Any]) -> Any:
        payload = json.dumps({k: v for k, v in params.items() if v is not None}).encode()
        _, answer = await self.call(f.CALL, type=method, payload=payload)
        return json.loads(bytes(answer[2]))

    def post(self, peer: str, type: str, options: Mapping[str, Any] | None, payload: f.Buffer) -> bool:
        """Sends a message without waiting for an answer. False if the caller should call ``drain`` first."""
        self._has_posted = True
        if _tracing.is_used():
            span, options = self._traced(f.MESSAGE, type, options)
            span.end()
        self._window -= self.write(f.head(f.MESSAGE, 0, 0, peer, type, options, len(payload)), payload)
        return self._window > 0 and not self._is_full

    async def settle(self) -> None:
        """Returns when the agent has read all that was posted."""
        if self._has_posted:
            await self.call(f.HELLO, options={"version": 1})

    @property
    def is_full(self) -> bool:
        """Whether the agent takes the bytes more slowly than they are written."""
        return self._is_full

    async def drain(self) -> None:
        while self._window <= 0 or self._is_full:
            await self._room()

    def answer(self, number: int, payload: f.Buffer = b"", type: str = "") -> None:
        self.write(f.head(f.ANSWER, number, type=type, payload_bytes=len(payload)), payload)

    def confirm(self, number: int) -> asyncio.Future[Answer]:
        """Answers mail. The future is done when the agent has that on disk."""
        self.check()
        self.answer(number)
        return self.expect(number)

    def expect(self, number: int) -> asyncio.Future[Answer]:
        done = self._calls[number] = self.loop.create_future()
        return done

    def fail(
        self,
        number: int,
        code: str,
        message: str,
        kind: str = "fatal",
        options: dict[str, Any] | None = None,
        **why: Any,
    ) -> None:
        # The text of an exception can have any length, and characters that UTF-8 lacks.
        fault = {"code": code, "message": message[:_FAULT_CHARACTERS_MAX], "kind": kind, **why}
        payload = json.dumps(fault, separators=(",", ":"), ensure_ascii=False).encode(errors="replace")
        self.write(f.head(f.FAIL, number, options=options, payload_bytes=len(payload)), payload)

    def credit(self, id: int, size: int) -> None:
        self.tell(f.head(f.CREDIT, id, size))

    def close_channel(self, id: int, code: int = 0) -> None:
        if self._channels.pop(id, None) is not None:
            self.tell(f.head(f.CLOSE, id, code))

    def add_channel(self, id: int, channel: Channel) -> None:
        channel.id = id
        self._channels[id] = channel

    def replace_channel(self, old: Channel, new: Channel) -> None:
        if self._channels.get(old.id) is old:
            self.add_channel(old.id, new)

    @property
    def channels(self) -> Collection[Channel]:
        return self._channels.values()

    def forget_channel(self, id: int) -> None:
        self._channels.pop(id, None)

    async def _room(self, answer: asyncio.Future[Answer] | None = None) -> None:
        self.check()
        waiter = self.loop.create_future()
        self._waiting.append(waiter)
        if answer is None:
            await waiter
            return
        either: set[asyncio.Future[Any]] = {waiter, answer}
        await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
        if answer.done():
            answer.result()

    def _wake(self) -> None:
        waiting, self._waiting = self._waiting, []
        for waiter in waiting:
            if not waiter.done():
                waiter.set_result(None)

    def frame_received(
        self,
        op: int,
        id: int,
        number: int,
        peer: str,
        type: str,
        options: bytes,
        payload: f.Buffer,
        size: int,
    ) -> None:
        self.watchdog.silent_ticks = 0
        if op == f.ANSWER:
            call = self._calls.pop(id, None)
            if call is not None and not call.done():
                call.set_result((peer, type, payload))
        elif op == f.FAIL:
            self._failed(id, error_from(bytes(payload)), peer, type)
        elif op == f.CREDIT and id == 0:
            self._window += number
            self._wake()
        elif op == f.CLOSE:
            channel = self._channels.pop(id, None)
            if channel is not None:
                channel.ended(None)
        else:
            channel = self._channels.get(number if op == f.STREAM else id)
            if channel is not None:
                channel.arrived(op, id if op == f.STREAM else number, peer, type, options, payload, size)

    def _failed(self, id: int, error: MyelinError, peer: str, type: str) -> None:
        call = self._calls.pop(id, None)
        if call is not None:
            if not call.done():
                call.set_exception(error)
            return
        channel = self._channels.pop(id, None)
        if channel is not None:
            channel.ended(error)
        elif id == 0 and type:
            self.failed(error, peer, type)
        elif id == 0:
            # The agent says why it ends the connection.
            self._fault = error

    def greeted(self, window: int) -> None:
        self._window, self._is_greeted = window, True
        self.watchdog.running()

    def pause_writing(self) -> None:
        self._is_full = True

    def resume_writing(self) -> None:
        self._is_full = False
        self.watchdog.silent_ticks = 0
        self._wake()

    def connection_lost(self, exc: Exception | None) -> None:
        self._transport = None
        self.watchdog.stop()
        if self.pieces is not None:
            self.pieces.close()
        calls, self._calls = self._calls, {}
        channels, self._channels = self._channels, {}
        for call in calls.values():
            if not call.done():
                call.set_exception(self._gone())
        for channel in channels.values():
            channel.ended(self._gone())
        self._wake()
        if not self.closed.done():
            self.closed.set_result(None)


def _expire(answer: asyncio.Future[Answer]) -> None:
    if not answer.done():
        message = "no answer came in time, not even from the own agent"
        answer.set_exception(MyelinError("SESSION_REQUEST_TIMEOUT", message, "recoverable"))
