"""Stops a training loop that does something which cannot reach the optimiser of a stage."""

from __future__ import annotations

import threading
from collections.abc import Mapping
from typing import Any

import torch

from . import _stage_optimizers as optimizers
from ._stage_optimizers import OptimizerWatch
from .errors import MyelinError

# Backward passes run in any thread, and the loops of several stages share the watches of the optimisers.
_lock = threading.RLock()


def loop_error(code: str, text: str) -> MyelinError:
    return MyelinError(
        code, f"{text}, or serve the stage without an optimiser and with readable weights", "usage"
    )


class Loop:
    """The loop of one program around one run of a stage that has an optimiser."""

    def __init__(self, label: str) -> None:
        self._label = label
        self._has_stepped = False
        # The optimisers that have got gradients together with the stage since its last step.
        self._waiting: set[OptimizerWatch] = set()
        # Those of them that have stepped: whether they had a changed rate, and rescaled gradients.
        self._stepped: dict[OptimizerWatch, tuple[bool, bool]] = {}
        # The gradient that each stand-in has got.
        self._norms: dict[torch.Tensor, float] = {}
        with _lock:
            optimizers.discover()

    def before_backward(self, facts: Mapping[str, Any], is_nested: bool, stand_in: torch.Tensor) -> None:
        """A nested pass, as of reentrant checkpointing, does not show the rest of the model."""
        with _lock:
            # A loop that has stepped the stage before does so less often on purpose.
            if self._stepped and not self._has_stepped and not facts.get("isShared"):
                raise loop_error(
                    "STAGE_NOT_STEPPED",
                    f"your optimiser has made a step, but {self._label} has not, so it would not learn; call "
                    "step() of its RemoteModule after that of your optimiser",
                )
            optimizers.stand_ins[stand_in] = True
            for watch in optimizers.watches():
                if is_nested or watch in self._waiting or watch.is_in_backward_pass():
                    self._waiting.add(watch)
                    watch.listeners.add(self._before_local_step)
                    watch.follow_gradients()

    def after_backward(self, stand_in: torch.Tensor, norm: float) -> None:
        """With the norm of the stage's gradients, clipping sees the total of the whole model."""
        with _lock:
            stand_in.grad = torch.full_like(stand_in, norm)
            self._norms[stand_in] = float(stand_in.grad)

    def before_step(self, facts: Mapping[str, Any]) -> None:
        with _lock:
            seen = [self._stepped.get(one) or (one.is_scheduled, one.has_rescaled()) for one in self._waiting]
            is_rescaled = self._has_rescaled() or any(is_rescaled for _, is_rescaled in seen)
            # A scaler is that of another model if an optimiser has used these gradients as they were.
            if _is_scaling() and (not self._stepped or is_rescaled):
                raise loop_error(
                    "STAGE_GRADIENTS_SCALED",
                    f"GradScaler does not reach {self._label}, which would step with scaled gradients, also "
                    "after an overflow; leave out the scaler",
                )
            if is_rescaled:
                raise self._rescaling_error()
            if seen and all(is_scheduled for is_scheduled, _ in seen) and not facts.get("hasSchedule"):
                raise loop_error(
                    "STAGE_RATE_FIXED",
                    f"the schedule of your learning rate does not reach {self._label}, which would keep its "
                    "rate; give its optimiser a schedule too",
                )

    def after_clearing(self, has_stepped: bool) -> None:
        """The stage has no gradients of this program any more."""
        with _lock:
            self._has_stepped |= has_stepped
            for watch in self._waiting:
                watch.listeners.discard(self._before_local_step)
            self._waiting.clear()
            self._stepped.clear()
            self._norms.clear()

    def _before_local_step(self, watch: OptimizerWatch) -> None:
        with _lock:
            is_rescaled = self._has_rescaled() or watch.has_rescaled()
            self._stepped[watch] = watch.is_scheduled, is_rescaled
            # An optimiser may change the gradients.
            self._norms.clear()
            # A scaler only spoils the step of the stage.
            if is_rescaled and not _is_scaling():
                raise self._rescaling_error()

    def _has_rescaled(self) -> bool:
        """A gradient of zero has been cleared."""
        found = ((float(one.grad), norm) for one, norm in self._norms.items() if one.grad is not None)
        return any(0 < now < norm or now > norm for now, norm in found)

    def _rescaling_error(self) -> MyelinError:
        return loop_error(
            "STAGE_GRADIENTS_UNCLIPPED",
            f"your loop has clipped or scaled its gradients, but cannot do so for those of {self._label}; "
            "scale the loss instead",
        )


def _is_scaling() -> bool:
    return any(one.get_scale() != 1 for one in optimizers.scalers)
