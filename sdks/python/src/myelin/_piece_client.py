"""Sends tensors above the packet limit in pieces, and fetches such answers. Each piece is a request, so
permissions, rates and time limits apply to it as to any other."""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from typing import Any

from . import _frames as f
from . import _transfers as t
from ._link import Answer, Link
from ._piece_server import carries_tensors
from ._tensor_values import is_tensors
from .errors import MyelinError

# Pieces in flight. Together they fill the default window of a session.
_LANES = 8
_ROOM_SECONDS = 0.05
# Each step may be repeated, so a transfer goes on after a lost session or a rate limit.
_TRIES_MAX = 5
_RETRY_SECONDS = 1
SESSION_ENDS = ("SESSION_LOST", "SESSION_CLOSED", "SESSION_GOING_AWAY", "SESSION_PEER_DEAD")
_REPEATED = (*SESSION_ENDS, "FABRIC_RATE_LIMITED")
_OFFER = re.compile(r"the answer has (\d{1,15}) bytes, .* \[([0-9a-f]{48}) (\w+)\]")
_NO_TRANSFER = bytes(24)
# What a delivery at-least-once adds to a payload, beside the name of its type.
_DELIVERY_HEAD_BYTES = 22

_dropping: set[asyncio.Task[None]] = set()


def is_for_pieces(link: Link, type: str, payload: f.Buffer, *, is_retried: bool = False) -> bool:
    head_bytes = _DELIVERY_HEAD_BYTES + len(type) if is_retried else 0
    if head_bytes + len(payload) <= f.PAYLOAD_BYTES_MAX or link.pieces is None:
        return False
    return carries_tensors(type) and is_tensors(payload)


class PieceClient:
    """The transfers of one message and its answer, within the time limit in its options."""

    def __init__(self, link: Link, to: str, type: str, options: Mapping[str, Any] | None) -> None:
        self._link = link
        self._to = to
        self._type = type
        self._options = options or {}
        self._limit = "ttlMs" if self._options.get("delivery") == "at-least-once" else "timeoutMs"
        self._began = time.monotonic()
        self._transfer = _NO_TRANSFER
        self._lanes = _LANES

    async def call(self, op: int, payload: f.Buffer) -> Answer:
        async with self.sent(payload) as (ticket, options):
            return (await self._link.call(op, self._to, self._type, options, ticket))[1]

    @contextlib.asynccontextmanager
    async def sent(self, payload: f.Buffer) -> AsyncIterator[tuple[bytes, dict[str, Any]]]:
        """Sends the pieces. Gives the ticket that stands for them in the message, and its options."""
        view = memoryview(payload)
        self._require_bound("message", len(view), "sender")

        async def put(at: int) -> None:
            await self._step(t.PUT, at, view[at : at + t.PIECE_BYTES])

        try:
            await self._begin(len(view))
            await self._each_piece(len(view), put)
            left_ms = self._left_ms()
            left = {} if left_ms is None else {self._limit: max(1, left_ms)}
            yield self._head(t.TICKET, 0), {**self._options, **left}
        except BaseException:
            self._abandon()
            raise

    async def fetch(self, refusal: MyelinError, began: float) -> Answer:
        """Returns the answer that a refusal offers, or raises the refusal."""
        offer = _OFFER.search(refusal.message) if refusal.code == "FABRIC_HANDLER_REFUSED" else None
        if offer is None or self._link.pieces is None:
            raise refusal
        size, self._transfer = int(offer[1]), bytes.fromhex(offer[2])
        # The caller of a pool does not know its worker.
        self._to, self._began = self._to or offer[3], began
        answer = t.Transfer(self._to, self._type, size, began)

        async def get(at: int) -> None:
            _, _, piece = await self._step(t.GET, at)
            if not answer.put(at, memoryview(piece)[1:]):
                raise _malformed()

        try:
            self._require_bound("answer", size, "caller")
            sender, type, _ = await self._step(t.OPEN)
            await self._each_piece(size, get)
        except BaseException as error:
            self._abandon()
            raise error from None
        await self._drop(self._left_ms())
        return sender, type, answer.payload

    async def _begin(self, size: int) -> None:
        waits_until = time.monotonic() + 2 * t.STALL_SECONDS
        try:
            while len(named := (await self._step(t.BEGIN, size))[2][1:]) == 0:
                if self._left_ms() is None and time.monotonic() > waits_until:
                    message = f"{self._to} has no room for {size:,} more bytes of tensors; send fewer at once"
                    raise MyelinError("FABRIC_OVERLOADED", message, "recoverable")
                await asyncio.sleep(_ROOM_SECONDS)
        except MyelinError as error:
            if error.code in ("FABRIC_NO_HANDLER", "FABRIC_TYPE_UNKNOWN"):
                message = (
                    f"the message has {size:,} bytes, above the limit of {f.PAYLOAD_BYTES_MAX:,}, and "
                    f'{self._to} has no handler of "{self._type}" that takes pieces; use smaller batches or '
                    "a stream, or handle it in Python from 0.3.0, with the default limits.messageBytesMax"
                )
                raise MyelinError("DOOR_TOO_LARGE", message, "usage") from error
            if error.code == "FABRIC_HANDLER_REFUSED":
                raise MyelinError("DOOR_TOO_LARGE", error.message, "usage") from None
            raise
        if len(named) != len(_NO_TRANSFER):
            raise _malformed()
        self._transfer = bytes(named)

    async def _each_piece(self, size: int, move: Callable[[int], Awaitable[None]]) -> None:
        places = iter(range(0, size, t.PIECE_BYTES))

        async def lane(number: int) -> None:
            while number < self._lanes and (at := next(places, None)) is not None:
                await move(at)

        lanes = [asyncio.ensure_future(lane(number)) for number in range(_LANES)]
        try:
            await asyncio.gather(*lanes)
        finally:
            for one in lanes:
                one.cancel()

    async def _step(self, step: int, number: int = 0, piece: f.Buffer = b"") -> Answer:
        payload, tries = self._head(step, number) + piece, 0
        while True:
            try:
                return await self._ask(payload, self._left_ms())
            except MyelinError as error:
                tries += 1
                if error.code not in _REPEATED or tries >= _TRIES_MAX * _LANES // self._lanes:
                    raise
                if error.code == "FABRIC_RATE_LIMITED":
                    self._lanes = 1
            await asyncio.sleep(_RETRY_SECONDS)

    async def _ask(self, payload: bytes, timeout_ms: int | None) -> Answer:
        wishes = {"priority": self._options.get("priority"), "timeoutMs": timeout_ms}
        options = {name: wish for name, wish in wishes.items() if wish is not None}
        if timeout_ms == 0:
            message = "the time was over before all pieces had arrived; raise the limit, or leave it out"
            raise MyelinError("SESSION_REQUEST_TIMEOUT", message, "recoverable")
        return (await self._link.call(f.REQUEST, self._to, self._type + t.SUFFIX, options, payload))[1]

    def _head(self, step: int, number: int) -> bytes:
        return t.HEAD.pack(t.MARK, self._transfer[:8], self._transfer[8:], step, number)

    def _left_ms(self) -> int | None:
        """None without a limit, when only the time without progress counts."""
        limit = self._options.get(self._limit)
        return None if limit is None else max(0, round(limit - 1000 * (time.monotonic() - self._began)))

    def _require_bound(self, what: str, size: int, whose: str) -> None:
        assert self._link.pieces is not None
        bound = self._link.pieces.bytes_max
        if size > bound:
            raise MyelinError("DOOR_TOO_LARGE", t.beyond_bound(what, size, bound, whose), "usage")

    def _abandon(self) -> None:
        """Lets the peer free its memory, without holding up the caller."""
        if self._transfer != _NO_TRANSFER and self._link.is_open and not self._link.loop.is_closed():
            task = self._link.loop.create_task(self._drop(None))
            _dropping.add(task)
            task.add_done_callback(_dropping.discard)

    async def _drop(self, timeout_ms: int | None) -> None:
        with contextlib.suppress(MyelinError):
            await self._ask(self._head(t.DROP, 0), timeout_ms)


def _malformed() -> MyelinError:
    return MyelinError("FABRIC_PAYLOAD", "the peer has sent a malformed piece", "protocol")


async def ask(link: Link, to: str, type: str, options: Mapping[str, Any] | None, payload: f.Buffer) -> Answer:
    """A request whose payload and answer may have any size within the bound."""
    link = await link.reached()
    began = time.monotonic()
    try:
        if to and is_for_pieces(link, type, payload):
            return await PieceClient(link, to, type, options).call(f.REQUEST, payload)
        return (await link.call(f.REQUEST, to, type, options, payload))[1]
    except MyelinError as error:
        if error.code != "FABRIC_HANDLER_REFUSED":
            raise
        return await PieceClient(link, to, type, options).fetch(error, began)
