"""The frames of the door (spec/sdk-protocol.md), as an asyncio protocol. Payloads of small frames
are slices of what was read; a large payload gets memory of its own, aligned for arrays, and is read into it.
"""

from __future__ import annotations

import asyncio
import json
import struct
from collections.abc import Mapping
from typing import Any, TypeAlias

from .errors import MyelinError

HELLO, ANSWER, FAIL, CLOSE, CREDIT, MESSAGE, REQUEST, LISTEN, ACCEPT = range(1, 10)
SUBSCRIBE, INBOX, HEAR, PUBLISH, STREAM, DATA, END, CALL = range(10, 18)
FOLLOW = 18
CANCEL, PART, CONFIRM = 19, 20, 21
READ = 23

GROUP_FLAG, TOPIC_FLAG = 1, 2
PACKED_FLAG = 2
STREAMED_FLAG = 4
TEXT_FLAG = 8
HEAD = struct.Struct(">IBBHIIHH")
FRAME_BYTES_MAX = 16_842_752
PAYLOAD_BYTES_MAX = 16 << 20

Buffer: TypeAlias = "bytes | bytearray | memoryview"


class Text(bytes):
    """A payload that is text, although it looks like JSON."""


def head(
    op: int,
    id: int = 0,
    number: int = 0,
    peer: str = "",
    type: str = "",
    options: Mapping[str, Any] | None = None,
    payload_bytes: int = 0,
    flags: int = 0,
) -> bytes:
    """A frame without its payload."""
    p, t = peer.encode(), type.encode()
    o = json.dumps(options, separators=(",", ":"), ensure_ascii=False).encode() if options else b""
    length = 16 + len(p) + len(t) + len(o) + payload_bytes
    if max(len(p), len(t), len(o)) > 65535:
        message = "the message is too large for an agent: a name or its options have more than 65,535 bytes"
        raise MyelinError("DOOR_TOO_LARGE", message, "usage")
    if length + 4 > FRAME_BYTES_MAX:
        message = (
            f"the message is too large for an agent: it has {payload_bytes:,} bytes, and the limit is "
            f"{PAYLOAD_BYTES_MAX:,}; use a stream, or pass arrays to request or send, which split them"
        )
        raise MyelinError("DOOR_TOO_LARGE", message, "usage")
    return HEAD.pack(length, op, flags, len(p), id, number, len(t), len(o)) + p + t + o


class FrameProtocol(asyncio.Protocol):
    """Finds frames in what arrives, and calls ``frame_received`` for each."""

    def __init__(self) -> None:
        self._rest = b""
        # A frame whose payload is still arriving: its head, its payload, and how much is there.
        self._large: tuple[Any, ...] | None = None
        self._payload = bytearray()
        self._filled = 0
        # The same few names come again and again.
        self._texts: dict[bytes, str] = {}

    def frame_received(
        self, op: int, id: int, number: int, peer: str, type: str, options: bytes, payload: Buffer, size: int
    ) -> None:
        raise NotImplementedError

    def malformed(self) -> None:
        """Called when the other side does not speak the protocol."""
        raise NotImplementedError

    def data_received(self, data: bytes) -> None:
        at = 0
        if self._large is not None:
            at = self._fill(data, 0)
            if self._large is not None:
                return
        elif self._rest:
            data = self._rest + data
        end = len(data)
        unpack, texts, received = HEAD.unpack_from, self._texts, self.frame_received
        while end - at >= 20:
            length, op, flags, p, id, number, t, o = unpack(data, at)
            type_at = at + 20 + p
            options_at = type_at + t
            payload_at = options_at + o
            frame_end = at + 4 + length
            if payload_at > frame_end or length + 4 > FRAME_BYTES_MAX:
                self.malformed()
                return
            if frame_end > end:
                if payload_at > end or frame_end - payload_at < 16384:
                    break
                names = data[at + 20 : type_at], data[type_at:options_at], data[options_at:payload_at]
                self._large = (op, flags, id, number, *names, length + 4)
                self._payload = bytearray(frame_end - payload_at)
                self._filled = 0
                self._fill(data, payload_at)
                self._rest = b""
                return
            peer, type = data[at + 20 : type_at], data[type_at:options_at]
            received(
                op,
                id,
                number,
                texts.get(peer) or self._text(peer),
                texts.get(type) or self._text(type),
                data[options_at:payload_at] if o else b"",
                Text(data[payload_at:frame_end]) if flags & TEXT_FLAG else data[payload_at:frame_end],
                length + 4,
            )
            at = frame_end
        self._rest = data[at:]

    def _fill(self, data: bytes, at: int) -> int:
        """Adds to the large payload, and returns where the next frame begins."""
        taken = min(len(data) - at, len(self._payload) - self._filled)
        self._payload[self._filled : self._filled + taken] = memoryview(data)[at : at + taken]
        self.payload_filled(taken)
        return at + taken

    def payload_room(self) -> memoryview | None:
        """Where the next bytes belong while a large payload arrives. A transport may read into it,
        and then calls ``payload_filled`` instead of ``data_received``."""
        return None if self._large is None else memoryview(self._payload)[self._filled :]

    def payload_filled(self, count: int) -> None:
        self._filled += count
        if self._filled == len(self._payload) and self._large is not None:
            op, flags, id, number, peer, type, options, size = self._large
            payload = Text(self._payload) if flags & TEXT_FLAG else self._payload
            self._large, self._payload = None, bytearray()
            self.frame_received(op, id, number, self._text(peer), self._text(type), options, payload, size)

    def _text(self, encoded: bytes) -> str:
        if len(self._texts) > 4096:
            self._texts.clear()
        return self._texts.setdefault(encoded, encoded.decode())
