"""``agent.jobs`` for programs without asyncio."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Generator
from typing import TYPE_CHECKING, Any, Unpack

from . import job, jobs, workers
from ._attempt import JobHandler, current
from ._interrupts import interrupts
from ._job_values import span
from ._loop import NotRunning
from ._queue_contracts import Queue
from ._twin import Twin, blocking
from .job import JobEvent, OnRewind, SignedResult
from .jobs import Function, WorkOptions
from .signals import Signal

if TYPE_CHECKING:
    from .sync import Agent


class Job(Twin[job.Job], of=job.Job):
    """Has the methods of ``myelin.Job``, and ``for`` reads its parts.

    A thread cannot be cancelled as a task can, so a wait raises the reason of its ``signal`` when that is
    set. In the handler of a job, the default is the signal of that job.
    """

    id: str
    queue: str

    status = blocking(job.Job.status)
    send = blocking(job.Job.send)
    history = blocking(job.Job.history)
    export = blocking(job.Job.export)
    waits = blocking(job.Job.waits)
    answer = blocking(job.Job.answer)
    cancel = blocking(job.Job.cancel)
    retry = blocking(job.Job.retry)
    delete = blocking(job.Job.delete)

    def result(self, timeout: float | None = None, *, signal: Signal | None = None) -> Any:
        return self.signed_result(timeout, signal=signal).value

    def signed_result(self, timeout: float | None = None, *, signal: Signal | None = None) -> SignedResult:
        signed: SignedResult = self._wait(lambda: self._inner.signed_result(timeout), signal)
        return signed

    def __iter__(self) -> Generator[Any, None, None]:
        return self.parts()

    def parts(
        self, *, on_rewind: OnRewind | None = None, timeout: float | None = None, signal: Signal | None = None
    ) -> Generator[Any, None, None]:
        for event in self.events(timeout=timeout, signal=signal):
            if event.kind == "part":
                yield event.value
            else:
                self._inner._rewind(event.index, on_rewind)

    def events(
        self, *, after: str | None = None, timeout: float | None = None, signal: Signal | None = None
    ) -> Generator[JobEvent, None, None]:
        # Whole pages cross between the threads, which is many times faster than single parts.
        pages = self._inner._pages(after, timeout)
        try:
            while (page := self._wait(lambda: anext(pages, None), signal)) is not None:
                yield from page
        finally:
            self._bridge.discard(pages)

    def _wait(self, begin: Callable[[], Awaitable[Any]], signal: Signal | None) -> Any:
        attempt = current.get()
        return self._bridge.run(_unless(signal or (attempt.job.signal if attempt else None), begin))


class Worker(Twin[workers.Worker], of=workers.Worker):
    queue: str

    def close(self, drain: float = workers.DRAIN_SECONDS) -> None:
        """Takes no more jobs. Those that still run after ``drain`` seconds go to other workers."""
        with contextlib.suppress(NotRunning):
            self._bridge.run(self._inner.aclose(drain))

    def __exit__(self, *how: Any) -> None:
        with contextlib.suppress(NotRunning):
            super().__exit__(*how)


class Jobs(Twin[jobs.Jobs]):
    """Has the methods of ``myelin.jobs.Jobs``."""

    def __init__(self, agent: Agent) -> None:
        super().__init__(agent._bridge, agent._inner.jobs)
        self._agent = agent
        bridge = self._bridge
        self._inner._spawn = lambda work: bridge.callbacks.wait(work)

    submit = blocking(jobs.Jobs.submit, Job)
    get = blocking(jobs.Jobs.get, Job)
    list = blocking(jobs.Jobs.list)
    queues = blocking(jobs.Jobs.queues)
    delete = blocking(jobs.Jobs.delete)
    pause = blocking(jobs.Jobs.pause)
    resume = blocking(jobs.Jobs.resume)
    set_rate_limit = blocking(jobs.Jobs.set_rate_limit)
    replay = blocking(jobs.Jobs.replay)
    drain = blocking(jobs.Jobs.drain)

    def worker(self, queue: Queue, **options: Unpack[WorkOptions]) -> Callable[[Function], Function]:
        """Decorator for the handler of a queue; see ``work``."""
        declare = self._inner.worker(queue, **options)

        def decorate(handler: Function) -> Function:
            if not self._bridge.is_running:
                return declare(handler)
            self.work(queue, handler, **options)
            return handler

        return decorate

    def work(self, queue: Queue, handler: JobHandler, **options: Unpack[WorkOptions]) -> Worker:
        """Calls ``handler`` for each job of the queue. A handler of any kind may call the agent."""
        return Worker(self._bridge, self._bridge.run(self._inner.work(queue, handler, **options)))

    def serve(self, *, drain: float = workers.DRAIN_SECONDS) -> None:
        """Starts the agent and works until Ctrl-C, SIGTERM or ``close``, also over restarts of a shared
        agent. After a signal, running jobs have ``drain`` seconds, or until the next. Closes the agent."""
        span(drain)
        with interrupts() as asked, self._agent, contextlib.suppress(NotRunning):
            self._bridge.run(self._inner._serve(asked, drain))


async def _unless(signal: Signal | None, begin: Callable[[], Awaitable[Any]]) -> Any:
    if signal is None:
        return await begin()
    signal.raise_if_set()
    work, stop = asyncio.ensure_future(begin()), asyncio.ensure_future(signal)
    try:
        await asyncio.wait({work, stop}, return_when=asyncio.FIRST_COMPLETED)
        if not work.done():
            signal.raise_if_set()
        return work.result()
    finally:
        work.cancel()
        stop.cancel()
