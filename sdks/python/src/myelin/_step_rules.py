"""The options of a worker that decide where and how its steps run."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .contracts import Contract


@dataclass(frozen=True)
class StepRules:
    cleans_up: bool = False
    parallel_steps: bool | None = None
    contract: Contract[Any, Any] | None = None

    def __post_init__(self) -> None:
        if not isinstance(self.parallel_steps, bool | None):
            raise TypeError("parallel_steps must be True or False")

    @property
    def uses_threads(self) -> bool:
        """A step that blocked the event loop would not learn of a cancellation."""
        return self.cleans_up if self.parallel_steps is None else self.parallel_steps

    @property
    def warns_of_blocking(self) -> bool:
        return self.parallel_steps is None
