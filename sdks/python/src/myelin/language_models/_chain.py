"""One session at each stage of a route. All of this runs in the agent's event loop."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Coroutine, Sequence
from typing import Any

from .._stage_client import ABSENT, REFUSALS, StageLost
from ..agent import Agent
from ..errors import AgentGone, MyelinError
from . import _wire as wire
from ._route import Hop
from ._sessions import session_id

# A step may take any time, as long as the sessions have their heartbeats.
_STEP_SECONDS = 24 * 60 * 60


class HopFailed(Exception):
    """Another stage may succeed where this one has failed."""

    def __init__(self, hop: Hop, error: MyelinError) -> None:
        self.hop = hop
        self.error = error


class Chain:
    """The first failure closes it."""

    def __init__(
        self, agent: Agent, route: Sequence[Hop], digests: Sequence[str | None], silence_seconds: float
    ) -> None:
        """:param digests: of the overrides for each stage, if it may have kept them."""
        self.route = route
        self.has_overrides = [False for _ in route]
        self._digests = digests
        self.ids = [session_id() for _ in route]
        self.steps = 0
        self._agent = agent
        self._silence_seconds = silence_seconds
        self._loop = asyncio.get_running_loop()
        self._tasks: set[asyncio.Task[Any]] = set()
        self._failure: asyncio.Future[BaseException] = self._loop.create_future()

    @property
    def is_closed(self) -> bool:
        return self._failure.done() or self._loop.is_closed()

    def raise_if_lost(self) -> None:
        """For a stage that has failed between two steps."""
        if self._failure.done() and isinstance(failure := self._failure.result(), HopFailed):
            raise failure

    async def open(self) -> Chain:
        opened = [self._loop.create_future() for _ in self.route]
        for at, one in enumerate(opened):
            self._start(self._hold(at, one))
        await self._all(opened)
        return self

    def close(self) -> None:
        """Frees the sessions. Any thread and the garbage collector may call it."""
        with contextlib.suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._fail, StageLost("the session has been closed"))

    async def step(self, commands: Sequence[list[bytes]], is_backward: bool, wants_all: bool) -> wire.Tensors:
        """Sends each stage its requests. Returns the tensors of the last answer, or of all answers."""
        order = range(len(self.route))[:: -1 if is_backward else 1]
        calls = [self._start(self._command(at, commands[at], self.steps, is_backward)) for at in order]
        awaited = calls if wants_all else calls[-1:]
        await self._all(awaited)
        return {name: one for call in awaited for name, one in call.result().items()}

    async def _command(self, at: int, requests: list[bytes], step: int, is_backward: bool) -> wire.Tensors:
        for request in requests:
            found = await self._request(at, request, is_backward)
        following = at - 1 if is_backward else at + 1
        if following not in range(len(self.route)):
            if wire.HIDDEN not in found:
                raise self._failed(at, MyelinError("STAGE_FAILED", "its answer has no result", "protocol"))
        elif wire.HIDDEN in found:
            carried = {name: found.pop(name) for name in wire.handed_on(found)}
            payload = wire.encode({"s": self.ids[following], "input": step}, carried)
            await self._request(following, payload, is_backward)
        return found

    async def _request(self, at: int, payload: bytes, is_backward: bool) -> wire.Tensors:
        hop = self.route[at]
        try:
            type = wire.type_of(hop._stage, is_backward)
            answer = await self._agent.request(hop.agent, type, payload, timeout=_STEP_SECONDS)
            return _checked(answer.buffer)[1]
        except MyelinError as error:
            raise self._failed(at, error) from error

    async def _hold(self, at: int, opened: asyncio.Future[None]) -> None:
        hop = self.route[at]
        about = {
            "s": self.ids[at],
            "layers": [hop.layers[0], hop.layers[-1]],
            "previous": self._neighbour(at - 1),
            "next": self._neighbour(at + 1),
            **{key: hop._facts[key] for key in ("weights", "dtype")},
            **({"overrides": self._digests[at]} if self._digests[at] else {}),
        }
        beats = self._agent.request_stream(hop.agent, wire.type_of(hop._stage), wire.encode(about))
        try:
            async with contextlib.aclosing(beats):
                while beat := await asyncio.wait_for(anext(beats, None), self._silence_seconds):
                    said, _ = _checked(beat.buffer)
                    if not opened.done():
                        self.has_overrides[at] = said.get("hasOverrides") is True
                        opened.set_result(None)
            raise StageLost("it has ended the session")
        except asyncio.TimeoutError:
            raise self._failed(at, StageLost(f"it has been silent for {self._silence_seconds:g} s")) from None
        except MyelinError as error:
            raise self._failed(at, error) from error

    def _neighbour(self, at: int) -> list[str] | None:
        if at not in range(len(self.route)):
            return None
        return [self.route[at].agent, self.route[at]._stage, self.ids[at]]

    def _failed(self, at: int, error: MyelinError) -> Exception:
        hop = self.route[at]
        if isinstance(error, AgentGone):
            return error
        text = f"{hop}: {error.message}"
        if error.code in ("STAGE_FULL", "STAGE_FAILED", *REFUSALS):
            return HopFailed(hop, MyelinError(error.code, text, error.kind))
        if error.kind == "usage" and error.code not in ABSENT:
            return MyelinError(error.code, text, error.kind)
        return HopFailed(hop, StageLost(text))

    def _start(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        task = self._loop.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._ended)
        return task

    def _ended(self, task: asyncio.Task[Any]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            self._fail(error)

    def _fail(self, error: BaseException) -> None:
        if not self._failure.done():
            self._failure.set_result(error)
        for task in self._tasks:
            task.cancel()

    async def _all(self, awaited: Sequence[asyncio.Future[Any]]) -> None:
        try:
            for one in awaited:
                await asyncio.wait([one, self._failure], return_when=asyncio.FIRST_COMPLETED)
                if not one.done() or one.cancelled() or one.exception() is not None:
                    raise await self._failure
        except BaseException as error:
            self._fail(error)
            raise


def _checked(payload: Any) -> tuple[dict[str, Any], wire.Tensors]:
    try:
        about, found = wire.decode(payload)
    except ValueError as error:
        raise MyelinError("STAGE_FAILED", str(error), "protocol") from None
    fault, text = about.get("fault"), str(about.get("text"))
    if fault == "lost":
        raise StageLost(text)
    if fault == "full":
        raise MyelinError("STAGE_FULL", text, "recoverable")
    if fault is not None:
        raise MyelinError("STAGE_FAILED", text, "usage")
    return about, found
