"""Finds the stages of a model, and chooses those that together have all its layers."""

from __future__ import annotations

import asyncio
import json
import random
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from .._stage_server import FORWARD
from ..agent import Agent
from ..errors import AgentGone, MyelinError
from . import _wire as wire

_ANSWER_SECONDS = 5.0
_SILENT_MAX = 10
SERVING_ROLES = {"member", "model-server"}


@dataclass(frozen=True)
class Hop:
    """A stage, and the layers that a model uses there."""

    agent: str
    """The id of its agent."""
    name: str
    """The name of that agent, or an empty text."""
    layers: range
    _stage: str = field(repr=False)
    _facts: dict[str, Any] = field(repr=False, compare=False)

    def __str__(self) -> str:
        return f"the stage with {text_of(self.layers)} at {self.name or self.agent}"


@dataclass
class Found:
    hops: list[Hop]
    left_out: list[str]
    """Why each further stage cannot be used."""


async def discover(agent: Agent, config_digest: str, model: str, only: Collection[str] | None) -> Found:
    """All stages that may see the text, and whose configuration is that of the model. Their weights are still
    to be compared."""
    services = await agent.mesh.services()
    trusted = {agent.id, *(one.agent for one in services.agents if SERVING_ROLES.intersection(one.roles))}
    offered = [
        Hop(service.agent, service.name, range(int(parts[2]), int(parts[3]) + 1), parts[0], {})
        for service in services.agents
        for type in service.types
        if type.startswith(FORWARD) and (parts := wire.NAME.fullmatch(type.removeprefix(FORWARD)))
    ]
    found = Found([], [_silent(one, code) for one, code in services.unanswered.items()][:_SILENT_MAX])

    async def ask(hop: Hop) -> None:
        if hop.agent not in trusted if only is None else hop.agent not in only and hop.name not in only:
            if hop._stage.startswith(f"layers-{config_digest}-"):
                found.left_out.append(
                    f"{hop} is not among your agents" if only is not None else _untrusted(hop)
                )
            return
        try:
            type = wire.type_of(hop._stage)
            answer = await agent.request(hop.agent, type, wire.DESCRIBE, timeout=_ANSWER_SECONDS)
            facts = json.loads(answer.payload)
            if facts["version"] != wire.VERSION:
                found.left_out.append(f"{hop} has another version of Myelin")
            elif not hop._stage.startswith(f"layers-{config_digest}-"):
                if facts["model"] == model:
                    found.left_out.append(f"{hop} has another configuration, or version of Transformers")
            elif len(facts["digests"]) == len(hop.layers) > 0:
                texts = {key: str(facts[key]) for key in ("dtype", "weights")}
                found.hops.append(replace(hop, _facts=facts | texts | {"load": float(facts["load"])}))
        except AgentGone:
            raise
        except MyelinError as error:
            found.left_out.append(f"{hop} does not answer ({error})")
        except ValueError, LookupError, TypeError:
            found.left_out.append(f"{hop} gives a malformed answer")

    await asyncio.gather(*map(ask, offered))
    return found


def _untrusted(hop: Hop) -> str:
    grant = f"myelin trust add {hop.agent} --add-role model-server"
    return f"{hop} has no right to see your text; name it in agents, or run: {grant}"


def _silent(agent: str, code: str) -> str:
    if code == "FABRIC_FORBIDDEN":
        return (
            f"{agent} does not list its stages, since your role there may not send and receive mesh-services"
        )
    return f"{agent} does not list its stages ({code})"


def choose(hops: Sequence[Hop], layer_count: int) -> list[Hop] | None:
    """The fewest stages, and among equal ones the least loaded. It may use a part of a stage's layers."""
    route: list[Hop] = []
    at = 0
    while at < layer_count:
        able = [hop for hop in hops if at in hop.layers]
        if not able:
            return None
        best = max(able, key=lambda hop: (hop.layers.stop, -round(hop._facts["load"], 1), random.random()))
        route.append(replace(best, layers=range(at, min(best.layers.stop, layer_count))))
        at = best.layers.stop
    return route


def missing(hops: Sequence[Hop], layer_count: int) -> list[int]:
    return [at for at in range(layer_count) if not any(at in hop.layers for hop in hops)]


def text_of(layers: Iterable[int]) -> str:
    """For example "the layers 0-3, 7"."""
    runs: list[list[int]] = []
    for at in layers:
        if runs and runs[-1][-1] == at - 1:
            runs[-1].append(at)
        else:
            runs.append([at])
    parts = [f"{run[0]}-{run[-1]}" if len(run) > 1 else str(run[0]) for run in runs]
    return f"the layer{'s' if sum(map(len, runs)) > 1 else ''} {', '.join(parts)}"
