"""What the handler of a job gets."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Generator
from concurrent.futures import Future
from typing import Any

from ._job_values import pack
from ._reports import Reports
from .signals import Signal


class RunningJob:
    """One attempt at a job."""

    __slots__ = (
        *("_reports", "_result", "attempt", "checkpoint", "fence", "id"),
        *("input", "keeper", "queue", "signal", "submitter", "trace"),
    )

    def __init__(self, told: dict[str, Any], signal: Signal, reports: Reports) -> None:
        self.id: str = told["id"]
        self.queue: str = told["queue"]
        self.input: Any = told.get("input")
        self.signal = signal
        """Aborts when the job is cancelled, its time is over, its lease is lost or the worker closes."""
        self.keeper: str = told["from"]
        """The agent that has given this worker the job. Its identity is proved."""
        self.submitter: str = told["submitter"]
        """The agent that has submitted the job, on the word of the keeper."""
        self.attempt: int = told["attempt"]
        """Counts from 1."""
        self.fence: int = told["fence"]
        """Larger than that of each earlier attempt, so that other systems can refuse stale writes."""
        self.checkpoint: Any = told.get("checkpoint")
        """What an earlier attempt has saved last, or None."""
        self.trace: str | None = told.get("trace")
        """The span of this attempt, as the header ``traceparent`` has it."""
        self._reports = reports
        self._result: Any = None

    def __repr__(self) -> str:
        return f"<RunningJob {self.id} of {self.queue!r}, attempt {self.attempt}>"

    def save(self, checkpoint: Any) -> Awaitable[None]:
        """Stores a checkpoint. The next attempt gets it, and its parts follow those yielded before this call.

        In a plain function, it returns when the checkpoint and those parts are on disk. In an ``async``
        one, await it for that.
        """
        saved = self._reports.save(pack("checkpoint", checkpoint))
        if asyncio._get_running_loop() is None:
            saved.result()
        return _Saving(saved)

    def set_result(self, value: Any) -> None:
        """Sets the result of a handler that returns none, as an asynchronous generator has to."""
        self._result = value


class _Saving:
    """Unlike a coroutine, it does its work also if it is never awaited."""

    def __init__(self, saved: Future[None]) -> None:
        self._saved = saved

    def __await__(self) -> Generator[Any, None, None]:
        return asyncio.wrap_future(self._saved).__await__()
