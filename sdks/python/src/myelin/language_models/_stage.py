"""A stage: loads some layers, and serves them at an agent."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import torch

from .._frames import Buffer
from ..agent import Agent
from ..handling import Handling
from ..messages import Message
from . import _wire as wire
from ._checkpoint import Checkpoint
from ._layers import Layers
from ._precision import precision_name
from ._server import LayerServer


@dataclass(frozen=True)
class StageTerms:
    checkpoint: Checkpoint
    dtype: str
    bits: int | None
    device: torch.device
    owners: frozenset[str] | None
    memory_bytes_max: int
    tokens_by_caller: Counter[str] = field(default_factory=Counter)

    @property
    def precision(self) -> str:
        return precision_name(self.dtype, self.bits)

    def load(self, served: range) -> LayerServer:
        """It blocks, and downloads the files with these layers."""
        checkpoint = self.checkpoint
        loaded = Layers(checkpoint, served, self.dtype, self.bits, self.device)
        facts = {"version": wire.VERSION, "model": checkpoint.name, "origin": checkpoint.origin}
        facts |= {"first": served[0], "last": served[-1], "layerCount": checkpoint.layer_count}
        facts |= {"dtype": self.precision, "device": str(loaded.device), "weightBytes": loaded.bytes}
        facts |= {"weights": loaded.digest, "digests": loaded.digests}
        facts |= {"files": checkpoint.file_hashes(served)} if checkpoint.origin else {}
        return LayerServer(loaded, facts, self.owners, self.memory_bytes_max, self.tokens_by_caller)


class _Unthrottled(Handling):
    """Returns the credit for a request at once. A command waits for its input, which needs credit to arrive,
    and the sessions bound what waits."""

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: Buffer, size: int
    ) -> None:
        super().arrived(op, number, peer, type, options, payload, 0)
        self.done(size)


class LayerStage:
    """Some layers of a model that an agent serves."""

    def __init__(self, agent: Agent, terms: StageTerms) -> None:
        self._agent = agent
        self._terms = terms
        self._server: LayerServer | None = None
        self._last: dict[str, Any] = {}
        """What it has served before it closed, or began to move."""
        self._handlings: dict[str, Handling] = {}
        self._problem: str | None = None
        self._placing: asyncio.Task[None] | None = None

    def describe(self) -> dict[str, Any]:
        """What it serves, and its ``sessions``, ``memoryBytes``, ``load``, ``tokensPerSecond`` and
        ``tokensByCaller``. If it is placed, ``problem`` says why the model is not whole."""
        facts = self._last if self._server is None else self._server.describe()
        return facts | {"tokensByCaller": dict(self._terms.tokens_by_caller), "problem": self._problem}

    async def aclose(self) -> None:
        """Stops serving, and frees the caches. Their callers go on at other stages."""
        if self._placing is not None:
            self._placing.cancel()
            await asyncio.wait([self._placing])
        await self._unload()
        while self._handlings:
            await self._agent.remove(self._handlings.popitem()[1])

    async def __aenter__(self) -> LayerStage:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def _handle(self, type: str, handler: Callable[[Message], Any]) -> None:
        self._handlings[type] = await self._agent._life.lasting(
            partial(_Unthrottled.open, type, handler, False)
        )

    async def _serve(self, server: LayerServer) -> None:
        self._server = server
        for type in self._types_of(server):
            await self._handle(type, partial(server.handle, self._agent))

    async def _unload(self) -> None:
        if (server := self._server) is None:
            return
        for type in reversed(self._types_of(server)):
            if type in self._handlings:
                await self._agent.remove(self._handlings.pop(type))
        server.sessions.end_all()
        self._server, self._last = None, server.describe()

    def _types_of(self, server: LayerServer) -> list[str]:
        """Callers find a stage by the last one."""
        name = f"layers-{self._terms.checkpoint.config_digest}-{server.served[0]}-{server.served[-1]}"
        return [wire.type_of(name, is_backward) for is_backward in (True, False)]
