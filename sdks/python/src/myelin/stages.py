"""A PyTorch model split over agents. An agent serves a module as a stage, and others call it like a local
module, with autograd. This module needs PyTorch and NumPy.

::

    serve(bob, "blocks", blocks)

    remote = RemoteModule(alice, "bob", "blocks")
    optimizer = torch.optim.SGD(remote.parameters(), 0.1)
    remote(x).sum().backward()
    optimizer.step()
"""

from __future__ import annotations

from collections.abc import Collection, Coroutine
from typing import Any, get_args, overload

import torch

from . import sync
from ._kept import Kept
from ._stage_client import StageLost
from ._stage_gradients import Gradients
from ._stage_module import RemoteModule, checked_name
from ._stage_passes import Passes
from ._stage_server import BACKWARD, FORWARD, StageServer
from ._stage_weights import Access, Weights
from ._twin import Twin
from .agent import Agent
from .handling import Handling

__all__ = ["RemoteModule", "StageLost", "serve"]

_BATCHES_MAX = 256
_KEPT_BYTES_MAX = 4 << 30
_CALLERS_MAX = 16


class Stage:
    """A module that an agent serves."""

    def __init__(self, agent: Agent, server: StageServer) -> None:
        self._agent = agent
        self._server = server
        self._handlings: list[Handling] = []

    @property
    def kept_batches(self) -> int:
        """The forward passes that wait for their backward pass."""
        return self._server.passes.batches.count

    @property
    def kept_bytes(self) -> int:
        """The memory of their activations."""
        return self._server.passes.batches.bytes

    async def aclose(self) -> None:
        """Stops serving, and frees the activations."""
        while self._handlings:
            await self._agent.remove(self._handlings.pop())
        await self._server.clear()

    async def __aenter__(self) -> Stage:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


@overload
def serve(
    agent: sync.Agent,
    name: str,
    module: torch.nn.Module,
    *,
    optimizer: torch.optim.Optimizer | None = None,
    owners: Collection[str] | None = None,
    weights: Access | None = ...,
    batches_max: int = ...,
    kept_bytes_max: int = ...,
    callers_max: int = ...,
    shared_gradients: bool = ...,
    stateful: bool | None = ...,
) -> Twin[Stage]: ...


@overload
def serve(
    agent: Agent,
    name: str,
    module: torch.nn.Module,
    *,
    optimizer: torch.optim.Optimizer | None = None,
    owners: Collection[str] | None = None,
    weights: Access | None = ...,
    batches_max: int = ...,
    kept_bytes_max: int = ...,
    callers_max: int = ...,
    shared_gradients: bool = ...,
    stateful: bool | None = ...,
) -> Coroutine[Any, Any, Stage]: ...


def serve(
    agent: Agent | sync.Agent,
    name: str,
    module: torch.nn.Module,
    *,
    optimizer: torch.optim.Optimizer | None = None,
    owners: Collection[str] | None = None,
    weights: Access | None = None,
    batches_max: int = _BATCHES_MAX,
    kept_bytes_max: int = _KEPT_BYTES_MAX,
    callers_max: int = _CALLERS_MAX,
    shared_gradients: bool = False,
    stateful: bool | None = None,
) -> Any:
    """Serves a module at a running agent, until you close the result. With ``myelin.Agent``, await it.

    :param optimizer: for the parameters of the module. ``RemoteModule.step`` makes its steps.
    :param owners: the ids of the agents that may call it. By default, all whose roles permit it may.
    :param weights: ``readable`` lets callers that may backpropagate fetch the weights and train a copy, and
        ``writable`` also lets them replace the stage's own. The default is ``private`` with an optimiser, and
        else ``readable``.
    :param batches_max: how many forward passes may wait for their backward pass.
    :param kept_bytes_max: the memory that their activations may have together.
    :param callers_max: how many callers may have gradients or weights at the stage at a time.
    :param shared_gradients: add up the gradients of all callers, so that a step of one uses them all.
    :param stateful: whether the module remembers its calls, so that a restart is an error for its callers.
        By default it counts as stateful, unless it has only classes of PyTorch and Transformers and no
        forward pass has changed an attribute or a buffer.
    """
    name = checked_name(name)
    if not isinstance(module, torch.nn.Module):
        raise TypeError(f"a stage serves a torch.nn.Module, not {type(module).__name__}")
    if isinstance(owners, str):
        raise TypeError("owners must be a list of agent ids, not one text")
    if weights is None:
        weights = "readable" if optimizer is None else "private"
    if weights not in get_args(Access):
        raise ValueError(f'weights must be "private", "readable" or "writable", not {weights!r}')
    bounds = {"batches_max": batches_max, "kept_bytes_max": kept_bytes_max, "callers_max": callers_max}
    for option, bound in bounds.items():
        if not isinstance(bound, int) or bound < 1:
            raise ValueError(f"{option} must be a whole number from 1, not {bound!r}")
    gradients = Gradients(module, optimizer, shared_gradients)
    passes = Passes(Weights(module, weights), gradients, Kept(batches_max, kept_bytes_max), stateful)
    server = StageServer(name, passes, None if owners is None else frozenset(owners), callers_max)
    if isinstance(agent, sync.Agent):
        return agent._bridge.call(_open, agent._inner, name, server)
    return _open(agent, name, server)


async def _open(agent: Agent, name: str, server: StageServer) -> Stage:
    stage = Stage(agent, server)
    try:
        for prefix in (BACKWARD, FORWARD):
            stage._handlings.append(await agent.handle(prefix + name, server.handle))
    except BaseException:
        await stage.aclose()
        raise
    return stage
