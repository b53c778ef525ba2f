"""Messages in pieces: their format, and the memory that a program holds for them
(spec/sdk-protocol.md, "Tensors in pieces"). The time is passed in."""

from __future__ import annotations

import secrets
import struct
from dataclasses import dataclass, field

from ._frames import Buffer

SUFFIX = "+pieces"
MARK = b"\xffmyelin pieces\x00\x01"
# The mark, the key of the program that holds the transfer, its id, a step and a number.
HEAD = struct.Struct(">16s8s16sBQ")
BEGIN, PUT, OPEN, GET, DROP, TICKET = range(1, 7)
PIECE_BYTES = 512 << 10
TENSOR_BYTES_MAX = 1 << 30
# After this time without a piece, a transfer gives way to one that needs its room.
STALL_SECONDS = 60
# After this time it is dropped anyway. One piece takes 524 s at the minimum rate of 1,000 bytes a second.
IDLE_SECONDS = 600


@dataclass(eq=False)
class Transfer:
    peer: str
    type: str
    size: int
    touched: float
    payload: bytes | bytearray = field(default_factory=bytearray)
    answer_type: str = ""
    is_begun: bool = False
    """Its caller has begun to fetch this answer."""
    is_taken: bool = False
    """A handler has it, so it counts until that has ended."""
    id: bytes = field(default_factory=lambda: secrets.token_bytes(16))
    _early: dict[int, Buffer] = field(default_factory=dict)

    @property
    def is_whole(self) -> bool:
        return len(self.payload) == self.size

    def put(self, at: int, piece: Buffer) -> bool:
        """Takes pieces in any order, also twice. False if it is no piece of this transfer."""
        if at % PIECE_BYTES or not piece or len(piece) != min(PIECE_BYTES, self.size - at):
            return False
        if at >= len(self.payload):
            self._early[at] = piece
        while len(self.payload) in self._early:
            self.payload += self._early.pop(len(self.payload))
        return True


class Transfers:
    """Those of one direction. A peer can have ``bytes_max`` in them, and all peers twice as much."""

    def __init__(self, bytes_max: int) -> None:
        self._bytes_max = bytes_max
        self.held: dict[bytes, Transfer] = {}

    def add(self, transfer: Transfer) -> bool:
        """False if there is no room."""
        for other in sorted(self.held.values(), key=lambda one: one.touched):
            is_stalled = transfer.touched - other.touched >= STALL_SECONDS
            # The sender of a whole message may have been told that it is on its way.
            is_owed = other.is_whole and not other.answer_type
            own, everyone = self._lacks(transfer)
            if is_stalled and not is_owed and (other.peer == transfer.peer if own else everyone):
                self.drop(other)
        if any(self._lacks(transfer)):
            return False
        self.held[transfer.id] = transfer
        return True

    def find(self, id: bytes, peer: str, type: str, now: float) -> Transfer | None:
        transfer = self.held.get(id)
        if transfer is None or transfer.is_taken or (transfer.peer, transfer.type) != (peer, type):
            return None
        transfer.touched = now
        return transfer

    def drop(self, transfer: Transfer) -> None:
        self.held.pop(transfer.id, None)

    def expire(self, now: float) -> None:
        for transfer in list(self.held.values()):
            if not transfer.is_taken and now - transfer.touched >= IDLE_SECONDS:
                self.drop(transfer)

    def _lacks(self, new: Transfer) -> tuple[bool, bool]:
        """Whether its peer lacks room, and whether all peers together do."""
        own = sum(one.size for one in self.held.values() if one.peer == new.peer)
        everyone = sum(one.size for one in self.held.values())
        return own + new.size > self._bytes_max, everyone + new.size > 2 * self._bytes_max


def beyond_bound(what: str, size: int, bound: int, whose: str) -> str:
    return (
        f"the {what} has {size:,} bytes, and the {whose}'s limit for tensors is {bound:,}; "
        "use smaller batches or a stream, or raise tensor_bytes_max of its Agent"
    )
