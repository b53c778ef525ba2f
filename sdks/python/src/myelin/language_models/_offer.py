"""Offers a machine for a model, and moves its stage as other machines come and go (spec/sdk-protocol.md,
"Placing layers")."""

from __future__ import annotations

import asyncio
import gc
import hashlib
import json
import logging
import time
from dataclasses import replace
from typing import Any

from .._layer_placement import Offer, copies_of, plan
from .._stage_server import FORWARD
from ..errors import MyelinError
from ..messages import Message
from . import _wire as wire
from ._route import SERVING_ROLES, text_of
from ._stage import LayerStage

log = logging.getLogger("myelin")

_ROUND_SECONDS = 3.0
# In the rounds between two searches among all peers, only the agents that serve this model are asked.
_SEARCH_SECONDS, _SEARCH_WITH_GAPS_SECONDS = 60.0, 10.0
_ANSWER_SECONDS = 5.0
_RETRY_SECONDS = 60.0
_AGENTS_MAX = 256


class Placer:
    def __init__(self, stage: LayerStage, capacity: int) -> None:
        self._stage, self._agent, self._terms = stage, stage._agent, stage._terms
        checkpoint = self._terms.checkpoint
        self._count = checkpoint.layer_count
        self._model = _short_name(checkpoint.name), self._terms.precision
        group = hashlib.sha256(json.dumps(self._model).encode()).hexdigest()[:8]
        self._type = wire.type_of(f"layers-{checkpoint.config_digest}-offer-{group}")
        self._offer = Offer(capacity)
        self._files: list[str | None] = []
        """The hashes of the model's files on Hugging Face."""
        self._known: set[str] = set()

    async def start(self) -> None:
        """Returns when the first layers are served."""
        if (checkpoint := self._terms.checkpoint).origin is not None:
            self._files = await asyncio.to_thread(checkpoint.file_hashes, range(self._count))
        await self._stage._handle(self._type, self._answer)
        await self._move(await self._planned(among_all=True))
        self._stage._placing = asyncio.create_task(self._keep_placed())

    def _answer(self, message: Message) -> bytes:
        if len(self._known) < _AGENTS_MAX:
            self._known.add(message.sender)
        # Its layers are no copy for a stage with callers that may not use them.
        owners, callers = self._terms.owners, json.loads(message.payload).get("callers")
        offer = self._offer if owners is None or (callers is not None and owners >= {*callers}) else Offer(0)
        report = {"capacity": offer.capacity, "first": offer.layers and offer.layers[0]}
        return json.dumps(report | {"isServing": offer.is_serving, "files": self._files}).encode()

    async def _keep_placed(self) -> None:
        searched, proposed = time.monotonic(), self._offer.layers
        while True:
            await asyncio.sleep(_ROUND_SECONDS)
            pause = _SEARCH_WITH_GAPS_SECONDS if self._stage._problem else _SEARCH_SECONDS
            if among_all := proposed != self._offer.layers or time.monotonic() > searched + pause:
                searched = time.monotonic()
            try:
                before, proposed = proposed, await self._planned(among_all)
            except MyelinError:
                continue
            # One late answer must not cost a download and the callers' caches.
            if proposed == before != self._offer.layers:
                await self._move_or_pause(proposed)

    async def _move_or_pause(self, layers: range) -> None:
        capacity = self._offer.capacity
        try:
            await self._move(layers)
        except Exception as error:
            self._stage._problem = f"cannot serve {text_of(layers)} of {self._terms.checkpoint.name}: {error}"
            log.error("%s", self._stage._problem)
            # Meanwhile the others plan without this machine.
            self._offer = Offer(0)
            await asyncio.sleep(_RETRY_SECONDS)
            self._offer = Offer(capacity)

    async def _move(self, layers: range) -> None:
        self._offer = Offer(self._offer.capacity, layers)
        # There is no room for the old layers beside the new ones.
        await self._stage._unload()
        gc.collect()
        await self._stage._serve(await asyncio.to_thread(self._terms.load, layers))
        self._offer = replace(self._offer, is_serving=True)

    async def _planned(self, among_all: bool) -> range:
        offers, fixed, others = await self._survey(among_all)
        placed = await asyncio.to_thread(plan, offers | {self._agent.id: self._offer}, fixed, self._count)
        copies = copies_of([*fixed, *placed.values()], self._count)
        missing = [at for at, number in enumerate(copies) if number == 0]
        self._note(missing, others)
        return placed[self._agent.id]

    def _note(self, missing: list[int], has_others: bool) -> None:
        name, stage = self._terms.checkpoint.name, self._stage
        hint = "offer another machine, or see docs/reference/served-models.md#placement"
        if has_others:
            hint = f"stages that do not compute {name} in {self._terms.precision} are left out"
        problem = f"no machine has room for {text_of(missing)} of {name} yet; {hint}" if missing else None
        if problem != stage._problem:
            log.warning("%s", problem or f"all layers of {name} have a machine now")
        stage._problem = problem

    async def _survey(self, among_all: bool) -> tuple[dict[str, Offer], list[range], bool]:
        """The offers of others, the layers of stages that do not move, and whether stages of this
        configuration are left out. An agent counts only if it may see text, since it could otherwise draw the
        others away from some layers."""
        own, prefix = self._agent.id, f"{FORWARD}layers-{self._terms.checkpoint.config_digest}-"
        asked, self._known = self._known, set()
        found = await self._agent.call("services", agents=None if among_all else [own, *asked])
        trusted = [
            one for one in found["agents"] if one["agent"] == own or SERVING_ROLES & {*one.get("roles", ())}
        ]
        offers: dict[str, Offer] = {}
        fixed: list[range] = []
        others: list[range] = []

        async def ask(agent: str, types: list[str]) -> None:
            self._known |= {agent} - {own}
            offer = self._offer if agent == own else await self._offer_of(agent, types)
            if offer is not None:
                offers[agent] = offer
            for type in types:
                if parts := wire.NAME.fullmatch(type.removeprefix(FORWARD)):
                    layers = range(int(parts[2]), int(parts[3]) + 1)
                    if layers != (offer and offer.layers):
                        (fixed if await self._is_copy(agent, type, layers) else others).append(layers)

        served = [
            (one["agent"], [type for type in one["types"] if type.startswith(prefix)]) for one in trusted
        ]
        await asyncio.gather(*[ask(*one) for one in [one for one in served if one[1]][:_AGENTS_MAX]])
        return offers, fixed, bool(others)

    async def _offer_of(self, agent: str, types: list[str]) -> Offer | None:
        owners = self._terms.owners
        question = json.dumps({"callers": None if owners is None else [*owners - {self._agent.id}]}).encode()
        match await self._report(agent, self._type, question) if self._type in types else None:
            case {"capacity": int(size), "first": None} if 0 <= size <= self._count:
                return Offer(size)
            case {"capacity": int(size), "first": int(first), "isServing": bool(is_serving)} if (
                0 <= first < first + size <= self._count
            ):
                return Offer(size, range(first, first + size), is_serving)
        return None

    async def _is_copy(self, agent: str, type: str, layers: range) -> bool:
        match await self._report(agent, type, wire.DESCRIBE):
            case {"model": str(name), "dtype": str(precision)}:
                return (_short_name(name), precision) == self._model and layers.stop <= self._count
        return False

    async def _report(self, agent: str, type: str, question: bytes) -> Any:
        """None if there is no answer, or if its weights are known to be others, which callers do not mix."""
        try:
            answer = await self._agent.request(agent, type, question, timeout=_ANSWER_SECONDS)
            report = dict(json.loads(answer.payload))
            unknown = {*report.get("files", ())} - {None, *self._files}
        except MyelinError, TypeError, ValueError:
            return None
        return None if unknown and self._files and all(self._files) else report


def _short_name(model: str) -> str:
    """A fine-tuned model has the configuration of its base, and a folder has no owner."""
    return model.rpartition("/")[2]
