"""What a task that hides each example asks of a worker's functions. PyTorch is loaded only when one comes."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

from ._guard_process import GuardError

if TYPE_CHECKING:
    from ._example_privacy import PrivateSteps


def hides_each_example(parameters: Mapping[str, Any]) -> bool:
    return "exampleNoise" in parameters


def not_private(reason: str) -> GuardError:
    return GuardError("LEARNING_TASK_INVALID", reason, "usage")


def require_opacus() -> type[PrivateSteps]:
    try:
        from ._example_privacy import PrivateSteps
    except ImportError as error:
        hint = 'install it with: pip install "opacus>=1.6,<2"'
        raise not_private(f"this training hides each example, which needs Opacus; {hint}") from error
    return PrivateSteps


class LoopChecked(BaseException):
    """Ends the call of ``train`` that only checks its loop. An ``except Exception`` there lets it pass."""


class PrivateTask:
    def __init__(
        self,
        parameters: Mapping[str, Any],
        weights: Callable[[], Mapping[str, Any]],
        progress: Callable[[float], None],
        only_checks: bool = False,
    ) -> None:
        self._only_checks = only_checks
        self._parameters, self._weights, self._progress = parameters, weights, progress
        self._steps: PrivateSteps | None = None

    def begin(self, *parts: Any) -> tuple[Any, Any]:
        if self._steps is not None:
            raise not_private("the budget covers one call of make_private in a task")
        self._steps = require_opacus()(self._parameters, self._weights(), self._progress, self._only_checks)
        return self._steps.begin(*parts)

    def finish(self, update: Mapping[str, Any]) -> int:
        """Returns the number of examples. One that a loop has counted would tell the sizes of its samples."""
        if self._steps is None:
            raise not_private("this training hides each example, so train has to call task.make_private")
        self._steps.check(update)
        return self._steps.examples

    def close(self) -> None:
        if self._steps is not None:
            self._steps.close()
