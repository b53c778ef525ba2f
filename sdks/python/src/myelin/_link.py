"""The connection of a program with its agent: calls and their answers, channels, and flow control."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Mapping
from typing import Any, Protocol

from . import _frames as f
from .errors import AgentGone, MyelinError, error_from

# Credit returns to the agent in parts of this size, so that it costs few frames.
CREDIT_PART = 256 * 1024
# Payloads from this size on are not copied to join them with their head.
_LARGE = 65536

Answer = tuple[str, str, f.Buffer]
"""The peer, type and payload of an answer."""


class Channel(Protocol):
    """Takes what arrives under a number."""

    id: int

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None: ...

    def ended(self, error: Exception | None) -> None: ...


class Link(f.FrameProtocol):
    def __init__(self, on_lost: Callable[[], None] = lambda: None) -> None:
        super().__init__()
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.WriteTransport | None = None
        self._next = 1
        self._calls: dict[int, asyncio.Future[Answer]] = {}
        self._channels: dict[int, Channel] = {}
        self._window = 0
        self._waiting: list[asyncio.Future[None]] = []
        self._queue: list[f.Buffer] = []
        self._is_gathering = False
        self._is_full = False
        self._on_lost = on_lost
        self._fault: MyelinError | None = None
        self.closed = self._loop.create_future()
        self.failed: Callable[[MyelinError, str, str], None] = lambda error, peer, type: None

    # Sending

    async def call(
        self,
        op: int,
        peer: str = "",
        type: str = "",
        options: Mapping[str, Any] | None = None,
        payload: f.Buffer = b"",
        *,
        flags: int = 0,
        channel: Channel | None = None,
    ) -> tuple[int, Answer]:
        """Sends an operation and waits for its answer. Returns its number with it."""
        # Credit wakes all that wait, and those before may have used it up.
        while self._window <= 0 and op != f.HELLO:
            await self._room()
        id = self._next
        frame = f.head(op, id, 0, peer, type, options, len(payload), flags)
        self._next = id + 1 if id < 0x7FFF_FFFF else 1
        answer = self._loop.create_future()
        self._calls[id] = answer
        if channel is not None:
            channel.id = id
            self._channels[id] = channel
        try:
            self._window -= self.write(frame, payload, is_alone=len(self._calls) == 1)
            return id, await answer
        except BaseException:
            self._calls.pop(id, None)
            self._channels.pop(id, None)
            raise

    async def json(self, method: str, params: Mapping[str, Any]) -> Any:
        payload = json.dumps({k: v for k, v in params.items() if v is not None}).encode()
        _, answer = await self.call(f.CALL, type=method, payload=payload)
        return json.loads(bytes(answer[2]))

    def post(self, peer: str, type: str, options: Mapping[str, Any] | None, payload: f.Buffer) -> bool:
        """Sends a message without waiting for an answer. False if the caller should call ``drain`` first."""
        self._window -= self.write(f.head(f.MESSAGE, 0, 0, peer, type, options, len(payload)), payload)
        return self._window > 0 and not self._is_full

    @property
    def is_full(self) -> bool:
        """Whether the agent takes the bytes more slowly than they are written."""
        return self._is_full

    async def drain(self) -> None:
        while self._window <= 0 or self._is_full:
            await self._room()

    def write(self, head: bytes, payload: f.Buffer = b"", *, is_alone: bool = False) -> int:
        """The first frame of a turn and large frames leave at once, and the others of that turn
        together. ``is_alone`` says that no other is likely to follow, which saves a turn of the event
        loop. Returns the length of the frame."""
        if self._transport is None:
            raise AgentGone()
        size = len(payload)
        if size > _LARGE:
            # The agent can work on it while the program makes the next one.
            queue, self._queue = self._queue, []
            self._transport.write(b"".join((*queue, head)))
            self._transport.write(payload)
        elif self._is_gathering:
            self._queue.append(head)
            if size:
                self._queue.append(payload)
        else:
            self._transport.write(head + payload if size else head)
            if not is_alone:
                self._is_gathering = True
                self._loop.call_soon(self._flush)
        return len(head) + size

    def answer(self, number: int, payload: f.Buffer = b"", type: str = "") -> None:
        self.write(f.head(f.ANSWER, number, type=type, payload_bytes=len(payload)), payload)

    async def confirmed(self, number: int) -> None:
        """Answers mail, and waits until the agent has that on disk."""
        done = self._calls[number] = self._loop.create_future()
        self.answer(number)
        await done

    def fail(self, number: int, code: str, message: str, kind: str = "fatal") -> None:
        fault = {"code": code, "message": message, "kind": kind}
        payload = json.dumps(fault, separators=(",", ":"), ensure_ascii=False).encode()
        self.write(f.head(f.FAIL, number, payload_bytes=len(payload)), payload)

    def credit(self, id: int, size: int) -> None:
        self.write(f.head(f.CREDIT, id, size))

    def close_channel(self, id: int) -> None:
        if self._channels.pop(id, None) is not None and self._transport is not None:
            self.write(f.head(f.CLOSE, id))

    def add_channel(self, id: int, channel: Channel) -> None:
        channel.id = id
        self._channels[id] = channel

    def forget_channel(self, id: int) -> None:
        self._channels.pop(id, None)

    def _flush(self) -> None:
        self._is_gathering = False
        queue, self._queue = self._queue, []
        if self._transport is not None and queue:
            self._transport.write(b"".join(queue))

    async def _room(self) -> None:
        if self._transport is None:
            raise AgentGone()
        waiter = self._loop.create_future()
        self._waiting.append(waiter)
        await waiter

    def _wake(self) -> None:
        waiting, self._waiting = self._waiting, []
        for waiter in waiting:
            if not waiter.done():
                waiter.set_result(None)

    # Receiving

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
        elif type:
            self.failed(error, peer, type)
        else:
            # The agent says why it ends the connection.
            self._fault = error

    # The transport

    def greeted(self, window: int) -> None:
        self._window = window

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.WriteTransport)
        self._transport = transport

    def pause_writing(self) -> None:
        self._is_full = True

    def resume_writing(self) -> None:
        self._is_full = False
        self._wake()

    def malformed(self) -> None:
        self._fault = MyelinError("DOOR_PROTOCOL", "the other side does not speak the protocol", "protocol")
        if self._transport is not None:
            self._transport.abort()

    def connection_lost(self, exc: Exception | None) -> None:
        self._transport = None
        fault = self._fault or AgentGone()
        for call in self._calls.values():
            if not call.done():
                call.set_exception(fault)
        for channel in self._channels.values():
            channel.ended(fault)
        self._calls.clear()
        self._channels.clear()
        self._wake()
        if not self.closed.done():
            self.closed.set_result(None)
        self._on_lost()

    def close(self) -> None:
        if self._transport is not None:
            self._flush()
        if self._transport is not None:
            self._transport.close()
