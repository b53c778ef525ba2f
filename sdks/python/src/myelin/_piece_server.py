"""Takes the pieces of large messages for the handlers of a program, and gives out those of their answers."""

from __future__ import annotations

import asyncio
import logging
import secrets
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from . import _frames as f
from . import _transfers as t
from .errors import Refused
from .payloads import BUILT_IN

if TYPE_CHECKING:
    from ._link import Link

log = logging.getLogger("myelin")

_REFUSED = "FABRIC_HANDLER_REFUSED"
_UNKNOWN = "the pieces have been dropped, because the transfer stood still; send the message again"
# How long a closing program waits for a caller that does not fetch its answer.
_LINGER_SECONDS = 5


class Assembled(int):
    """The size of the frame that has stood for a message in pieces. ``release`` frees its room."""

    release: Callable[[], None]


class PieceServer:
    def __init__(self, link: Link, agent: str, bytes_max: int) -> None:
        self.bytes_max = bytes_max
        self.incoming = t.Transfers(bytes_max)
        self.answers = t.Transfers(bytes_max)
        self._link = link
        self._agent = agent
        self._key = secrets.token_bytes(8)
        self._types: set[str] = set()
        self._timer: asyncio.TimerHandle | None = None

    async def listen(self, type: str) -> dict[str, str]:
        """Returns the options for the channel of the type. Its pieces have a channel of their own, so that
        they pass a busy handler. That stays open, because answers are fetched after a handler has gone."""
        if not carries_tensors(type):
            return {}
        options = {"piecesKey": self._key.hex()}
        if type not in self._types:
            channel, shared = _Steps(self._link, self._step), {**options, "isShared": True}
            await self._link.call(f.LISTEN, type=type + t.SUFFIX, options=shared, channel=channel)
            self._types.add(type)
        return options

    def claim(
        self, number: int, peer: str, type: str, ticket: f.Buffer, size: int
    ) -> tuple[f.Buffer, int] | None:
        """The payload and size for a frame that may be a ticket. None if its message is not here."""
        mark, _, id, step, _ = t.HEAD.unpack(ticket)
        if mark != t.MARK:
            return ticket, size
        transfer = self.incoming.find(id, peer, type, time.monotonic())
        if step != t.TICKET or transfer is None or not transfer.is_whole:
            log.warning("a message of type %r from %s is lost, because pieces are missing", type, peer)
            if number != 0:
                self._link.fail(number, _REFUSED, _UNKNOWN)
            return None
        transfer.is_taken = True
        assembled = Assembled(size)
        assembled.release = lambda: self.incoming.drop(transfer)
        return transfer.payload, assembled

    def offer(self, number: int, peer: str, type: str, payload: f.Buffer, answer_type: str) -> None:
        """Keeps an answer for its caller to fetch. The offer is a refusal, so that a caller which cannot
        fetch it gets an error, whatever its language and release."""
        size = len(payload)
        if size > self.bytes_max:
            raise Refused(t.beyond_bound("answer", size, self.bytes_max, "handler"))
        kept = payload if isinstance(payload, bytes) else bytes(payload)
        transfer = t.Transfer(peer, type, size, time.monotonic(), kept, answer_type)
        if not self.answers.add(transfer):
            raise Refused("too many large answers wait to be fetched; make fewer requests at once")
        self._watch()
        text = f"the answer has {size} bytes, above the limit of 16 MiB; Python from 0.3.0 fetches it"
        self._link.fail(number, _REFUSED, f"{text} [{self._key.hex()}{transfer.id.hex()} {self._agent}]")

    async def linger(self) -> None:
        """Returns when the answers that wait now have been fetched, or stand still."""

        def is_moving(one: t.Transfer) -> bool:
            return time.monotonic() - one.touched < (t.STALL_SECONDS if one.is_begun else _LINGER_SECONDS)

        owed = list(self.answers.held.values())
        while self._link.is_open and any(one.id in self.answers.held and is_moving(one) for one in owed):
            await asyncio.sleep(0.02)

    def _step(self, peer: str, type: str, payload: f.Buffer) -> tuple[f.Buffer, str]:
        """Returns the payload and type of the answer."""
        if len(payload) < t.HEAD.size:
            raise Refused("the piece is malformed")
        _, _, id, step, number = t.HEAD.unpack_from(payload)
        if step == t.BEGIN:
            return self._begin(peer, type, number), ""
        now = time.monotonic()
        arriving, answer = self.incoming.find(id, peer, type, now), self.answers.find(id, peer, type, now)
        if step == t.DROP:
            if arriving is not None:
                self.incoming.drop(arriving)
            if answer is not None:
                self.answers.drop(answer)
            return b"", ""
        if step == t.PUT and arriving is not None:
            if not arriving.put(number, memoryview(payload)[t.HEAD.size :]):
                raise Refused("the piece is malformed")
            return b"", ""
        if step == t.OPEN and answer is not None:
            answer.is_begun = True
            # The type of the answer passes both agents, which check it as that of a whole one.
            return b"", answer.answer_type
        if step == t.GET and answer is not None:
            # The first byte keeps a piece from being taken for marked text.
            return b"\xff" + memoryview(answer.payload)[number : number + t.PIECE_BYTES], ""
        raise Refused(_UNKNOWN)

    def _begin(self, peer: str, type: str, size: int) -> bytes:
        """The id is empty while there is no room."""
        if size <= f.PAYLOAD_BYTES_MAX - t.PIECE_BYTES:
            raise Refused("a message that fits into one packet does not travel in pieces")
        if size > self.bytes_max:
            raise Refused(t.beyond_bound("message", size, self.bytes_max, "receiver"))
        transfer = t.Transfer(peer, type, size, time.monotonic())
        if not self.incoming.add(transfer):
            return b"\xff"
        self._watch()
        return b"\xff" + self._key + transfer.id

    def _watch(self) -> None:
        if self._timer is None:
            self._timer = self._link.loop.call_later(t.STALL_SECONDS, self._expire)

    def _expire(self) -> None:
        self._timer = None
        for transfers in (self.incoming, self.answers):
            transfers.expire(time.monotonic())
            if transfers.held and self._link.is_open:
                self._watch()

    def close(self) -> None:
        self.incoming.held.clear()
        self.answers.held.clear()


def carries_tensors(type: str) -> bool:
    return type != "json" and type not in BUILT_IN


class _Steps:
    """The channel for the pieces of one type."""

    def __init__(self, link: Link, step: Callable[[str, str, f.Buffer], tuple[f.Buffer, str]]) -> None:
        self.id = 0
        self._link = link
        self._step = step

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        self._link.credit(self.id, size)
        if number == 0 or self._link.is_closed_here:
            return
        try:
            self._link.answer(number, *self._step(peer, type.removesuffix(t.SUFFIX), payload))
        except Refused as refusal:
            self._link.fail(number, _REFUSED, str(refusal))

    def ended(self, error: Exception | None) -> None:
        pass
