"""A language model of Transformers whose layers run at other agents.

::

    serve_layers(bob, "HuggingFaceTB/SmolLM2-135M-Instruct", layers=range(0, 15))
    serve_layers(carol, "HuggingFaceTB/SmolLM2-135M-Instruct", layers=range(15, 30))

    model = load_model(alice, "HuggingFaceTB/SmolLM2-135M-Instruct")
    model.generate(**inputs)
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable, Collection, Coroutine
from functools import partial
from typing import Any, overload

from . import _versions  # noqa: F401  # isort: skip  # It names what is missing before the imports fail.

import torch

from .. import sync
from .._frames import Buffer
from .._stage_client import StageLost
from .._twin import Twin
from ..agent import Agent
from ..handling import Handling
from . import _wire as wire
from ._checkpoint import Checkpoint
from ._directory import Directory
from ._layers import Layers
from ._route import Hop
from ._server import LayerServer

__all__ = ["StageLost", "load_model", "route_of", "serve_layers"]

_MEMORY_BYTES_MAX = 4 << 30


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

    def __init__(self, agent: Agent, server: LayerServer) -> None:
        self._agent = agent
        self._server = server
        self._handlings: list[Handling] = []

    def describe(self) -> dict[str, Any]:
        """What it serves, and its ``sessions``, ``memoryBytes``, ``load`` and ``tokensPerSecond``."""
        return self._server.describe()

    async def aclose(self) -> None:
        """Stops serving, and frees the caches. Their callers go on at other stages."""
        while self._handlings:
            await self._agent.remove(self._handlings.pop())
        self._server.sessions.end_all()

    async def __aenter__(self) -> LayerStage:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


@overload
def serve_layers(
    agent: sync.Agent,
    model: str | os.PathLike[str],
    *,
    layers: range | None = None,
    dtype: str | torch.dtype | None = None,
    device: str | torch.device = "cpu",
    revision: str | None = None,
    owners: Collection[str] | None = None,
    memory_bytes_max: int = ...,
) -> Twin[LayerStage]: ...


@overload
def serve_layers(
    agent: Agent,
    model: str | os.PathLike[str],
    *,
    layers: range | None = None,
    dtype: str | torch.dtype | None = None,
    device: str | torch.device = "cpu",
    revision: str | None = None,
    owners: Collection[str] | None = None,
    memory_bytes_max: int = ...,
) -> Coroutine[Any, Any, LayerStage]: ...


def serve_layers(
    agent: Agent | sync.Agent,
    model: str | os.PathLike[str],
    *,
    layers: range | None = None,
    dtype: str | torch.dtype | None = None,
    device: str | torch.device = "cpu",
    revision: str | None = None,
    owners: Collection[str] | None = None,
    memory_bytes_max: int = _MEMORY_BYTES_MAX,
) -> Any:
    """Serves some layers of a model, until you close the result. With ``myelin.Agent``, await it.

    :param model: its name on Hugging Face, or a folder.
    :param layers: for example ``range(0, 10)``. By default it serves all.
    :param dtype: the type in which it computes. By default, that of the checkpoint.
    :param revision: a branch, tag or commit on Hugging Face.
    :param owners: the ids of the agents that may call it. By default, all whose roles permit it may.
    :param memory_bytes_max: for the caches, adapters and activations of all callers together.
    """
    _require_list("owners", owners)
    if not isinstance(memory_bytes_max, int) or memory_bytes_max < 1:
        raise ValueError(f"memory_bytes_max must be a whole number from 1, not {memory_bytes_max!r}")

    def load() -> tuple[str, LayerServer]:
        checkpoint = Checkpoint(model, revision)
        served, kind = _checked_layers(checkpoint, layers), checkpoint.dtype_name(dtype)
        loaded = Layers(checkpoint, served, kind, _checked_device(device))
        facts = {"version": wire.VERSION, "model": checkpoint.name, "origin": checkpoint.origin}
        facts |= {"first": served[0], "last": served[-1], "layerCount": checkpoint.layer_count, "dtype": kind}
        facts |= {"device": str(loaded.device), "weights": loaded.digest, "digests": loaded.digests}
        facts |= {"files": checkpoint.file_hashes(served)} if checkpoint.origin else {}
        server = LayerServer(loaded, facts, None if owners is None else frozenset(owners), memory_bytes_max)
        return f"layers-{checkpoint.config_digest}-{served[0]}-{served[-1]}", server

    if isinstance(agent, sync.Agent):
        return agent._bridge.call(_open, agent._inner, *load())
    return _load_and_open(agent, load)


async def _load_and_open(agent: Agent, load: Callable[[], tuple[str, LayerServer]]) -> LayerStage:
    return await _open(agent, *await asyncio.to_thread(load))


async def _open(agent: Agent, name: str, server: LayerServer) -> LayerStage:
    stage = LayerStage(agent, server)
    try:
        for is_backward in (True, False):
            type, handler = wire.type_of(name, is_backward), partial(server.handle, agent)
            stage._handlings.append(
                await agent._life.lasting(partial(_Unthrottled.open, type, handler, False))
            )
    except BaseException:
        await stage.aclose()
        raise
    return stage


def load_model(
    agent: Agent | sync.Agent,
    model: str | os.PathLike[str],
    *,
    dtype: str | torch.dtype | None = None,
    revision: str | None = None,
    agents: Collection[str] | None = None,
    wait: float = 10,
    timeout: float = 20,
) -> Any:
    """Finds the stages of a model, and returns it as ``AutoModelForCausalLM.from_pretrained`` would. It
    blocks, as the model does, so with ``myelin.Agent`` call both in a thread.

    :param model: its name on Hugging Face, or a folder. Only stages with these weights are used.
    :param dtype: use only stages that compute in this type.
    :param revision: a branch, tag or commit on Hugging Face.
    :param agents: the ids or names of the agents whose stages it may use. By default, those with the role
        ``member`` or ``model-server``, since a stage can work out the text.
    :param wait: how many seconds to wait for missing layers, now and after the loss of a stage.
    :param timeout: after how many seconds of silence a stage counts as lost. A step may take longer.
    """
    # A stage needs none of this.
    from ._model import empty_model, load_ends
    from ._runner import Runner

    _require_list("agents", agents)
    if not wait >= 0 or not timeout > wire.HEARTBEAT_SECONDS:
        raise ValueError(f"wait must be at least 0 seconds, and timeout over {wire.HEARTBEAT_SECONDS:g}")
    checkpoint = Checkpoint(model, revision)
    built = empty_model(checkpoint, kind := checkpoint.dtype_name(dtype))
    names = [name for name, _ in getattr(built.base_model, checkpoint.family.layers)[0].named_parameters()]
    directory = Directory(agent, checkpoint, names, None if agents is None else frozenset(agents), wait)
    directory.dtype = None if dtype in (None, "auto") else kind
    directory.search(wait)
    if directory.dtype != kind:
        built = empty_model(checkpoint, checkpoint.dtype_name(directory.dtype))
    load_ends(built, checkpoint)
    Runner(built, checkpoint, directory, timeout)
    if checkpoint.adapter is not None:
        built.load_adapter(
            checkpoint.adapter.source, adapter_kwargs={"revision": checkpoint.adapter.revision}
        )
    return built


def route_of(model: Any) -> list[Hop]:
    """The stages that a model of ``load_model`` uses, each with its ``agent``, ``name`` and ``layers``."""
    for module in model.modules():
        if "myelin_runner" in vars(module):
            return list(module.myelin_runner.directory.route)
    raise TypeError("this model does not come from load_model")


def _checked_layers(checkpoint: Checkpoint, layers: range | None) -> range:
    count = checkpoint.layer_count
    if layers is None:
        return range(count)
    if not isinstance(layers, range) or layers.step != 1 or not layers:
        raise ValueError(f"layers must be a range such as range(0, 10), not {layers!r}")
    if layers.start < 0 or layers.stop > count:
        raise ValueError(f"{checkpoint.name} has the layers 0-{count - 1}, not {layers[0]}-{layers[-1]}")
    return layers


def _checked_device(device: str | torch.device) -> torch.device:
    try:
        return torch.empty(0, device=device).device
    except (RuntimeError, AssertionError) as error:
        raise ValueError(f"PyTorch cannot use the device {device}: {error}") from None


def _require_list(option: str, value: Collection[str] | None) -> None:
    if isinstance(value, str):
        raise TypeError(f"{option} must be a list of agents, not one text")
