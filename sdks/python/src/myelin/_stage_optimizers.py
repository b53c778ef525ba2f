"""Watches the optimisers of a calling program, to learn what its loop does between a backward pass and a
step. It changes none of them."""

from __future__ import annotations

import gc
import math
import weakref
from collections.abc import Callable
from typing import Any

import torch
from torch.optim.optimizer import register_optimizer_step_pre_hook
from torch.utils.weak import WeakTensorKeyDictionary

from ._stage_torch import will_execute

# Half precision rounds a scaled gradient by this much.
_TOLERANCE = 0.01

of_stages: weakref.WeakSet[torch.optim.Optimizer] = weakref.WeakSet()
"""Those that this process has passed to ``serve``. They belong to no loop."""
stand_ins = WeakTensorKeyDictionary()
"""The parameters that stand for those of a stage. Their gradients do not come from autograd."""
scalers: weakref.WeakSet[torch.amp.GradScaler] = weakref.WeakSet()
_watches: weakref.WeakKeyDictionary[torch.optim.Optimizer, OptimizerWatch] = weakref.WeakKeyDictionary()
_step_hooks: list[Any] = []


class Rates:
    """The learning rates with which an optimiser has begun."""

    def __init__(self, optimizer: torch.optim.Optimizer) -> None:
        self._first = [float(group.get("lr") or 0) for group in optimizer.param_groups]

    def have_changed(self, optimizer: torch.optim.Optimizer) -> bool:
        return any(
            not math.isclose(float(group.get("lr") or 0), float(group.get("initial_lr", first)), rel_tol=1e-6)
            for group, first in zip(optimizer.param_groups, self._first, strict=False)
        )


class OptimizerWatch:
    def __init__(self, optimizer: torch.optim.Optimizer) -> None:
        self.listeners: set[Callable[[OptimizerWatch], None]] = set()
        """Each is called once, before the next step."""
        self._optimizer = weakref.ref(optimizer)
        self._rates = Rates(optimizer)
        self._hooks: list[Any] = []
        # The largest magnitude of each gradient as autograd has left it. Scaling and clipping change it.
        self._peaks: dict[int, torch.Tensor] = {}

    @property
    def is_scheduled(self) -> bool:
        optimizer = self._optimizer()
        return optimizer is not None and self._rates.have_changed(optimizer)

    def is_in_backward_pass(self) -> bool:
        """Whether the running backward pass gives it gradients."""
        with torch.enable_grad():
            edges = map(torch.autograd.graph.get_gradient_edge, self._parameters())
            return any(will_execute(edge.node) for edge in edges)

    def follow_gradients(self) -> None:
        """Until the next step."""
        if not self._hooks:
            for one in self._parameters():
                self._hooks.append(one.register_post_accumulate_grad_hook(self._record))
                self._record(one)

    def has_rescaled(self) -> bool:
        """Whether the program has multiplied all gradients by one factor, or cut them at one bound."""
        if getattr(self._optimizer(), "grad_scale", None) is not None:
            return True
        found = ((self._peaks.get(id(one)), _peak_of(one)) for one in self._parameters())
        pairs = [(float(old), float(new)) for old, new in found if old is not None and new is not None]
        pairs = [(old, new) for old, new in pairs if 0 < old < math.inf]
        bound = max((new for _, new in pairs), default=0)
        if not bound > 0 or all(old == new for old, new in pairs):
            return False
        factor = bound / max(old for old, _ in pairs)
        return all(math.isclose(new, old * factor, rel_tol=_TOLERANCE) for old, new in pairs) or all(
            new == min(old, bound) for old, new in pairs
        )

    def before_step(self) -> None:
        try:
            while self.listeners:
                self.listeners.pop()(self)
        finally:
            while self._hooks:
                self._hooks.pop().remove()
            self._peaks.clear()

    def _record(self, parameter: torch.Tensor) -> None:
        if (peak := _peak_of(parameter)) is not None:
            self._peaks[id(parameter)] = peak

    def _parameters(self) -> list[torch.Tensor]:
        groups = getattr(self._optimizer(), "param_groups", ())
        return [one for group in groups for one in group["params"] if one.requires_grad and one.is_leaf]


def discover() -> None:
    """PyTorch announces an optimiser only at its first step and a scaler never, so the collector is asked."""
    classes: list[Any] = [torch.optim.Optimizer, torch.amp.GradScaler]
    for one in classes:
        classes.extend(one.__subclasses__())
    for one in gc.get_referrers(*classes):
        if issubclass(type(one), torch.amp.GradScaler):
            scalers.add(one)
        elif issubclass(type(one), torch.optim.Optimizer):
            _watch_of(one)
    if not _step_hooks:
        _step_hooks.append(register_optimizer_step_pre_hook(_before_step))


def watches() -> list[OptimizerWatch]:
    found = ((one, _watches.get(one)) for one in [ref() for ref in _watches.keyrefs()] if one is not None)
    return [watch for one, watch in found if watch is not None and one not in of_stages]


def _before_step(optimizer: torch.optim.Optimizer, *_: object) -> None:
    # The compiler would trace this hook, and break its graph at it.
    if not torch.compiler.is_compiling() and (watch := _watch_of(optimizer)) is not None:
        watch.before_step()


def _watch_of(optimizer: torch.optim.Optimizer) -> OptimizerWatch | None:
    """A wrapper, as that of Accelerate, has no groups of its own. The optimiser inside it counts."""
    if optimizer not in _watches and "param_groups" in vars(optimizer):
        _watches[optimizer] = OptimizerWatch(optimizer)
    return _watches.get(optimizer)


def _peak_of(parameter: torch.Tensor) -> torch.Tensor | None:
    gradient = parameter.grad
    is_plain = type(gradient) is torch.Tensor and gradient.layout == torch.strided and gradient.numel() > 0
    return gradient.detach().abs().max() if is_plain and parameter not in stand_ins else None
