"""Proposals, and the votes on them."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from ._calls import Flow
from .errors import MyelinError
from .method_types import ClusterProposal
from .methods import Methods

log = logging.getLogger("myelin")

Level = Literal["raft", "pbft", "dag", "gossip"]
Judge = Callable[[bytes, str], bool | Awaitable[bool]]
"""Gets the proposed value and the id of its proposer. Only True is a vote for it."""


@dataclass(frozen=True)
class Decision:
    topic: str
    value: bytes
    by: str
    outcome: Literal["open", "accepted", "rejected"]
    voters: tuple[str, ...]
    votes: Mapping[str, bool]
    level: Level | None = None
    """How it was made; only the proposer is told."""

    @property
    def is_accepted(self) -> bool:
        return self.outcome == "accepted"


def decision_from(told: Mapping[str, Any]) -> Decision:
    parts = told["topic"], told["value"], told["by"], told["outcome"]
    return Decision(*parts, tuple(told["voters"]), told["votes"], told.get("level"))


class Judging:
    """Calls a judge for each proposal on a topic, until it is closed. One that raises does not vote."""

    def __init__(self, proposals: Flow[ClusterProposal], judge: Judge) -> None:
        self._proposals = proposals
        self._judge = judge
        self._tasks: set[asyncio.Task[None]] = set()
        self._start(self._serve())

    async def aclose(self) -> None:
        self._proposals.close()

    async def __aenter__(self) -> Judging:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    def _start(self, work: Awaitable[None]) -> None:
        task = asyncio.ensure_future(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _serve(self) -> None:
        with contextlib.suppress(MyelinError):
            async for proposal in self._proposals:
                self._start(self._vote(proposal))

    async def _vote(self, proposal: ClusterProposal) -> None:
        is_for = None
        try:
            result = self._judge(proposal["value"], proposal["by"])
            result = await result if inspect.isawaitable(result) else result
            if not isinstance(result, bool):
                raise TypeError(f"a judge returns True or False, not {type(result).__name__}")
            is_for = result
        except Exception:
            log.exception("a judge failed, so this agent does not vote")
        with contextlib.suppress(MyelinError):
            await Methods(lambda: self._proposals.link).cluster_verdict(
                proposal=proposal["proposal"], is_for=is_for
            )
