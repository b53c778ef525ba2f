"""Jobs: long work that streams its output, can be cancelled and survives restarts
(docs/guides/jobs/queues.md).
Times are in seconds. ``at`` names where a queue lives; the default is the setting ``jobs.at``, or this agent.
"""

from __future__ import annotations

import asyncio
import builtins
import logging
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, TypedDict, TypeVar, Unpack

from . import _fork, _tracing
from ._attempt import JobHandler, Spawn
from ._calls import call, given
from ._interrupts import interrupts
from ._job_values import pack, span, span_from
from ._queue_contracts import Queue, as_input_error, queue_parts
from ._queue_status import QueueStatus as QueueStatus
from ._queue_status import QueueWorker as QueueWorker
from ._queue_status import queue_from
from ._run_facts import span_facts
from ._step_rules import StepRules
from .errors import AgentGone, MyelinError
from .job import Job, JobState, JobStatus, status_from
from .workers import DRAIN_SECONDS, GRACE_SECONDS, LEASE_SECONDS, Terms, Worker, WorkerSession

if TYPE_CHECKING:
    from .agent import Agent

log = logging.getLogger("myelin")

# How long a stopped tool call, or an agent that closes, waits for the keeper to confirm the cancellation.
STOP_SECONDS = 2.0

Function = TypeVar("Function", bound=JobHandler)


class WorkOptions(TypedDict, total=False):
    """The options of ``work`` and ``worker``."""

    concurrency: int
    """How many jobs run at once. The default is 1."""
    at: str | None
    grace: float
    """How long a handler keeps its slot after its signal is set. The default is 5."""
    lease: float | None
    """The jobs go to other workers if this program stands still for so long. The default is 30. Pass None
    if a handler blocks the event loop, or holds the GIL, for longer."""
    keep_runs: float
    """How long a long run stays in memory while its job sleeps, so that it need not be replayed. Its ``with``
    and ``finally`` wait meanwhile. The default is 0."""
    cleans_up: bool
    """A cancellation does not abort the handler. Its steps and waits raise ``JOB_CANCELLED``, and only steps
    with ``is_clean_up`` still run."""
    version: int
    """New jobs go to the highest version among the workers, and stay with it from their first step or wait.
    The default is 1."""
    skips_time: bool
    """For tests: sleeps, timeouts and the delays between attempts of steps pass at once."""
    parallel_steps: bool
    """Plain functions that an ``async`` handler runs as steps in other tasks, as under ``gather``, get
    threads. Otherwise they run in the event loop, one after the other. The default is ``cleans_up``."""


class Jobs:
    """``agent.jobs``"""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._spawn: Spawn = asyncio.ensure_future
        self._sessions: dict[WorkerSession, Worker] = {}
        self._failures: set[asyncio.Future[None]] = set()
        self._tool_calls: set[Callable[[], asyncio.Future[None]]] = set()
        """Each stops the job of a tool call that is in progress."""
        _fork.watch(self)

    def forked(self) -> None:
        _fork.keep(self._sessions, self._failures, self._tool_calls)
        self._sessions, self._failures, self._tool_calls = {}, set(), set()

    # Submitting

    async def submit(
        self,
        queue: Queue,
        input: Any = None,
        *,
        at: str | None = None,
        priority: int | None = None,
        delay: float | None = None,
        attempts: int | None = None,
        backoff: float | None = None,
        time_limit: float | None = None,
        keep: float | None = None,
        idempotency_key: str | None = None,
        labels: Mapping[str, str] | None = None,
        affinity: str | None = None,
        ordering_key: str | None = None,
        cron: str | None = None,
        time_zone: str | None = None,
        trace: str | None = None,
        timeout: float | None = None,
    ) -> Job:
        """Returns when the job is on the disk of its keeper. Raises ``JOB_INPUT`` for a bad value or option,
        ``JOB_FULL`` if the store is full, and ``JOB_UNREACHABLE`` after ``timeout``.

        :param queue: a name, or a contract, which checks the input and parses the result.
        :param input: None, bool, int, float, str, bytes, and lists and dicts of them.
        :param priority: higher ones run first. The default is 0.
        :param attempts: how often the handler may fail. The default is 5. Lost and closed workers are
            counted apart, but with 1 the job runs at most once.
        :param backoff: the delay after the first failure, which doubles with each. The default is 1.
        :param time_limit: how long one attempt may run.
        :param keep: how long the job is kept after its end. The default is seven days.
        :param idempotency_key: while a job with this key is kept, you get it in place of a new one.
            The agents that may manage the queue share their keys.
        :param labels: texts by which lists show the job, and searches find it.
        :param affinity: jobs with the same key go to the same worker.
        :param ordering_key: jobs of the queue with the same key run one at a time, in order.
        :param cron: makes the job a schedule, which starts a copy of it at these times until it is deleted.
            It needs an ``idempotency_key``. The default for ``time_zone`` is UTC.
        :param trace: the ``traceparent`` of the span that leads to the job. The default is the active span.
        :param timeout: how long to try to reach the keeper. The default is 30.
        """
        name, contract = queue_parts(queue)
        with as_input_error():
            packed = pack("input", contract._dump("input", input) if contract else input)
        params = given(queue=name, input=packed, at=at, priority=priority, attempts=attempts)
        params |= given(delayMs=span(delay), backoffMs=span(backoff), keepMs=span_from(1, "keep", keep))
        params |= given(timeLimitMs=span_from(0.001, "time_limit", time_limit))
        params |= given(idempotencyKey=idempotency_key, affinity=affinity, labels=_copy(labels))
        params |= given(orderingKey=ordering_key, cron=cron, timeZone=time_zone)
        with _tracing.begin(f"send {name}", "producer", trace, span_facts(name)) as sending:
            submitted = await self._call("job-submit", timeout, **params, trace=sending.trace)
        return Job(self._agent, submitted["id"], name, at, contract)

    async def get(self, id: str, *, at: str | None = None, timeout: float | None = None) -> Job:
        """Returns the handle of a job that was submitted earlier. Raises ``JOB_UNKNOWN``."""
        return Job(self._agent, id, (await self._call("job-status", timeout, id=id, at=at))["queue"], at)

    async def list(
        self,
        queue: str | None = None,
        *,
        state: JobState | None = None,
        before: str | None = None,
        limit: int | None = None,
        search: str | None = None,
        idempotency_key: str | None = None,
        labels: Mapping[str, str] | None = None,
        version: int | None = None,
        at: str | None = None,
        timeout: float | None = None,
    ) -> builtins.list[JobStatus]:
        """Returns the newest jobs, 100 unless you set ``limit``. ``before`` is the last id of the page
        before. Raises ``JOB_UNREACHABLE`` after ``timeout``.

        :param search: whole words of the key and the labels, or the start or the end of the id.
        :param version: only jobs that have not ended, and need a worker of this version.
        """
        which = given(queue=queue, state=state, before=before, limit=limit, at=at, version=version)
        which |= given(search=search, idempotencyKey=idempotency_key, labels=_copy(labels))
        return [status_from(one) for one in (await self._call("job-list", timeout, **which))["jobs"]]

    async def queues(
        self, *, at: str | None = None, timeout: float | None = None
    ) -> builtins.list[QueueStatus]:
        """Returns the counts and workers of each queue. Raises ``JOB_UNREACHABLE`` after ``timeout``."""
        return [queue_from(one) for one in (await self._call("job-queues", timeout, at=at))["queues"]]

    async def delete(
        self,
        *,
        queue: str | None = None,
        state: JobState | None = None,
        older_than: float | None = None,
        at: str | None = None,
        timeout: float | None = None,
    ) -> int:
        """Deletes the jobs that fit all given filters, and returns their number. Raises ``JOB_INPUT``
        without a filter, or for the state ``running``.

        :param state: without it, only jobs that have ended are deleted.
        :param older_than: the age counts from the end of a job, or else from its submission.
        """
        which = given(queue=queue, state=state, olderThanMs=span(older_than))
        if not which:
            message = "pass queue, state or older_than; older_than=0 deletes all jobs that have ended"
            raise MyelinError("JOB_INPUT", message, "usage")
        return int((await self._call("job-delete", timeout, at=at, **which))["deleted"])

    async def pause(self, queue: str, *, at: str | None = None, timeout: float | None = None) -> None:
        """Stops the queue from starting jobs. It still accepts them, and running ones finish. Raises
        ``JOB_FORBIDDEN`` if this agent may not manage the queue."""
        await self._call("job-pause", timeout, queue=queue, at=at)

    async def resume(self, queue: str, *, at: str | None = None, timeout: float | None = None) -> None:
        """Lets a paused queue start jobs again. Raises what ``pause`` would."""
        await self._call("job-resume", timeout, queue=queue, at=at)

    async def set_rate_limit(
        self,
        queue: str,
        starts: int | None,
        period: float = 60,
        *,
        at: str | None = None,
        timeout: float | None = None,
    ) -> None:
        """Limits how many runs of the queue start in any period, for all its workers. Retries and wake-ups
        count too. None removes the limit. Raises what ``pause`` would."""
        limit = None if starts is None else {"starts": starts, "periodMs": span_from(0.1, "period", period)}
        await self._call("job-limit", timeout, queue=queue, limit=limit, at=at)

    async def _call(self, method: str, timeout: float | None, **params: Any) -> Any:
        return await call(self._agent.link, method, given(**params, timeoutMs=span(timeout)))

    # Working

    def worker(self, queue: Queue, **options: Unpack[WorkOptions]) -> Callable[[Function], Function]:
        """Decorator for the handler of a queue, which works whenever the agent runs; see ``work``."""
        params, rules = _work_terms(queue, **options)

        def decorate(handler: Function) -> Function:
            life = self._agent._life
            if life.is_started:
                raise RuntimeError("the agent is running; use: await agent.jobs.work(queue, handler)")
            life.declared.append(self._worker(handler, params, rules)._open)
            return handler

        return decorate

    async def work(self, queue: Queue, handler: JobHandler, **options: Unpack[WorkOptions]) -> Worker:
        """Calls ``handler`` with a ``RunningJob`` for each job of the queue. What it returns is the result,
        and a generator yields parts first. ``raise myelin.Refused(reason)`` fails without another attempt.

        A plain function or generator runs in a thread. When the job is aborted, its ``signal`` is set, a
        generator is closed at its next ``yield``, and the task of an ``async`` handler is cancelled.
        """
        return await self._worker(handler, *_work_terms(queue, **options))._start()

    async def replay(self, queue: Queue, handler: JobHandler, exported: str) -> None:
        """Replays a job of ``job.export()`` against a handler, to test before a deploy that the new code fits
        it. No step runs and nothing is stored, but the code outside of steps does run. Raises
        ``JOB_CONFLICT`` if the handler does not come to all stored steps and waits, or fails where the job
        has not."""
        if not isinstance(exported, str):
            raise MyelinError("JOB_INPUT", "pass the text of job.export() as a str", "usage")
        params, rules = _work_terms(queue, cleans_up=True, lease=None, keep_runs=0)
        terms = Terms(handler, params | {"replayOf": exported}, self._spawn, rules)
        session = await WorkerSession.open(terms, self._agent.link)
        try:
            await session.reading
        finally:
            session.stop()
        await session.settle()
        if session.failure is not None:
            raise session.failure
        if not session.is_complete:
            raise AgentGone("the agent has stopped during the replay")

    async def serve(self, *, drain: float = DRAIN_SECONDS) -> None:
        """Starts the agent and works until Ctrl-C, SIGTERM or ``close``, also over restarts of a shared
        agent. After a signal, running jobs have ``drain`` seconds, or until the next. Closes the agent."""
        span(drain)
        with interrupts() as asked:
            try:
                await self._serve(asked, drain)
            finally:
                await self._agent.close()

    async def drain(self, timeout: float = DRAIN_SECONDS) -> None:
        """Closes all workers. Jobs that still run after ``timeout`` are aborted, and go to others."""
        await asyncio.gather(*(worker.aclose(timeout) for worker in {*self._here().values()}))

    def _worker(self, handler: JobHandler, params: dict[str, Any], rules: StepRules) -> Worker:
        if not callable(handler):
            raise TypeError(f"the handler must be a function, not {type(handler).__name__}")
        return Worker(self._agent._life, Terms(handler, params, self._spawn, rules), self._opened)

    def _opened(self, session: WorkerSession, worker: Worker) -> None:
        def ended(_: object) -> None:
            for failed in self._failures:
                if session.failure is not None and not failed.done():
                    failed.set_exception(session.failure)

        session.reading.add_done_callback(ended)
        self._sessions = self._here() | {session: worker}

    def _here(self) -> dict[WorkerSession, Worker]:
        """Without those that are over, or that an earlier ``asyncio.run`` has left."""
        loop, sessions = asyncio.get_running_loop(), self._sessions.items()
        return {one: worker for one, worker in sessions if one.offers.link.loop is loop and not one.is_over}

    async def _serve(self, asked: Future[None], drain: float) -> None:
        failed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._failures.add(failed)
        ends = {asyncio.ensure_future(self._agent.serve_forever()), asyncio.wrap_future(asked), failed}
        try:
            done, _ = await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
        finally:
            self._failures.discard(failed)
            for end in ends:
                end.cancel()
        for end in done:
            end.result()
        if asked.done():
            if running := sum(session.running for session in self._sessions):
                log.warning("waiting up to %g s for running jobs (%d); Ctrl-C aborts them", drain, running)
            await self._agent._drain(drain)

    def _stop(self) -> None:
        """Closes the workers at once. The agent takes one that ends with its connection for lost."""
        for session in self._here():
            session.stop()

    async def _stop_tool_calls(self) -> None:
        if stopping := {stop() for stop in self._tool_calls.copy()}:
            await asyncio.wait(stopping, timeout=STOP_SECONDS)

    async def _settle(self) -> None:
        """After the agent has closed, lets the handlers clean up."""
        self._stop()
        if sessions := self._here():
            await asyncio.gather(*(session.settle() for session in sessions))


def _work_terms(
    queue: Queue,
    *,
    concurrency: int = 1,
    at: str | None = None,
    grace: float = GRACE_SECONDS,
    lease: float | None = LEASE_SECONDS,
    keep_runs: float = 0,
    cleans_up: bool = False,
    version: int | None = None,
    skips_time: bool = False,
    parallel_steps: bool | None = None,
) -> tuple[dict[str, Any], StepRules]:
    """The parameters of ``job-work``, and what only this package needs to know."""
    name, contract = queue_parts(queue)
    if not isinstance(name, str):
        raise TypeError('the queue must be a text or a contract, as in: @agent.jobs.worker("summarise")')
    lease_ms = span_from(0.2, "lease", lease)
    params = given(queue=name, concurrency=concurrency, at=at, graceMs=span(grace), leaseMs=lease_ms)
    params |= given(keepRunsMs=span(keep_runs), cleansUp=cleans_up or None, skipsTime=skips_time or None)
    params |= given(version=version)
    return params, StepRules(cleans_up, parallel_steps, contract)


def _copy(labels: Mapping[str, str] | None) -> Any:
    return dict(labels) if isinstance(labels, Mapping) else labels
