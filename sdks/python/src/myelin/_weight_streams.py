"""Weights travel in streams that go on where the last one ended (spec/session-protocol.md)."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import json
import logging
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from . import _pieces
from ._copies import Copy, copies_of, read_copies, remaining
from ._frames import Buffer
from ._memory import Memory
from .errors import MyelinError

if TYPE_CHECKING:
    from .agent import Agent
    from .streams import Stream

log = logging.getLogger("myelin")

# A smaller file travels in its message.
_INLINE_BYTES_MAX = 64 << 10
_LINE_BYTES_MAX = 1 << 20
_PIECE_BYTES = 1 << 18
_REPORT_SECONDS = 10


@dataclass(frozen=True)
class Outgoing:
    """A file that is ready to leave. Only one with a hash goes in a stream."""

    file: memoryview
    hash: str | None = None
    copies: list[Copy] = field(default_factory=list)


class _Arriving:
    def __init__(self, hash: str, file: memoryview) -> None:
        self.hash, self.file, self.length = hash, file, 0
        # Whether it is made of several streams, or with copies. The session vouches for a single one.
        self.is_joined = False
        # The hash is only the coordinator's word, so it must not tell the guard which weights these are.
        self.name = object()

    def is_right(self) -> bool:
        return not self.is_joined or hashlib.sha256(self.file).hexdigest() == self.hash

    def append(self, data: Buffer) -> None:
        self.file[self.length : self.length + len(data)] = data
        self.length += len(data)


class WeightStreams:
    """Keeps the last weights, and what has arrived of the next ones."""

    def __init__(self, agent: Agent, coordinator: str) -> None:
        self._agent, self.coordinator = agent, coordinator
        self._weights: _Arriving | None = None
        self._arriving: _Arriving | None = None
        self._reported = 0.0
        self.memory = Memory()
        self.advanced = 0.0
        """When bytes have last moved, on the monotonic clock."""

    async def fetch(self, assignment: dict[str, Any]) -> Buffer | None:
        """Returns the weights of a task, which must stay as they are. None if the round has gone on."""
        size, hash = (assignment["parameters"].get(name) for name in ("modelBytes", "modelHash"))
        if hash is None:
            self._weights = None
            if size is None:
                return memoryview(assignment["body"])
            return await _pieces.fetch(self._agent, self.coordinator, size)
        if self._weights is None or self._weights.hash != hash:
            if self._arriving is None or (self._arriving.hash, len(self._arriving.file)) != (hash, size):
                self._arriving = _Arriving(hash, self.memory.take(_pieces.possible_size(size)))
            if not await self._download(self._arriving):
                return None
        assert self._weights is not None
        return self._weights.file

    @property
    def name(self) -> object:
        """Stays the same only while the weights of the last task are the very same bytes."""
        return None if self._weights is None else self._weights.name

    def prepare(self, data: Buffer, *, is_update: bool) -> Outgoing:
        """An update leaves out what the coordinator has already."""
        file = memoryview(data)
        if self._weights is None or len(file) <= _INLINE_BYTES_MAX:
            return Outgoing(file)
        copies = copies_of(file, self._weights.file) if is_update else []
        return Outgoing(file, hashlib.sha256(file).hexdigest(), copies)

    async def send_ahead(self, task_id: str, outgoing: Outgoing) -> bytes | None:
        """Sends what the message of a result does not carry, and returns the rest. None if it is too late."""
        file, copies = outgoing.file, outgoing.copies
        if outgoing.hash is None:
            return await _pieces.send_ahead(self._agent, self.coordinator, file)
        head = {"taskId": task_id, "hash": outgoing.hash, "bytes": len(file), "copies": copies}
        async with self._open("neural-update", head) as (stream, answer):
            if _is_too_late(answer):
                return None
            at = max(0, int(answer["from"]))
            for copy in remaining(copies, at, len(file)):
                while at < copy.at:
                    at += await stream.write(file[at : min(copy.at, at + _PIECE_BYTES)])
                    self._report("sent", at, len(file))
                at += copy.length
            stream.finish()
            return None if _is_too_late(await _line(stream)) else b""

    async def _download(self, arriving: _Arriving) -> bool:
        base, size = self._weights, len(arriving.file)
        head = {"hash": arriving.hash, "from": arriving.length, "base": base and base.hash}
        async with self._open("coordination", head) as (stream, answer):
            stream.finish()
            if _is_too_late(answer):
                return False
            sources = {"file": arriving.file, "base": base.file if base else memoryview(b"")}
            copies = read_copies(answer["copies"], size, len(sources["base"]))
            rest = memoryview(b"")
            arriving.is_joined |= arriving.length > 0 or bool(copies)
            for at, length, origin, source in remaining(copies, arriving.length, size):
                while arriving.length < at:
                    rest = rest or memoryview(await anext(stream))
                    wanted = at - arriving.length
                    arriving.append(rest[:wanted])
                    rest = rest[wanted:]
                    self._report("received", arriving.length, size)
                arriving.append(sources[source][origin : origin + length])
            self._arriving = self._weights = None
            if not await off_loop(size * arriving.is_joined, arriving.is_right):
                raise ValueError("the weights do not have the hash that names them")
            self._weights = arriving
            return True

    @contextlib.asynccontextmanager
    async def _open(self, type: str, head: dict[str, Any]) -> AsyncIterator[tuple[Stream, dict[str, Any]]]:
        """However a stream ends early, another one can go on."""
        self._reported = time.monotonic()
        try:
            async with await self._agent.stream(self.coordinator, type) as stream:
                await stream.write(json.dumps(head, separators=(",", ":")) + "\n")
                yield stream, await _line(stream)
        except (MyelinError, KeyError, StopAsyncIteration, TypeError, ValueError) as error:
            if isinstance(error, MyelinError) and not error.code.startswith("SESSION_STREAM"):
                raise
            message = f"a stream of weights has ended early: {error}"
            raise MyelinError("LEARNING_SWARM_FAILED", message, "recoverable") from error

    def _report(self, verb: str, done: int, size: int) -> None:
        self.advanced = time.monotonic()
        if self.advanced - self._reported >= _REPORT_SECONDS:
            self._reported = self.advanced
            log.info("%s %.1f of %.1f MB of weights", verb, done / 1e6, size / 1e6)


async def off_loop(size: int, work: Any) -> Any:
    """Work on many bytes runs in a thread, so that the worker stays in touch."""
    return await asyncio.to_thread(work) if size > _LINE_BYTES_MAX else work()


async def _line(stream: Stream) -> dict[str, Any]:
    return dict(json.loads(await stream.readline(_LINE_BYTES_MAX)))


def _is_too_late(answer: dict[str, Any]) -> bool:
    if answer.get("refused") == "rejected":
        reason = f"the update was refused: {_pieces.printable(str(answer.get('reason')))}"
        raise MyelinError("LEARNING_WEIGHTS_INVALID", reason, "usage")
    return "refused" in answer
