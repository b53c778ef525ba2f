"""Warns a training loop of what it does that cannot reach the optimiser of a stage."""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from typing import Any

from . import _stage_optimizers as optimizers
from ._stage_optimizers import OptimizerWatch

LOCAL_PARAMETERS = 'pass local_parameters=True to RemoteModule and weights="readable" to serve'

# Backward passes run in any thread, and the loops of several stages share the watches of the optimisers.
_lock = threading.RLock()


class Loop:
    """The loop of one program around one run of a stage that has an optimiser."""

    def __init__(self, label: str, warn: Callable[[str, str], None]) -> None:
        self._label = label
        self._warn = warn
        self._has_stepped = False
        # The optimisers that have got gradients together with the stage since its last step.
        self._waiting: set[OptimizerWatch] = set()
        # Those of them that have stepped: whether they had a changed rate, and rescaled gradients.
        self._stepped: dict[OptimizerWatch, tuple[bool, bool]] = {}
        with _lock:
            optimizers.discover()

    def before_backward(self, facts: Mapping[str, Any], is_nested: bool) -> None:
        """A nested pass, as of reentrant checkpointing, does not show the rest of the model."""
        with _lock:
            # A loop that has stepped the stage before does so less often on purpose.
            if self._stepped and not self._has_stepped and not facts.get("isShared"):
                self._warn(
                    "STAGE_NOT_STEPPED",
                    f"your optimiser has made a step, but {self._label} has not, so it does not learn; call "
                    f"step() of its RemoteModule after that of your optimiser, or {LOCAL_PARAMETERS}",
                )
            for watch in optimizers.watches():
                if is_nested or watch in self._waiting or watch.is_in_backward_pass():
                    self._waiting.add(watch)
                    watch.listeners.add(self._before_local_step)
                    watch.follow_gradients()

    def before_step(self, facts: Mapping[str, Any]) -> None:
        with _lock:
            seen = [self._stepped.get(one) or (one.is_scheduled, one.has_rescaled()) for one in self._waiting]
            # A scaler is that of another model if an optimiser has used these gradients as they were.
            if _is_scaling() and (not self._stepped or any(is_rescaled for _, is_rescaled in seen)):
                self._warn(
                    "STAGE_GRADIENTS_SCALED",
                    f"GradScaler does not reach {self._label}, which steps with scaled gradients, also "
                    f"after an overflow; leave out the scaler, or {LOCAL_PARAMETERS}",
                )
            elif any(is_rescaled for _, is_rescaled in seen):
                self._warn_of_rescaling()
            if seen and all(is_scheduled for is_scheduled, _ in seen) and not facts.get("hasSchedule"):
                self._warn(
                    "STAGE_RATE_FIXED",
                    f"the schedule of your learning rate does not reach {self._label}, which keeps its "
                    f"rate; give its optimiser a schedule too, or {LOCAL_PARAMETERS}",
                )

    def after_clearing(self, has_stepped: bool) -> None:
        """The stage has no gradients of this program any more."""
        with _lock:
            self._has_stepped |= has_stepped
            for watch in self._waiting:
                watch.listeners.discard(self._before_local_step)
            self._waiting.clear()
            self._stepped.clear()

    def _before_local_step(self, watch: OptimizerWatch) -> None:
        with _lock:
            self._stepped[watch] = watch.is_scheduled, (is_rescaled := watch.has_rescaled())
            # A norm that lacks the stage makes this step wrong already. A scaler only spoils the stage's.
            if is_rescaled and not _is_scaling():
                self._warn_of_rescaling()

    def _warn_of_rescaling(self) -> None:
        self._warn(
            "STAGE_GRADIENTS_UNCLIPPED",
            f"your loop has clipped or scaled its gradients, but not those of {self._label}, which "
            f"parameters() does not list; scale the loss instead, or {LOCAL_PARAMETERS}",
        )


def _is_scaling() -> bool:
    return any(one.get_scale() != 1 for one in optimizers.scalers)
