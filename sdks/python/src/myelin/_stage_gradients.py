"""The gradients of each caller for the parameters of a stage, and the steps of its optimiser."""

from __future__ import annotations

import contextlib
import math
import weakref
from collections.abc import Iterator
from functools import partial

import torch

from ._kept import Kept
from ._stage_callers import Caller
from ._stage_optimizers import Rates, of_stages
from ._stage_values import Fault
from .errors import MyelinError

# The owner of gradients that several programs share.
_ALL = Caller("", "")
_FREED_MAX = 4096


class Gradients:
    """Those of the latest caller are in ``grad``, where the stage's own program can read them. Those of
    the others are set aside."""

    def __init__(self, module: torch.nn.Module, optimizer: torch.optim.Optimizer | None, is_shared: bool):
        self.optimizer = optimizer
        self.steps = 0
        """Counts the changes of the weights."""
        self.owners: set[Caller] = set()
        self._module = module
        # Without an optimiser, only the stage's own program can use them.
        self._is_shared = is_shared or optimizer is None
        self._current: Caller | None = None
        self._aside: dict[Caller, list[tuple[torch.Tensor, torch.Tensor | None]]] = {}
        self._spoiled: set[Caller] = set()
        self._freed: Kept[bool] = Kept(_FREED_MAX)
        self._is_stepping = False
        self._rates = None
        if isinstance(optimizer, torch.optim.Optimizer):
            self._rates = Rates(optimizer)
            of_stages.add(optimizer)
            hook = optimizer.register_step_pre_hook(partial(_before_step, weakref.ref(self)))
            weakref.finalize(self, hook.remove)

    @property
    def facts(self) -> dict[str, bool]:
        """What a caller needs to check its loop."""
        if self.optimizer is None:
            return {}
        has_schedule = self._rates is not None and (
            any("initial_lr" in group for group in self.optimizer.param_groups)
            or self._rates.have_changed(self.optimizer)
        )
        return {"hasOptimizer": True, "isShared": self._is_shared, "hasSchedule": has_schedule}

    @property
    def separate(self) -> set[Caller]:
        """The callers that have gradients of their own."""
        return self.owners - {_ALL}

    def owner(self, caller: Caller) -> Caller:
        return _ALL if self._is_shared else caller

    def needs_room(self, caller: Caller) -> bool:
        return self.owner(caller) not in (_ALL, *self.owners)

    def norm(self) -> float:
        """Of the gradients in ``grad``."""
        found = (one.grad for one in self._parameters() if one.grad is not None)
        found = (one.coalesce().values() if one.is_sparse else one for one in found)
        return math.hypot(
            *(float(one.norm(dtype=torch.promote_types(one.dtype, torch.float32))) for one in found)
        )

    @contextlib.contextmanager
    def using(self, caller: Caller) -> Iterator[None]:
        """Surrounds work on the gradients of a caller. If that fails, they are unfit for a step."""
        owner = self._select(caller)
        self.owners.add(owner)
        try:
            yield
        except BaseException:
            self._spoiled.add(owner)
            raise

    def step(self, caller: Caller) -> None:
        if self.optimizer is None:
            raise Fault("it has no optimiser; pass optimizer= to serve")
        hint = "call zero_grad(), and repeat the batches"
        if self._freed.get(*caller):
            raise Fault(f"it has freed your gradients while you were not connected; {hint}", "lost")
        if self.owner(caller) in self._spoiled:
            raise Fault(f"a backward pass has failed halfway; {hint}")
        self.steps += 1
        self._is_stepping = True
        try:
            with self.using(caller):
                self.optimizer.step()
        finally:
            self._is_stepping = False
        self.clear(caller)

    def check_own_step(self) -> None:
        """A step of the stage's own program uses only the gradients in ``grad``."""
        if self._aside and not self._is_stepping:
            text = "this step would lack other callers' gradients; pass shared_gradients=True to serve"
            raise MyelinError("STAGE_FAILED", text, "usage")

    def clear(self, caller: Caller) -> None:
        owner = self._select(caller)
        self._module.zero_grad()
        if self.optimizer is not None:
            self.optimizer.zero_grad()
        self._current = None
        self.owners.discard(owner)
        self._spoiled.discard(owner)
        self._freed.drop(*caller)

    def free(self, caller: Caller) -> None:
        """If the caller comes back after all, its next step is refused."""
        if caller in self.owners:
            if self._aside.pop(caller, None) is None:
                self.clear(caller)
            self.owners.discard(caller)
            self._spoiled.discard(caller)
            self._freed.put(*caller, True)

    def _select(self, caller: Caller) -> Caller:
        owner = self.owner(caller)
        if self._current not in (None, owner):
            assert self._current is not None
            self._aside[self._current] = [(one, one.grad) for one in self._parameters()]
            for one in self._parameters():
                one.grad = None
        for one, gradient in self._aside.pop(owner, ()):
            one.grad = gradient
        self._current = owner
        return owner

    def _parameters(self) -> set[torch.Tensor]:
        groups = () if self.optimizer is None else self.optimizer.param_groups
        return {*self._module.parameters(), *(one for group in groups for one in group["params"])}


def _before_step(gradients: weakref.ref[Gradients], *_: object) -> None:
    if (found := gradients()) is not None:
        found.check_own_step()
