"""Requests that can be cancelled, and answers in parts (spec/sdk-protocol.md)."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncGenerator, Callable, Mapping
from typing import Any

from . import _frames as f
from . import payloads
from ._contract_messages import checked_answer, name_of
from ._link import Channel, Link
from ._piece_client import PieceClient, is_for_pieces
from ._piece_server import Assembled, carries_tensors
from ._tensor_values import is_tensors
from .channels import Change, Reader, Reply
from .contracts import Contract
from .errors import AgentGone, MyelinError, Refused, error_from
from .messages import Message

# How far a handler may run ahead of its reader.
_PARTS_CREDIT = 65536


async def open_listener(
    link: Link, type: str | Contract[Any, Any], is_shared: bool, channel: Channel
) -> None:
    type = name_of(type)
    options: dict[str, Any] = {"isShared": True} if is_shared else {}
    options["isCancellable"] = True
    if link.pieces is not None:
        options |= await link.pieces.listen(type)
    # A reader of this type that has just been dropped closes in the next turn.
    await asyncio.sleep(0)
    await link.call(f.LISTEN, type=type, options=options, channel=channel)


def answer(link: Link, number: int, message: Message, result: Any) -> None:
    payload, type = encode_answer(checked_answer(message, result), message.type)
    if len(payload) <= f.PAYLOAD_BYTES_MAX or link.pieces is None or not is_tensors(payload):
        link.answer(number, payload, type)
    elif not message.is_request:
        link.answer(number)
    elif message.is_streamed or not carries_tensors(message.type) or not carries_tensors(type):
        raise _not_in_pieces(payload)
    else:
        link.pieces.offer(number, message.sender, message.type, payload, type or message.type)


def _not_in_pieces(payload: f.Buffer) -> Refused:
    return Refused(
        f"the answer has {len(payload):,} bytes, above the limit of {f.PAYLOAD_BYTES_MAX:,}; "
        "yield smaller parts, or return it to a plain request with a type of your own"
    )


def encode_answer(result: Any, type: str) -> tuple[f.Buffer, str]:
    """The payload of an answer or part, and its type if that is not the one of the request."""
    if not isinstance(result, Reply):
        return b"" if result is None else payloads.encode(type, result), ""
    other = payloads.type_name(result.type)
    return payloads.encode(other, result.value), other


class Asked:
    """A request that the program has not ended yet. It takes the frames with the request's number."""

    def __init__(self, link: Link, number: int, message: Message) -> None:
        self.id = number
        self.is_streamed = message.is_streamed
        self.stop: Callable[[], object] = lambda: None
        """Called when the answer can reach nobody any more."""
        self._link = link
        self._message = message
        self._credit = 0
        self._changed = Change(link)
        link.add_channel(number, self)

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        if op == f.CREDIT:
            self._credit += number
            self._changed.wake()
        elif op == f.CANCEL:
            self.ended(error_from(bytes(payload)))

    def ended(self, error: Exception | None) -> None:
        reason = error if isinstance(error, MyelinError) else AgentGone()
        self._message.signal.set(reason)
        self._changed.wake()
        # An agent that closes still passes on the answers that come soon.
        if reason.code != "FABRIC_CLOSED" or self._message.is_streamed:
            self.stop()

    async def stream(self, values: AsyncGenerator[Any, Any]) -> None:
        """Sends each value as a part. The next one is made only when the caller has room for it."""
        link, message = self._link, self._message
        self._credit += message._about["credit"]
        while True:
            while self._credit <= 0 and not message.signal.is_set():
                await self._changed.wait()
            message.signal.raise_if_set()
            try:
                payload, type = encode_answer(checked_answer(message, await anext(values)), message.type)
            except StopAsyncIteration:
                break
            if len(payload) > f.PAYLOAD_BYTES_MAX and is_tensors(payload):
                raise _not_in_pieces(payload)
            head = f.head(f.PART, self.id, type=type, payload_bytes=len(payload))
            self._credit -= link.write(head, payload)
        # A generator that has returned because of the signal has not given the whole answer.
        message.signal.raise_if_set()
        link.write(f.head(f.END, self.id))


class Messages(Reader[Message]):
    """Messages and requests of a type. A request is confirmed when the next item is asked for."""

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        if (whole := self.whole(number, peer, type, payload, size)) is not None:
            super().arrived(op, number, peer, type, options, *whole)

    def _item(self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer) -> Message:
        message = Message(peer, type, payload, op == f.REQUEST, options)
        if message.is_request:
            Asked(self.link, number, message)
        return message

    async def _finish(self, item: Message, number: int, size: int) -> None:
        self.link.forget_channel(number)
        await super()._finish(item, number, size)

    def _close(self) -> None:
        """Requests that have not been confirmed fail."""
        for message, number, size in (*self._taken, *self._items):
            if isinstance(size, Assembled):
                size.release()
            if message.is_request:
                self.link.forget_channel(number)
                with contextlib.suppress(AgentGone):
                    self.link.fail(number, "PROGRAM", "the reader was closed", "recoverable")
        super()._close()


class _Parts(Reader[Message]):
    credit_part = _PARTS_CREDIT // 4


async def read_parts(
    link: Link, to: str, type: str, options: Mapping[str, Any], payload: f.Buffer
) -> AsyncGenerator[Message, None]:
    link = await link.reached()
    parts = _Parts(link)
    options = {**options, "credit": _PARTS_CREDIT}
    sent: contextlib.AbstractAsyncContextManager[tuple[f.Buffer, Mapping[str, Any]]] = (
        PieceClient(link, to, type, options).sent(payload)
        if to and is_for_pieces(link, type, payload)
        else contextlib.nullcontext((payload, options))
    )

    async def ask() -> None:
        try:
            async with sent as (whole, given):
                await link.call(f.REQUEST, to, type, given, whole, flags=f.STREAMED_FLAG, channel=parts)
        except Exception as error:
            parts.ended(error)
        else:
            parts.ended(None)
        link.forget_channel(parts.id)

    asking = asyncio.ensure_future(ask())
    try:
        async for part in parts:
            yield part
    finally:
        asking.cancel()
