"""What the handler of a job gets."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable, Generator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from typing import Any

from . import _tracing
from ._call_names import CallNames
from ._calls import given
from ._job_values import pack, pack_or_refuse, span, span_from
from ._msgpack import encode
from ._queue_contracts import Queue, as_input_error, queue_parts
from ._reports import Reports
from ._run_facts import RunFacts
from ._step_execution import current_step
from ._steps import Steps, value_of
from ._threads import running_loop
from .errors import MyelinError
from .signals import Signal


@dataclass(frozen=True)
class JobMessage:
    """A message whose signature, and the right of whose sender, the agent has checked."""

    value: Any
    sender: str


class RunningJob:
    """One run of a job's handler. Its steps and waits (docs/guides/jobs/workflows.md) block in a plain
    function, and have to be awaited in an ``async`` one. Each needs a name that is unique in its job."""

    __slots__ = (
        *("_facts", "_names", "_reports", "_result", "_steps"),
        *("checkpoint", "id", "input", "keeper", "labels", "queue", "submitter"),
    )

    def __init__(self, told: dict[str, Any], facts: RunFacts, reports: Reports, steps: Steps) -> None:
        self.id: str = told["id"]
        self.queue: str = told["queue"]
        self.input: Any = told.get("input")
        self.labels: dict[str, str] = told.get("labels", {})
        """The ``labels`` of ``submit``, on the word of the keeper. Empty if the job has none."""
        self.keeper: str = told["from"]
        """The agent that has given this worker the job. Its identity is proved."""
        self.submitter: str = told["submitter"]
        """The agent that has submitted the job, on the word of the keeper."""
        self.checkpoint: Any = told.get("checkpoint")
        """What an earlier attempt has saved last, or None."""
        # An attempt that begins at a checkpoint does not repeat the calls before it, so they count apart.
        self._names = CallNames(encode(self.checkpoint))
        self._facts = facts
        self._reports = reports
        self._steps = steps
        self._result: Any = None

    def __repr__(self) -> str:
        return f"<RunningJob {self.id} of {self.queue!r}, attempt {self._facts.attempt}>"

    @property
    def signal(self) -> Signal:
        """Is set when the job is cancelled, its time is over, its lease is lost or the worker closes. In a
        step, it is also set at the ``time_limit`` of that step. In a clean-up, a cancellation is left out."""
        step = current_step.get()
        return self._facts.signal if step is None else step.signal

    @property
    def attempt(self) -> int:
        """Counts from 1."""
        return self._facts.read().attempt

    @property
    def step_attempt(self) -> int | None:
        """Counts the attempts of the step that reads it from 1. It is None outside of a step."""
        step = current_step.get()
        return None if step is None else step.attempt

    @property
    def fence(self) -> int:
        """Larger than that of each earlier attempt, so that other systems can refuse stale writes."""
        return self._facts.read().fence

    @property
    def trace(self) -> str | None:
        """The span of this attempt, as the header ``traceparent`` has it."""
        return self._facts.trace

    def save(self, checkpoint: Any) -> Awaitable[None]:
        """Stores a checkpoint. The next attempt gets it, and its parts follow those yielded before this call.

        In a plain function, it returns when the checkpoint and those parts are on disk. In an ``async``
        one, await it for that.
        """
        self._steps.scheduler.report_seen()
        packed = pack("checkpoint", checkpoint)
        self._names.scope = packed.data
        saved = self._reports.save(packed)
        self._steps.scheduler.hold(saved)
        if running_loop() is None:
            saved.result()
        return _Saving(saved)

    def step(self, name: str, work: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        """Calls ``work`` with the arguments, stores its result and returns the stored copy. Later runs get
        that copy without the call. A step that was cut off before it was stored runs again.

        A generator yields parts of the job first. An asynchronous one has the list of them as its result.
        Raises ``JOB_STEP`` if ``work`` raises in its last attempt, or gives a value that cannot be stored.
        The ``__cause__`` is the stored copy of the exception.
        """
        return self._steps.step(name, partial(work, *args, **kwargs), {})

    def with_options(
        self,
        *,
        attempts: int | None = None,
        backoff: float | timedelta | None = None,
        time_limit: float | timedelta | None = None,
        rate_limit: str | None = None,
        is_clean_up: bool = False,
    ) -> StepsWithOptions:
        """Options for steps, as in ``job.with_options(attempts=3).step("plan", ask, job.input)``.

        :param attempts: how often the step may fail before the handler sees that.
        :param backoff: the delay after its first failure, which doubles with each.
        :param time_limit: how long one attempt of the step may run.
        :param rate_limit: the name of a queue whose rate limit each attempt counts against.
        :param is_clean_up: the step also runs after a cancellation, if the worker has ``cleans_up``.
        """
        options = given(attempts=attempts, rateLimit=rate_limit, isCleanUp=is_clean_up or None)
        with self._steps.checking("with_options"):
            options |= given(backoffMs=span(_seconds(backoff)))
            options |= given(timeLimitMs=span_from(0.001, "time_limit", _seconds(time_limit)))
        return StepsWithOptions(self._steps, options)

    def sleep(self, name: str, time: float | timedelta | datetime) -> Any:
        """Sleeps for so many seconds, or until a time, without a slot. The handler may then begin again."""
        with self._steps.checking("sleep"):
            if isinstance(time, datetime):
                params = {"untilMs": max(0, math.ceil(time.timestamp() * 1000))}
            else:
                params = {"delayMs": _delay_ms(time)}
        return self._steps.wait("sleep", name, params)

    def receive(
        self,
        name: str,
        *,
        type: str | None = None,
        question: Any = None,
        choices: Sequence[str] | None = None,
        senders: Sequence[str] | None = None,
        timeout: float | timedelta | None = None,
    ) -> Any:
        """Sleeps until the job has a message, and returns it as a ``JobMessage``, or None after ``timeout``.

        :param type: the default is the name of the wait.
        :param question: what is to be decided. An ``answer`` signs it, and counts for no other question.
        :param choices: the only values that the wait takes. The dashboard shows them as buttons.
        :param senders: the ids of the agents whose message counts. By default, the roles decide.
        """
        with self._steps.checking("receive"):
            timeout_ms = span(_seconds(timeout))
            named = [senders] if isinstance(senders, str) else senders
            if named is not None and not named:
                raise ValueError("senders must have the id of an agent, or be None")
            offered = choices if choices is None or isinstance(choices, str) else list(choices)
            params = {"options": given(type=type, choices=offered, timeoutMs=timeout_ms, **{"from": named})}
            asked = {} if question is None else {"value": pack("question", question)}
        return self._steps.wait("receive", name, params | asked, _message_from)

    def child(
        self,
        name: str,
        queue: Queue,
        input: Any = None,
        *,
        priority: int | None = None,
        delay: float | None = None,
        attempts: int | None = None,
        backoff: float | None = None,
        time_limit: float | None = None,
        affinity: str | None = None,
        ordering_key: str | None = None,
    ) -> Any:
        """Starts a child job once, sleeps until it has ended, and returns its result. Raises ``JOB_DEAD`` or
        ``JOB_CANCELLED`` if there is none. The options are those of ``submit``."""
        options = given(priority=priority, attempts=attempts, affinity=affinity, orderingKey=ordering_key)
        with self._steps.checking("child"):
            options |= given(delayMs=span(delay), backoffMs=span(backoff))
            options |= given(timeLimitMs=span_from(0.001, "time_limit", time_limit))
            queue, contract = queue_parts(queue)
            value, misfit = input, None
            try:
                with as_input_error():
                    value = contract._dump("input", input) if contract else input
            except MyelinError as error:
                # A child that has started keeps its input, and only the agent knows whether it has.
                value, misfit = None, f"child: {error.message}"
        params = {"queue": queue, "value": pack_or_refuse("input", value), "options": options}
        params |= given(error=misfit)
        params |= given(trace=_tracing.active())
        if contract is None:
            return self._steps.wait("child", name, params)
        return self._steps.wait(
            "child", name, params, lambda end: contract._parse("output", value_of(end), "result")
        )

    def retry_after(self, seconds: float | timedelta) -> Any:
        """Ends this run, and begins the handler again after up to a day, at no cost in attempts. A step that
        calls it is unwound by a ``BaseException``, and runs again."""
        with self._steps.checking("retry_after"):
            delay_ms = _delay_ms(seconds)
        return self._steps.retry(delay_ms)

    def set_result(self, value: Any) -> None:
        """Sets the result of a handler that returns none, as an asynchronous generator has to."""
        self._result = value


class StepsWithOptions:
    """What ``job.with_options`` returns. You can use it for any number of steps."""

    def __init__(self, steps: Steps, options: dict[str, Any]) -> None:
        self._steps = steps
        self._options = options

    def step(self, name: str, work: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        """Works as ``job.step`` does."""
        return self._steps.step(name, partial(work, *args, **kwargs), self._options)


def _seconds(time: Any) -> Any:
    return time.total_seconds() if isinstance(time, timedelta) else time


def _delay_ms(time: float | timedelta) -> int:
    try:
        return math.ceil(float(_seconds(time)) * 1000)
    except TypeError, ValueError, OverflowError:
        raise ValueError(f"a delay must be a number of seconds or a timedelta, not {time!r}") from None


def _message_from(outcome: dict[str, Any]) -> JobMessage | None:
    value = value_of(outcome)
    return JobMessage(value, outcome["from"]) if outcome.get("from") else None


class _Saving:
    """Unlike a coroutine, it does its work also if it is never awaited."""

    def __init__(self, saved: Future[None]) -> None:
        self._saved = saved

    def __await__(self) -> Generator[Any, None, None]:
        return asyncio.wrap_future(self._saved).__await__()
