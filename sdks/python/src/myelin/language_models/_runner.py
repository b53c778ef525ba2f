"""Lets a model of Transformers run its layers at stages. The first layer makes the call for all of them."""

from __future__ import annotations

import functools
import inspect
import weakref
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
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
from ._random_state import with_random_state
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
    base: nn.Module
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
        self._original = Original(base, checkpoint)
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

    def holds(self, cache: Any) -> bool:
        """Whether the stages still have the keys and values of a cache."""
        return cache in self._histories and self._histories[cache].session.is_open

    def check(self, base: Any) -> None:
        layers, count = getattr(base, self.layers_name), len(self._original.shapes)
        order = [getattr(layer.forward, "args", None) for layer in layers[: base.config.num_hidden_layers]]
        if order != [(at,) for at in range(count)]:
            raise ValueError("the layers of a split model cannot be removed, replaced or reordered")

    def run(self, call: _Call, hidden: torch.Tensor, positions: torch.Tensor, cache: Any) -> wire.Tensors:
        changes, count = self._changes(call, cache), len(call.layers)
        needs_gradients = _needs_gradients(hidden, changes)
        if cache is not None and (cache.get_seq_length() > 0 or not needs_gradients):
            step, history = self._step(call, hidden, cache), self._history(cache)
            outputs = self._outputs(
                call, step, changes, lambda: history.advance(cache, step, positions, changes)
            )
            return attach(Pass(None, step, changes, outputs), hidden) if needs_gradients else outputs
        if call.wants_each and needs_gradients:
            # Each hidden state has to lie on the way of the gradients, so each layer is a node of its own.
            single, outputs, last = replace(call, wants_each=False), {}, hidden
            for at in range(count):
                own = range(at, at + 1)
                last = self._pass(single, last, positions, cache, changes.within(own), own)[wire.HIDDEN]
                outputs[f"h{at}" if at < count - 1 else wire.HIDDEN] = last
        else:
            outputs = self._pass(call, hidden, positions, cache, changes, None)
        if cache is not None:
            record(cache, hidden, positions, changes.weights_mark())
        return outputs

    def _pass(
        self,
        call: _Call,
        hidden: torch.Tensor,
        positions: torch.Tensor,
        cache: Any,
        changes: Changes,
        layers: range | None,
    ) -> wire.Tensors:
        """A pass that leaves no keys and values at the stages."""
        step, needs_gradients = self._step(call, hidden, cache), _needs_gradients(hidden, changes)
        is_checkpointed = any(layer.gradient_checkpointing and layer.training for layer in call.layers)
        step.about |= {"isKept": needs_gradients, "isCheckpointed": is_checkpointed}
        step.about["hasCache"], step.common["at"] = cache is not None and not is_checkpointed, positions
        session = Session(self.directory, self._silence_seconds, layers)
        lasting = None if needs_gradients else changes
        outputs = self._outputs(
            call, step, changes, lambda: session.attempt(lambda _: session.step(step, changes), lasting)
        )
        if needs_gradients:
            return attach(Pass(session, step, changes, outputs), hidden)
        session.close()
        return outputs

    def _outputs(
        self, call: _Call, step: Step, changes: Changes, run: Callable[[], wire.Tensors]
    ) -> wire.Tensors:
        def run_from(state: wire.Tensors) -> wire.Tensors:
            step.entering |= state
            return run()

        found = with_random_state(run_from) if "training" in step.about or changes.may_draw else run()
        names = [f"h{at}" for at in range(len(call.layers) - 1) if call.wants_each] + [wire.HIDDEN]
        return {name: found[name].to(step.entering[wire.HIDDEN].device) for name in names}

    def _changes(self, call: _Call, cache: Any) -> Changes:
        generation = None if cache is None else _generation.get()
        if generation is not None and cache in generation.changes:
            return generation.changes[cache]
        self._original.require_configuration(call.base)
        changes = Changes.of(call.layers, self._original)
        if generation is not None:
            generation.changes[cache] = changes
        return changes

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


def _needs_gradients(hidden: torch.Tensor, changes: Changes) -> bool:
    inputs = (hidden, *changes.parameters.values())
    return torch.is_grad_enabled() and any(one.requires_grad for one in inputs)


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
    if given.get("is_causal") not in (None, True):
        raise ValueError("a split model has no is_causal=False; pass an attention mask of four dimensions")
    layers = getattr(base, runner.layers_name)
    call = _Call(runner, base, layers, given.get("attention_mask"), wants("output_hidden_states"))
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
        # The tasks of the sessions have a copy of this context, and would keep the caches alive.
        generation.begun.clear()
