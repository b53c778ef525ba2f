"""A PyTorch model split over agents. An agent serves a module as a stage, and others call it like a local
module, with autograd. This module needs PyTorch and NumPy.

::

    serve(bob, "blocks", blocks, optimizer=torch.optim.SGD(blocks.parameters(), 0.1))

    remote = RemoteModule(alice, "bob", "blocks")
    remote(x).sum().backward()
    remote.step()
"""

from __future__ import annotations

import re
from collections.abc import Collection, Coroutine
from typing import Any, overload

import torch

from . import _stage_autograd, payloads, sync
from ._kept import Kept
from ._stage_client import StageClient, StageLost
from ._stage_gradients import Gradients
from ._stage_passes import Passes
from ._stage_server import BACKWARD, FORWARD, StageServer
from ._twin import Twin
from .agent import Agent
from .errors import MyelinError
from .handling import Handling

__all__ = ["RemoteModule", "StageLost", "serve"]

_BATCHES_MAX = 256
_KEPT_BYTES_MAX = 4 << 30
_CALLERS_MAX = 16
# With its prefix, the name is a message type of at most 64 bytes.
_NAME = re.compile(r"(?=.{1,48}$)[a-z0-9]+(?:-[a-z0-9]+)*")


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
    batches_max: int = _BATCHES_MAX,
    kept_bytes_max: int = _KEPT_BYTES_MAX,
    callers_max: int = _CALLERS_MAX,
    shared_gradients: bool = False,
    stateful: bool | None = None,
) -> Any:
    """Serves a module at a running agent, until you close the result. With ``myelin.Agent``, await it.

    :param optimizer: for the parameters of the module. ``RemoteModule.step`` makes its steps.
    :param owners: the ids of the agents that may call it. By default, all whose roles permit it may.
    :param batches_max: how many forward passes may wait for their backward pass.
    :param kept_bytes_max: the memory that their activations may have together.
    :param callers_max: how many callers may have gradients at the stage at a time.
    :param shared_gradients: add up the gradients of all callers, so that a step of one uses them all.
    :param stateful: whether the module remembers its calls, so that a restart is an error for its callers.
        By default, it counts as stateful once a forward pass has changed an attribute or a buffer.
    """
    name = _checked(name)
    if not isinstance(module, torch.nn.Module):
        raise TypeError(f"a stage serves a torch.nn.Module, not {type(module).__name__}")
    if isinstance(owners, str):
        raise TypeError("owners must be a list of agent ids, not one text")
    bounds = {"batches_max": batches_max, "kept_bytes_max": kept_bytes_max, "callers_max": callers_max}
    for option, bound in bounds.items():
        if not isinstance(bound, int) or bound < 1:
            raise ValueError(f"{option} must be a whole number from 1, not {bound!r}")
    gradients = Gradients(module, optimizer, shared_gradients)
    passes = Passes(module, gradients, Kept(batches_max, kept_bytes_max), stateful)
    server = StageServer(name, passes, None if owners is None else frozenset(owners), callers_max)
    if isinstance(agent, sync.Agent):
        return agent._bridge.call(_open, agent._inner, name, server)
    return _open(agent, name, server)


async def _open(agent: Agent, name: str, server: StageServer) -> Stage:
    if not (await agent.link.reached()).has_modules:
        message = "the running agent would not check the capabilities of a stage; upgrade and restart it"
        raise MyelinError("DOOR_PROTOCOL", message, "usage")
    stage = Stage(agent, server)
    try:
        for prefix in (BACKWARD, FORWARD):
            stage._handlings.append(await agent.handle(prefix + name, server.handle))
    except BaseException:
        await stage.aclose()
        raise
    return stage


class RemoteModule(torch.nn.Module):  # type: ignore[misc]
    """Calls the module that the agent ``to`` serves under the name. Its parameters stay there.

    :param timeout: for each pass, in seconds. By default, one fails after 60 s without progress.
    """

    def __init__(
        self, agent: Agent | sync.Agent, to: str, name: str, *, timeout: float | None = None
    ) -> None:
        super().__init__()
        self._client = StageClient(agent, to, _checked(name), timeout)
        # Until train() or eval(), the module keeps the mode in which it was served, as a local one would.
        self._mode: bool | None = None

    def forward(self, /, *args: Any, **kwargs: Any) -> Any:
        result, self.training = _stage_autograd.call(self._client, self._mode, (args, kwargs))
        return result

    def train(self, mode: bool = True) -> RemoteModule:
        super().train(mode)
        self._mode = mode
        return self

    def step(self) -> None:
        """Makes a step with the optimiser of the stage, and clears its gradients."""
        self._client.step()

    def zero_grad(self, set_to_none: bool = True) -> None:
        """Clears the gradients of the stage. That of a parent module or an optimiser does not reach it."""
        self._client.zero_grad()

    def extra_repr(self) -> str:
        return self._client.label


def _checked(name: str) -> str:
    name = payloads.type_name(name)
    if not _NAME.fullmatch(name):
        raise ValueError(f"a stage needs a name in kebab-case of up to 48 characters, not {name[:60]!r}")
    return name
