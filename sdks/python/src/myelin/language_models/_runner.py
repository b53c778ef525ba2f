"""Lets a model of Transformers run its layers at stages. The first layer makes the call for all of them."""

from __future__ import annotations

import functools
import inspect
import weakref
from contextvars import ContextVar
from dataclasses import dataclass, field
from types import MethodType
from typing import Any

import torch
from torch import nn

from . import _wire as wire
from ._autograd import Pass, attach
from ._changes import Changes, Original
from ._checkpoint import DTYPES, Checkpoint
from ._directory import Directory
from ._history import History, check_cache, record
from ._random_state import set_random_state
from ._session import Session, Step


@dataclass
class _Generation:
    """One call of ``generate``."""

    begun: list[tuple[Any, History]] = field(default_factory=list)
    """The caches that it has begun to use."""
    changes: weakref.WeakKeyDictionary[Any, Changes] = field(default_factory=weakref.WeakKeyDictionary)
    """By cache. To look at all layers again for each token would take as long as a layer."""


_generation: ContextVar[_Generation | None] = ContextVar("generation", default=None)


@dataclass
class _Call:
    """One call of the base model. It reaches the layers as a keyword argument."""

    runner: Runner
    layers: nn.ModuleList
    mask: torch.Tensor | None
    wants_each: bool
    outputs: wire.Tensors = field(default_factory=dict)


class Runner:
    def __init__(
        self, model: Any, checkpoint: Checkpoint, directory: Directory, silence_seconds: float
    ) -> None:
        self.directory = directory
        self.layers_name = checkpoint.family.layers
        self._silence_seconds = silence_seconds
        self._histories: weakref.WeakKeyDictionary[Any, History] = weakref.WeakKeyDictionary()
        base = model.base_model
        layers = getattr(base, self.layers_name)
        self._original = Original(layers, checkpoint)
        for at, layer in enumerate(layers):
            layer.forward = functools.partial(_layer, at)
        base.myelin_runner = self
        base.forward = MethodType(_base_forward, base)
        model.generate = MethodType(_generate, model)

    def __deepcopy__(self, memo: dict[int, Any]) -> Runner:
        """A copy of the model uses the same stages."""
        return self

    def __reduce__(self) -> Any:
        raise TypeError("a split model cannot be pickled; save its state_dict(), or use save_pretrained")

    def check(self, base: Any) -> None:
        layers, count = getattr(base, self.layers_name), len(self._original.shapes)
        order = [getattr(layer.forward, "args", None) for layer in layers[: base.config.num_hidden_layers]]
        if order != [(at,) for at in range(count)]:
            raise ValueError("the layers of a split model cannot be removed, replaced or reordered")

    def run(self, call: _Call, hidden: torch.Tensor, positions: torch.Tensor, cache: Any) -> wire.Tensors:
        changes = self._changes(call.layers, cache)
        step = self._step(call, hidden, cache)
        needs_gradients = torch.is_grad_enabled() and (
            hidden.requires_grad or any(one.requires_grad for one in changes.parameters.values())
        )
        session = None
        if cache is not None and (cache.get_seq_length() > 0 or not needs_gradients):
            found = self._history(cache).advance(cache, step, positions, changes)
        else:
            is_checkpointed = any(layer.gradient_checkpointing and layer.training for layer in call.layers)
            step.about |= {"isKept": needs_gradients, "isCheckpointed": is_checkpointed}
            step.about["hasCache"], step.common["at"] = cache is not None and not is_checkpointed, positions
            session = own = Session(self.directory, self._silence_seconds)
            found = session.attempt(lambda _: own.step(step, changes))
            if not needs_gradients:
                session.close()
            if cache is not None:
                record(cache, hidden, positions)
        if wire.RANDOM in step.entering:
            set_random_state(found[wire.RANDOM])
        names = [f"h{at}" for at in range(len(call.layers) - 1) if call.wants_each] + [wire.HIDDEN]
        outputs = {name: found[name].to(hidden.device) for name in names}
        return attach(Pass(session, step, changes, outputs), hidden) if needs_gradients else outputs

    def _changes(self, layers: nn.ModuleList, cache: Any) -> Changes:
        if (generation := _generation.get()) is None or cache is None:
            return Changes.of(layers, self._original)
        if cache not in generation.changes:
            generation.changes[cache] = Changes.of(layers, self._original)
        return generation.changes[cache]

    def _step(self, call: _Call, hidden: torch.Tensor, cache: Any) -> Step:
        dtype, step = self.directory.dtype, Step({}, {wire.HIDDEN: hidden.detach()})
        if hidden.dtype != DTYPES[dtype or ""]:
            raise ValueError(f"the stages compute in {dtype}, so the model cannot change to {hidden.dtype}")
        if cache is not None:
            check_cache(cache)
        if (mask := call.mask) is not None:
            if not isinstance(mask, torch.Tensor) or (mask.ndim != 2 and cache is not None):
                raise ValueError("a split model takes such an attention mask only with use_cache=False")
            step.common["mask"] = mask.bool() if mask.ndim == 2 else mask
        training = [at for at, layer in enumerate(call.layers) if layer.training]
        if training:
            step.about["training"] = training
        if training or call.layers.training:
            step.entering[wire.RANDOM] = torch.get_rng_state()
        if torch.is_autocast_enabled(hidden.device.type):
            step.about["autocast"] = str(torch.get_autocast_dtype(hidden.device.type)).removeprefix("torch.")
        if call.wants_each:
            step.about["wantsEach"] = True
        return step

    def _history(self, cache: Any) -> History:
        if cache not in self._histories:
            history = self._histories[cache] = History(Session(self.directory, self._silence_seconds))
            if (generation := _generation.get()) is not None:
                generation.begun.append((cache, history))
        return self._histories[cache]


@functools.cache
def _argument_names(forward: Any) -> list[str]:
    return list(inspect.signature(forward).parameters)[1:]


def _base_forward(base: Any, *args: Any, **options: Any) -> Any:
    runner: Runner = base.myelin_runner
    runner.check(base)
    given = dict(zip(_argument_names(type(base).forward), args, strict=False)) | options

    def wants(name: str) -> bool:
        return bool(getattr(base.config, name) if given.get(name) is None else given[name])

    if wants("output_attentions"):
        raise ValueError("a split model has no output_attentions")
    layers = getattr(base, runner.layers_name)
    call = _Call(runner, layers, given.get("attention_mask"), wants("output_hidden_states"))
    return type(base).forward(base, *args, **options, myelin_call=call)


def _layer(at: int, hidden: torch.Tensor, cache: Any = None, *_: Any, **options: Any) -> torch.Tensor:
    call: _Call | None = options.get("myelin_call")
    if call is None:
        raise RuntimeError("the layers of a split model run only together; call the model")
    if at == 0:
        call.outputs = call.runner.run(call, hidden, options["position_ids"], cache)
    return call.outputs.get(f"h{at}", call.outputs[wire.HIDDEN])


def _generate(model: Any, *args: Any, **options: Any) -> Any:
    """Frees the stages' memory at its end, unless the program has the cache to go on with."""
    generation, held = _Generation(), list(options.values())
    before = _generation.set(generation)
    try:
        result = type(model).generate(model, *args, **options)
        held.append(getattr(result, "cache", None))
        return result
    finally:
        _generation.reset(before)
        for cache, history in generation.begun:
            if not any(cache is one for one in held):
                history.session.close()
