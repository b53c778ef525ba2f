"""What differs between the attempts of a job, and whether the code of its handler depends on that. A run
that has read them outside of a step, or waits for its signal there, cannot go on after a sleep."""

from __future__ import annotations

import contextlib
from collections.abc import Generator
from typing import Any

from . import _tracing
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


def span_facts(queue: str) -> dict[str, str | int]:
    """By the conventions of OpenTelemetry for messaging."""
    return {"messaging.system": "myelin", "messaging.destination.name": queue}


class RunFacts:
    def __init__(self, received: dict[str, Any]) -> None:
        self.signal = RunSignal()
        self._is_read = False
        self._queue: str = received["queue"]
        self._id: str = received["id"]
        self.renew(received)

    def renew(self, received: dict[str, Any]) -> None:
        self.attempt: int = received["attempt"]
        self.fence: int = received["fence"]
        facts = {
            **span_facts(self._queue),
            "messaging.message.id": self._id,
            "myelin.job.attempt": self.attempt,
        }
        self.span = _tracing.begin(f"process {self._queue}", "consumer", received.get("trace"), facts)
        self.trace: str | None = self.span.trace

    def end_span(self, error: BaseException | None = None) -> None:
        """A run that sleeps has no span."""
        span, self.span = self.span, _tracing.NO_SPAN
        span.end(error)

    def read(self) -> RunFacts:
        """For the handler."""
        self._is_read |= current_step.get() is None
        return self

    @property
    def allow_resuming(self) -> bool:
        return not self._is_read and not self.signal.listeners
