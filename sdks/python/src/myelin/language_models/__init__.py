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
from typing import Any, overload

from . import _versions  # noqa: F401  # isort: skip  # It names what is missing before the imports fail.

import torch

from .. import sync
from .._stage_client import StageLost
from .._twin import Twin
from ..agent import Agent
from . import _wire as wire
from ._checkpoint import Checkpoint
from ._layers import layer_bytes
from ._memory import share_memory
from ._offer import Placer
from ._precision import precision_name
from ._route import Hop
from ._server import LayerServer
from ._stage import LayerStage, StageTerms

__all__ = ["StageLost", "load_model", "route_of", "serve_layers"]

_MEMORY_BYTES_MAX = 4 << 30


@overload
def serve_layers(
    agent: sync.Agent,
    model: str | os.PathLike[str],
    *,
    layers: range | None = None,
    dtype: str | torch.dtype | None = None,
    bits: int | None = None,
    device: str | torch.device | None = None,
    revision: str | None = None,
    owners: Collection[str] | None = None,
    weight_bytes_max: int | None = None,
    memory_bytes_max: int | None = None,
) -> Twin[LayerStage]: ...


@overload
def serve_layers(
    agent: Agent,
    model: str | os.PathLike[str],
    *,
    layers: range | None = None,
    dtype: str | torch.dtype | None = None,
    bits: int | None = None,
    device: str | torch.device | None = None,
    revision: str | None = None,
    owners: Collection[str] | None = None,
    weight_bytes_max: int | None = None,
    memory_bytes_max: int | None = None,
) -> Coroutine[Any, Any, LayerStage]: ...


def serve_layers(
    agent: Agent | sync.Agent,
    model: str | os.PathLike[str],
    *,
    layers: range | None = None,
    dtype: str | torch.dtype | None = None,
    bits: int | None = None,
    device: str | torch.device | None = None,
    revision: str | None = None,
    owners: Collection[str] | None = None,
    weight_bytes_max: int | None = None,
    memory_bytes_max: int | None = None,
    _free_bytes: int | None = None,
) -> Any:
    """Serves some layers of a model, until you close the result. With ``myelin.Agent``, await it.

    :param model: its name on Hugging Face, or a folder.
    :param layers: for example ``range(0, 10)``. By default it serves all, or as many as ``weight_bytes_max``
        allows.
    :param dtype: the type in which it computes. By default, that of the checkpoint.
    :param bits: 8 or 4, to quantise the weights with torchao.
    :param device: by default the accelerator that PyTorch finds, or else the processor.
    :param revision: a branch, tag or commit on Hugging Face.
    :param owners: the ids of the agents that may call it. By default, all whose roles permit it may.
    :param weight_bytes_max: the memory for its layers. If not all fit, it takes those that other stages lack,
        and moves when machines come and go.
    :param memory_bytes_max: for the caches, adapters and activations of all callers together.
    """
    _require_list("owners", owners)
    for option, size in (("weight_bytes_max", weight_bytes_max), ("memory_bytes_max", memory_bytes_max)):
        if size is not None and (not isinstance(size, int) or size < 1):
            raise ValueError(f"{option} must be a whole number from 1, not {size!r}")
    if layers is not None and weight_bytes_max is not None:
        raise ValueError("name either the layers or their memory, not both")

    def load() -> tuple[StageTerms, LayerServer | int]:
        """Returns the loaded layers, or how many fit if that depends on other stages."""
        checkpoint, chosen = Checkpoint(model, revision), _checked_device(device)
        served, kind = _checked_layers(checkpoint, layers), checkpoint.dtype_name(dtype)
        precision_name(kind, bits)
        capacity, room = len(served), None
        if layers is None and (weight_bytes_max or _free_bytes) is not None:
            each = layer_bytes(checkpoint, kind, bits)
            capacity, room = share_memory(chosen, _free_bytes, weight_bytes_max, each, len(served))
        cache_bytes = memory_bytes_max or min(_MEMORY_BYTES_MAX, room or _MEMORY_BYTES_MAX)
        callers = None if owners is None else frozenset(owners)
        terms = StageTerms(checkpoint, kind, bits, chosen, callers, cache_bytes)
        return terms, terms.load(served) if capacity == len(served) else capacity

    if isinstance(agent, sync.Agent):
        return agent._bridge.call(_open, agent._inner, *load())
    return _load_and_open(agent, load)


async def _load_and_open(
    agent: Agent, load: Callable[[], tuple[StageTerms, LayerServer | int]]
) -> LayerStage:
    return await _open(agent, *await asyncio.to_thread(load))


async def _open(agent: Agent, terms: StageTerms, loaded: LayerServer | int) -> LayerStage:
    stage = LayerStage(agent, terms)
    try:
        await (Placer(stage, loaded).start() if isinstance(loaded, int) else stage._serve(loaded))
    except BaseException:
        await stage.aclose()
        raise
    return stage


def load_model(
    agent: Agent | sync.Agent,
    model: str | os.PathLike[str],
    *,
    dtype: str | torch.dtype | None = None,
    bits: int | None = None,
    revision: str | None = None,
    agents: Collection[str] | None = None,
    wait: float = 10,
    timeout: float = wire.SILENCE_SECONDS,
) -> Any:
    """Finds the stages of a model, and returns it as ``AutoModelForCausalLM.from_pretrained`` would. It
    blocks, as the model does, so with ``myelin.Agent`` call both in a thread.

    :param model: its name on Hugging Face, or a folder. Only stages with these weights are used.
    :param dtype: use only stages that compute in this type.
    :param bits: 8 or 4, to use the stages with such weights in place of those with exact ones.
    :param revision: a branch, tag or commit on Hugging Face.
    :param agents: the ids or names of the agents whose stages it may use. By default, those with the role
        ``member`` or ``model-server``, since a stage can work out the text.
    :param wait: how many seconds to wait for missing layers, now and after the loss of a stage.
    :param timeout: after how many seconds of silence a stage counts as lost. A step may take longer.
    """
    # A stage needs none of this.
    from ._model import split_model

    _require_list("agents", agents)
    if not wait >= 0 or not timeout > wire.HEARTBEAT_SECONDS:
        raise ValueError(f"wait must be at least 0 seconds, and timeout over {wire.HEARTBEAT_SECONDS:g}")
    only = None if agents is None else frozenset(agents)
    return split_model(agent, Checkpoint(model, revision), dtype, bits, only, wait, timeout)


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


def _checked_device(device: str | torch.device | None) -> torch.device:
    if device is None:
        device = torch.accelerator.current_accelerator() if torch.accelerator.is_available() else "cpu"
    try:
        return torch.empty(0, device=device).device
    except (RuntimeError, AssertionError) as error:
        raise ValueError(f"PyTorch cannot use the device {device}: {error}") from None


def _require_list(option: str, value: Collection[str] | None) -> None:
    if isinstance(value, str):
        raise TypeError(f"{option} must be a list of agents, not one text")
