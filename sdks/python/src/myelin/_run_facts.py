"""What differs between the attempts of a job, and whether the code of its handler depends on that. A run
that has read them outside of a step, or waits for its signal there, cannot go on after a sleep."""

from __future__ import annotations

import contextlib
from collections.abc import Generator
from typing import Any

from ._step_execution import current_step
from .errors import MyelinError
from .signals import Signal


class RunSignal(Signal):
    def __init__(self) -> None:
        super().__init__()
        self.listeners: set[object] = set()
        """One for each wait outside of a step."""

    def wait(self, timeout: float | None = None) -> bool:
        with self._listening():
            return super().wait(timeout)

    async def _reason(self) -> MyelinError:
        with self._listening():
            return await super()._reason()

    @contextlib.contextmanager
    def _listening(self) -> Generator[None, None, None]:
        listener = object()
        if current_step.get() is None:
            self.listeners.add(listener)
        try:
            yield
        finally:
            self.listeners.discard(listener)


class RunFacts:
    def __init__(self, told: dict[str, Any]) -> None:
        self.signal = RunSignal()
        self._is_read = False
        self.renew(told)

    def renew(self, told: dict[str, Any]) -> None:
        self.attempt: int = told["attempt"]
        self.fence: int = told["fence"]
        self.trace: str | None = told.get("trace")

    def read(self) -> RunFacts:
        """For the handler."""
        self._is_read |= current_step.get() is None
        return self

    @property
    def allow_resuming(self) -> bool:
        return not self._is_read and not self.signal.listeners
