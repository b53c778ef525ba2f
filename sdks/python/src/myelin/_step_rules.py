"""The options of a worker that decide where and how its steps run. None means that the program has not
chosen, and so is warned where releases differ."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ._warnings import Code, warn_once
from .contracts import Contract


@dataclass(frozen=True)
class StepRules:
    cleans_up: bool = False
    legacy_steps: bool | None = None
    parallel_steps: bool | None = None
    has_keep_runs: bool = False
    contract: Contract[Any, Any] | None = None

    def __post_init__(self) -> None:
        for name in ("legacy_steps", "parallel_steps"):
            if not isinstance(getattr(self, name), bool | None):
                raise TypeError(f"{name} must be True or False")
        if self.legacy_steps and self.cleans_up:
            raise ValueError("a worker with legacy_steps cannot have cleans_up")

    @property
    def uses_threads(self) -> bool:
        """A step that blocked the event loop would not learn of a cancellation."""
        return self.cleans_up if self.parallel_steps is None else self.parallel_steps

    @property
    def warns_of_blocking(self) -> bool:
        return self.parallel_steps is None and not self.legacy_steps

    def warn(self, code: Code) -> None:
        """Of what ``legacy_steps`` turns off. A worker that cleans up was written for the current rules."""
        if self.legacy_steps is None and not self.cleans_up:
            warn_once(code)
