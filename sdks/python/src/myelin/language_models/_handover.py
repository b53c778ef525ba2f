"""Sends the result of a step straight to the next stage, if that can be reached."""

from __future__ import annotations

import asyncio
import time
from typing import Any

from .._stage_passes import Fault
from ..agent import Agent
from ..errors import MyelinError
from . import _wire as wire
from ._sessions import Neighbour

# A session does not wait longer for a first connection, and begins through its caller.
_PROBE_WAIT_SECONDS = 1.0
_ANSWER_SECONDS = 5.0
_SLOWEST_BYTES_PER_SECOND = 100_000
_RETRY_SECONDS = 30.0
_KNOWN_MAX = 1024


class Handover:
    def __init__(self) -> None:
        self._probes: dict[tuple[str, str], tuple[asyncio.Future[bool], float]] = {}
        """By agent and message type: whether it takes inputs from this stage, and when that was asked."""

    async def probe(self, agent: Agent, to: Neighbour | None, is_backward: bool = False) -> bool:
        """Whether the neighbour is known to be reachable. Only a new question is waited for."""
        if to is None:
            return False
        key, now = (to.agent, wire.type_of(to.name, is_backward)), time.monotonic()
        probe, asked = self._probes.get(key, (None, 0.0))
        if probe is None or (probe.done() and not probe.result() and now > asked + _RETRY_SECONDS):
            if len(self._probes) >= _KNOWN_MAX:
                del self._probes[next(iter(self._probes))]
            is_new = probe is None
            probe = asyncio.ensure_future(_is_reached(agent, *key))
            self._probes[key] = probe, now
            if is_new:
                await asyncio.wait([probe], timeout=_PROBE_WAIT_SECONDS)
        return probe.done() and probe.result()

    async def deliver(
        self, agent: Agent, to: Neighbour | None, step: int, results: wire.Tensors, is_backward: bool
    ) -> bool:
        """False if the caller has to carry the result."""
        if to is None or not await self.probe(agent, to, is_backward):
            return False
        key = to.agent, wire.type_of(to.name, is_backward)
        payload = wire.encode({"s": to.session, "input": step}, wire.handed_on(results))
        if (answer := await _answer(agent, *key, payload)) is not None:
            # The caller learns of a fault when it carries the result itself.
            return not answer
        failed: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        failed.set_result(False)
        self._probes[key] = failed, time.monotonic()
        return False


async def _is_reached(agent: Agent, to: str, type: str) -> bool:
    return await _answer(agent, to, type, b"") is not None


async def _answer(agent: Agent, to: str, type: str, payload: bytes) -> bytes | None:
    """It is empty unless the stage reports a fault."""
    try:
        seconds = _ANSWER_SECONDS + len(payload) / _SLOWEST_BYTES_PER_SECOND
        return (await agent.request(to, type, payload, timeout=seconds)).payload
    except MyelinError:
        return None


def neighbour_of(value: Any) -> Neighbour | None:
    """A caller may name only an agent and a stage there, never an address or another message type."""
    if value is None:
        return None
    agent, name, session = value
    if not (wire.AGENT_ID.fullmatch(agent) and wire.NAME.fullmatch(name) and len(session) <= 32):
        raise Fault("its neighbour is no stage")
    return Neighbour(agent, name, str(session))
