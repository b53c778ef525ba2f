"""The handle of a job (docs/guides/jobs/queues.md). It holds no state of the job, so any number of
handles can exist, in any program, and they work again when ``start`` has followed the loss of the agent."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import time
from collections.abc import AsyncGenerator, Callable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Literal

from ._attempt import current
from ._calls import Flow, call, follow, given
from ._job_values import pack, span
from ._queue_contracts import as_input_error
from ._reconnect import REDIAL_SECONDS
from .contracts import Contract
from .errors import MyelinError, is_interruption
from .history import HistoryEntry, entry_from

if TYPE_CHECKING:
    from .agent import Agent

JobState = Literal["waiting", "delayed", "running", "done", "dead", "cancelled"]
OnRewind = Callable[[int], object]


@dataclass(frozen=True)
class JobSleep:
    """The types of the messages, and the number of children, for which a job waits."""

    messages: tuple[str, ...]
    children: int


@dataclass(frozen=True)
class JobStatus:
    """Times are in seconds since 1970, as those of ``time.time``."""

    id: str
    queue: str
    state: JobState
    submitter: str
    worker: str | None
    """The agent of the last attempt."""
    workers: int
    """How many workers of the queue can run the job now. With 0, a waiting job waits for the first."""
    priority: int
    attempt: int
    """How many attempts have begun. It can exceed ``attempts``, because not every attempt counts."""
    attempts: int
    parts: int
    error: str | None
    """Why the last attempt has failed."""
    created: float
    started: float | None
    due: float | None
    """When a delayed job may run."""
    ended: float | None
    expires: float | None
    """When a job that has ended is deleted."""
    trace: str | None
    failures: int = 0
    """How many failures of the handler count against ``attempts``."""
    losses: int = 0
    """How many attempts have ended because their worker was killed, hung or was cut off."""
    handovers: int = 0
    """How many attempts a worker has given back in good order, as in a deploy."""
    stack: str | None = None
    """The stack trace of ``error``, unless the worker keeps it to itself."""
    is_paused: bool = False
    """Whether the queue of the job is paused."""
    steps: int = 0
    """The number of stored steps and of waits that have ended."""
    sleep: JobSleep | None = None
    """What a job that has gone to sleep waits for, apart from ``due``. Its state is ``delayed``."""
    parent: str | None = None
    """The id of the job that has started this one as its child."""
    is_blocked: bool = False
    """Whether an earlier job with its ordering key has not ended."""
    cron: str | None = None
    """The times of a schedule, of which ``due`` is the next."""
    time_zone: str | None = None
    idempotency_key: str | None = None
    labels: Mapping[str, str] | None = field(default=None, hash=False)
    version: int | None = None
    """The version of the workers that it needs, once it has stored a step or a wait."""


@dataclass(frozen=True)
class JobEvent:
    """A part, or a ``rewind``: a later attempt has yielded something else, so keep only the first
    ``index`` parts."""

    kind: Literal["part", "rewind"]
    index: int
    value: Any
    cursor: str
    """Pass it to ``events`` as ``after`` to go on right behind this event."""


@dataclass(frozen=True)
class SignedResult:
    """A result whose signature the agent has checked."""

    value: Any
    worker: str
    proof: bytes


class Job:
    """A submitted job. ``async for`` reads its parts. Leaving a loop or a wait does not cancel it."""

    def __init__(
        self, agent: Agent, id: str, queue: str, at: str | None, contract: Contract[Any, Any] | None = None
    ) -> None:
        self.id = id
        self.queue = queue
        self._agent = agent
        self._at = at
        self._contract = contract
        self._is_cancelled_here = False

    def __repr__(self) -> str:
        return f"<Job {self.id} of {self.queue!r}>"

    async def result(self, timeout: float | None = None) -> Any:
        """Waits for the end, also while the keeper is away. Raises ``MyelinError`` with the code
        ``JOB_DEAD``, ``JOB_CANCELLED``, or ``JOB_TIMEOUT`` and what the job waits for."""
        return (await self.signed_result(timeout)).value

    async def signed_result(self, timeout: float | None = None) -> SignedResult:
        """Waits and raises as ``result`` does, and also returns the worker that has signed the result."""
        span(timeout)
        while True:
            began = time.monotonic()
            try:
                if self._agent._life.is_reconnecting:
                    timeout = await self._await_agent(timeout)
                    began = time.monotonic()
                signed = await self._call("job-result", timeout, parent=self._parent())
                return SignedResult(self._parsed(signed.get("value")), signed["worker"], signed["proof"])
            except MyelinError as error:
                timeout = await self._pause_after(error, timeout, began)

    def __aiter__(self) -> AsyncGenerator[Any, None]:
        return self.parts()

    async def parts(
        self, *, on_rewind: OnRewind | None = None, timeout: float | None = None
    ) -> AsyncGenerator[Any, None]:
        """Yields each part once, from the first. Ends with the job, and raises what ``result`` would.

        :param on_rewind: gets the number of parts that still count when a later attempt has replaced
            the others. Without it, the loop raises ``JOB_REWOUND``.
        :param timeout: how long to wait for each part, and for the end.
        """
        async with contextlib.aclosing(self._pages(None, timeout)) as pages:
            async for page in pages:
                for event in page:
                    if event.kind == "part":
                        yield event.value
                    elif inspect.isawaitable(rewinding := self._rewind(event.index, on_rewind)):
                        await rewinding

    async def events(
        self, *, after: str | None = None, timeout: float | None = None
    ) -> AsyncGenerator[JobEvent, None]:
        """Yields parts and rewinds with cursors, so that you can resume. Raises what ``result`` would."""
        async with contextlib.aclosing(self._pages(after, timeout)) as pages:
            async for page in pages:
                for event in page:
                    yield event

    async def status(self, timeout: float | None = None) -> JobStatus:
        """Returns the state of the job. Raises ``JOB_UNKNOWN`` if it has expired or was deleted."""
        return status_from(await self._call("job-status", timeout))

    async def send(self, type: str, value: Any = None, *, timeout: float | None = None) -> None:
        """Signs a message for the job's ``receive``, and returns when it is stored. Raises ``JOB_CONFLICT``
        if the job has ended."""
        await self._call("job-send", timeout, type=type, value=pack("message", value))

    async def history(
        self, timeout: float | None = None, *, with_results: bool = False
    ) -> list[HistoryEntry]:
        """Returns the steps, waits and children of the job in the order in which they have begun, and the
        messages that no wait has taken. Raises what ``status`` would."""
        params = given(id=self.id, at=self._at, timeoutMs=span(timeout), withResults=with_results)
        pages: Flow[Any] = await follow(self._agent.link, "job-history", params, dict)
        async with pages:
            return [entry_from(one) async for page in pages for one in page["entries"]]

    async def export(self, timeout: float | None = None) -> str:
        """Returns the job with its input and its steps as a text, which ``jobs.replay`` takes in a test.
        Raises ``JOB_FORBIDDEN`` if this agent may not read the input."""
        params = given(id=self.id, at=self._at, timeoutMs=span(timeout))
        pages: Flow[Any] = await follow(self._agent.link, "job-export", params, dict)
        async with pages:
            return "".join([page["text"] async for page in pages])

    async def waits(self, timeout: float | None = None) -> list[HistoryEntry]:
        """Returns the waits of the job that still need a message, with their questions."""
        return [entry_from(one) for one in (await self._call("job-waits", timeout))["waits"]]

    async def answer(
        self,
        wait: HistoryEntry | str,
        value: Any = None,
        *,
        by: str | None = None,
        timeout: float | None = None,
    ) -> None:
        """Signs an answer to one open wait and its question, and returns when it is stored. Pass an entry of
        ``waits`` to answer exactly what you have read, or a name to answer what it asks now. Raises
        ``JOB_CONFLICT`` if the wait is not open, has an answer or asks something else, and ``JOB_INPUT`` for
        a value that is none of its choices.

        :param by: the person who answers, for the history.
        """
        name, digest = (wait.name, wait.digest) if isinstance(wait, HistoryEntry) else (wait, None)
        await self._call("job-answer", timeout, wait=name, digest=digest, by=by, value=pack("message", value))

    async def cancel(self, timeout: float | None = None) -> bool:
        """Aborts the handler. False if the job is done or dead. Loops over this handle then end without
        an error."""
        self._is_cancelled_here = True
        return bool((await self._call("job-cancel", timeout))["state"] == "cancelled")

    async def retry(self, timeout: float | None = None, *, from_step: str | None = None) -> None:
        """Gives a dead or cancelled job all its attempts again. Raises ``JOB_CONFLICT`` if it is done, or has
        no such step.

        :param from_step: this step or wait runs again, with all that have begun after it.
        """
        self._is_cancelled_here = False
        status = await self._call("job-retry", timeout, **{"from": from_step})
        if status["state"] == "done":
            raise MyelinError("JOB_CONFLICT", f"the job {self.id} is done; submit a new one", "usage")

    async def delete(self, timeout: float | None = None) -> None:
        """Deletes the job with its input, parts and result. Raises ``JOB_CONFLICT`` if it is running."""
        await self._call("job-delete", timeout)

    async def _call(self, method: str, timeout: float | None, **more: Any) -> Any:
        params = given(id=self.id, at=self._at, timeoutMs=span(timeout), **more)
        return await call(self._agent.link, method, params)

    def _parsed(self, result: Any) -> Any:
        with as_input_error():
            return self._contract._parse("output", result, "result") if self._contract else result

    def _parent(self) -> str | None:
        """The job whose handler is calling, so that health can tell when a queue waits for itself."""
        attempt = current.get()
        return None if attempt is None else attempt.parent_on(self._agent.link)

    async def _pages(self, after: str | None, timeout: float | None) -> AsyncGenerator[list[JobEvent], None]:
        span(timeout)
        left = timeout
        while True:
            began = time.monotonic()
            try:
                if self._agent._life.is_reconnecting:
                    await self._await_agent(left)
                params = given(id=self.id, at=self._at, after=after, parent=self._parent())
                async with await follow(self._agent.link, "job-events", params, _events_from) as pages:
                    while (page := await pages.next(timeout)) is not None:
                        after = page[-1].cursor if page else after
                        yield page
                        left, began = timeout, time.monotonic()
                    if not pages.is_ended:
                        message = f"the job {self.id} has given no part in {timeout} s; it goes on"
                        raise MyelinError("JOB_TIMEOUT", message, "recoverable")
                return
            except MyelinError as error:
                if error.code == "JOB_CANCELLED" and self._is_cancelled_here:
                    return
                left = await self._pause_after(error, left, began)

    async def _await_agent(self, timeout: float | None) -> float | None:
        """Returns what is left of the timeout."""
        link, began = self._agent.link, time.monotonic()
        if link.is_open:
            return timeout
        try:
            await asyncio.wait_for(link.reached(), timeout)
        except asyncio.TimeoutError:
            message = f"the agent is away; the job {self.id} goes on when it is back"
            raise MyelinError("JOB_TIMEOUT", message, "recoverable") from None
        return _left(timeout, began)

    async def _pause_after(self, error: MyelinError, timeout: float | None, began: float) -> float | None:
        """Raises the error unless the wait can resume. Returns what is left of the timeout."""
        if not (self._agent._life.is_reconnecting and is_interruption(error)):
            raise error
        await asyncio.sleep(REDIAL_SECONDS)
        return _left(timeout, began)

    def _rewind(self, index: int, on_rewind: OnRewind | None) -> object:
        if on_rewind is not None:
            return on_rewind(index)
        what = f"a later attempt of the job {self.id} has replaced its parts from number {index} on"
        raise MyelinError("JOB_REWOUND", f"{what}; read them again, or pass on_rewind", "recoverable")


def status_from(received: dict[str, Any]) -> JobStatus:
    names = ("id", "queue", "state", "submitter", "workers", "priority", "attempt", "attempts", "parts")
    fields = {name: received[name] for name in names}
    fields |= {name: received.get(name) for name in ("worker", "error", "stack", "trace", "parent")}
    fields |= {
        "idempotency_key": received.get("idempotencyKey"),
        "labels": received.get("labels"),
        "version": received.get("version"),
    }
    fields |= {name: received.get(name, 0) for name in ("failures", "losses", "handovers", "steps")}
    if schedule := received.get("schedule"):
        fields |= {"cron": schedule["cron"], "time_zone": schedule["timeZone"]}
    if sleep := received.get("sleep"):
        fields["sleep"] = JobSleep(tuple(sleep["messages"]), sleep["children"])
    for name in ("created", "started", "due", "ended", "expires"):
        ms = received.get(f"{name}Ms")
        fields[name] = None if ms is None else ms / 1000
    return JobStatus(
        **fields, is_paused=received.get("isPaused", False), is_blocked=received.get("isBlocked", False)
    )


def _left(timeout: float | None, began: float) -> float | None:
    return None if timeout is None else max(0, began + timeout - time.monotonic())


def _events_from(received: dict[str, Any]) -> list[JobEvent]:
    return [
        JobEvent(one["kind"], one["index"], one.get("value"), one["cursor"]) for one in received["events"]
    ]
