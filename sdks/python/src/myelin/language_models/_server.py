"""Answers the calls to some layers of a language model.

A caller sends the command for each step to every stage itself, so each agent checks the caller's rights for
each step. The input of the step comes from the stage before, or from the caller. A step is never repeated:
after any failure, the caller opens new sessions."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import time
import weakref
from collections import Counter, deque
from collections.abc import AsyncGenerator, Collection
from typing import Any

from .._callbacks import in_thread
from .._stage_passes import Fault
from .._stage_server import BACKWARD
from .._threads import Threads
from ..agent import Agent
from ..errors import Refused
from ..messages import Message
from . import _wire as wire
from ._handover import Handover, neighbour_of
from ._layers import Layers, State
from ._overrides import Overrides
from ._sessions import Session, Sessions

log = logging.getLogger("myelin")

_RATE_SECONDS = 10
_REASON_CHARACTERS_MAX = 500


class LayerServer:
    def __init__(
        self,
        layers: Layers,
        facts: dict[str, Any],
        owners: Collection[str] | None,
        bytes_max: int,
        tokens_by_caller: Counter[str],
    ) -> None:
        self.served = layers.served
        self.sessions = Sessions(bytes_max)
        self._layers = layers
        self._facts = facts
        self._owners = owners
        self._handover = Handover()
        self._tokens = tokens_by_caller
        self._recent: deque[tuple[float, float, int]] = deque()
        """When each of the last passes has ended, its seconds, and its tokens."""
        self._threads = Threads(1)
        weakref.finalize(self, self._threads.close)

    def describe(self) -> dict[str, Any]:
        since = time.monotonic() - _RATE_SECONDS
        recent = [one for one in self._recent if one[0] > since]
        return self._facts | {
            "sessions": len(self.sessions),
            "memoryBytes": self.sessions.bytes,
            "memoryBytesMax": self.sessions.bytes_max,
            "keptBytes": self.sessions.kept.bytes,
            "load": round(sum(min(seconds, end - since) for end, seconds, _ in recent) / _RATE_SECONDS, 3),
            "tokensPerSecond": sum(tokens for _, _, tokens in recent) / _RATE_SECONDS,
            "tokens": self._tokens.total(),
        }

    def handle(self, agent: Agent, message: Message) -> Any:
        if message.is_streamed:
            self._require_owner(agent, message)
            return self._session(agent, message)
        if message.buffer == wire.DESCRIBE:
            # The dashboard of the stage's own agent shows it, whoever its owners are.
            if message.sender != agent.id:
                self._require_owner(agent, message)
            return json.dumps(self.describe()).encode()
        return self._answer(agent, message)

    def _require_owner(self, agent: Agent, message: Message) -> None:
        if self._owners is not None and message.sender not in self._owners:
            raise Refused("this stage computes only for its owners")

    async def _session(self, agent: Agent, message: Message) -> AsyncGenerator[bytes, None]:
        """The session lasts as long as this answer, which the agent cancels when the caller ends."""
        try:
            session = self._opened(message)
        except Exception as error:
            yield self._fault(error)
            return
        try:
            await self._handover.probe(agent, session.next)
            beat = wire.encode({"hasOverrides": True} if session.state.overrides.tensors else {})
            while not session.ended.is_set():
                yield beat
                beat = b""
                with contextlib.suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(session.ended.wait(), wire.HEARTBEAT_SECONDS)
        finally:
            self.sessions.end(session)

    def _opened(self, message: Message) -> Session:
        about, _ = wire.decode(message.buffer)
        # The stage may have been started again with other weights since the caller has asked.
        if (about["weights"], about["dtype"]) != (self._facts["weights"], self._facts["dtype"]):
            raise Fault("it serves other weights than before", "lost")
        first, last = about["layers"]
        if not (first <= last and first in self._layers.served and last in self._layers.served):
            raise Fault(f"it does not serve the layers {first} to {last}")
        neighbours = neighbour_of(about["previous"]), neighbour_of(about["next"])
        session = Session(str(about["s"])[:32], message.sender, State(range(first, last + 1)), *neighbours)
        if "overrides" in about:
            kept = self.sessions.kept.get(session.caller, str(about["overrides"]))
            session.state.overrides, session.keeps_overrides = kept or Overrides(), kept is None
        self.sessions.add(session)
        return session

    async def _answer(self, agent: Agent, message: Message) -> bytes:
        try:
            about, given = wire.decode(message.buffer)
            if not about:
                return b""
            session, is_backward = self.sessions.get(about["s"]), message.type.startswith(BACKWARD)
            if "input" in about:
                self._take_input(session, message.sender, about["input"], given, is_backward)
                return b""
            if message.sender != session.caller:
                raise Fault("this session belongs to another caller")
            if "ahead" in about:
                self.sessions.reserve(session, {"ahead": wire.size_of(given)})
                session.ahead = given
                return b""
            try:
                results = await self._step(session, about, given, is_backward)
            except BaseException:
                # Its cache may hold a part of the step.
                session.step = -2
                raise
            neighbour = session.previous if is_backward else session.next
            if await self._handover.deliver(agent, neighbour, about["n"], results, is_backward):
                results = {name: one for name, one in results.items() if name not in wire.handed_on(results)}
            return wire.encode({}, results)
        except Exception as error:
            return self._fault(error)

    def _take_input(
        self, session: Session, sender: str, step: int, given: wire.Tensors, is_backward: bool
    ) -> None:
        neighbour = session.next if is_backward else session.previous
        if sender not in (session.caller, neighbour and neighbour.agent):
            raise Fault("this session takes no input from you")
        # An input arrives twice if its confirmation was lost.
        is_due = step == session.step + 1 or (step == session.step and step in session.inputs)
        if is_due and not session.input(step).done():
            self.sessions.reserve(session, {"input": wire.size_of(wire.handed_on(given))})
            session.input(step).set_result(wire.handed_on(given))

    async def _step(
        self, session: Session, about: dict[str, Any], given: wire.Tensors, is_backward: bool
    ) -> wire.Tensors:
        if session.is_busy or about["n"] != session.step + 1:
            raise Fault("this step is not the next one of its session", "lost")
        session.step, session.is_busy = about["n"], True
        given, session.ahead = given | session.ahead, {}
        try:
            if wire.HIDDEN not in given:
                self.sessions.reserve(session, {"ahead": 0, "command": wire.size_of(given)})
                given |= await session.input(session.step)
            if session.ended.is_set():
                raise Fault("it no longer has this session", "lost")
            tokens = self._admit(session, about, given, is_backward)
            compute = self._layers.backward if is_backward else self._layers.forward

            def timed() -> tuple[wire.Tensors, float]:
                began = time.monotonic()
                return compute(session.state, about, given), time.monotonic() - began

            outcome: tuple[wire.Tensors, float] = await in_thread(timed, self._threads)
            results, seconds = outcome
            if session.keeps_overrides and session.step == 1:
                await self._keep(session.caller, session.state.overrides)
        finally:
            session.inputs.pop(session.step, None)
            session.is_busy, session.used = False, time.monotonic()
        self._count(session.caller, seconds, 0 if is_backward else tokens)
        return results

    async def _keep(self, caller: str, overrides: Overrides) -> None:
        self.sessions.kept.keep(caller, await asyncio.to_thread(overrides.digest), overrides)
        self.sessions.kept.shrink_to(self.sessions.bytes_max - self.sessions.bytes)

    def _admit(self, session: Session, about: dict[str, Any], given: wire.Tensors, is_backward: bool) -> int:
        """Reserves the memory of a step before it runs, and returns the number of its tokens."""
        state, layers = session.state, self._layers
        rows, count, _ = given[wire.HIDDEN].shape
        length = max(0, about.get("past", 0)) + count
        if "rows" in given and given["rows"].shape != (rows,):
            raise Fault("the rows of the cache do not fit the batch")
        if "overrides" in about:
            names = [name for name in given if name[0].isdigit()]
            state.overrides = Overrides({name: given.pop(name) for name in names}, **about["overrides"])
        sizes = {"ahead": 0, "input": 0, "command": wire.size_of(given) if about.get("isKept") else 0}
        sizes["overrides"] = wire.size_of(state.overrides.tensors)
        if "past" in about:
            sizes["cache"] = layers.cache_bytes(state.layers, rows * length)
        running = layers.pass_bytes(state, about, rows * count, length, is_backward)
        self.sessions.reserve(session, sizes, running + wire.size_of(given))
        return int(rows * count)

    def _count(self, caller: str, seconds: float, tokens: int) -> None:
        now = time.monotonic()
        self._tokens[caller] += tokens
        self._recent.append((now, seconds, tokens))
        while self._recent[0][0] < now - _RATE_SECONDS:
            self._recent.popleft()

    def _fault(self, error: Exception) -> bytes:
        if isinstance(error, Fault):
            return wire.encode({"fault": error.kind, "text": str(error)})
        log.error("the layers of %s have failed", self._facts["model"], exc_info=error)
        return wire.encode(
            {"fault": "failed", "text": f"{type(error).__name__}: {error}"[:_REASON_CHARACTERS_MAX]}
        )
