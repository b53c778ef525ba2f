"""The steps and waits of a handler. In a thread they block, and in an event loop they are coroutines."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
import threading
from collections.abc import Callable, Coroutine, Generator
from concurrent.futures import Future
from functools import partial
from typing import Any

from . import _tracing
from ._failures import chain_of, frames_of, reason_of, stack_of
from ._job_values import Unstorable, pack_or_refuse
from ._loop_steps import LoopSteps
from ._msgpack import Packed
from ._reports import Reports
from ._step_calls import Call, RunHost
from ._step_errors import copy_from, describe
from ._step_execution import Asleep, AsyncStep, NeedsLoop, StepExecution, StepWork, current_step
from ._step_scheduler import StepScheduler
from ._threads import Threads, running_loop
from .errors import MyelinError, Refused
from .signals import Signal

log = logging.getLogger("myelin")

Read = Callable[[dict[str, Any]], Any]

_NESTING = "a step cannot contain another step or a wait"
_FAILED_CALL = "_myelin_failed_call"


class _Retrying:
    """Unlike a coroutine, it need not be awaited."""

    def __init__(self, steps: Steps, call: Call) -> None:
        self._steps = steps
        self._call = call

    def __await__(self) -> Generator[Any, None, Any]:
        return self._steps._wait_in_task(self._call, dict).__await__()


class Steps:
    def __init__(self, received: dict[str, Any], reports: Reports, host: RunHost, signal: Signal) -> None:
        self.scheduler = StepScheduler(reports, host, self._sleep_in_task)
        self._job_id: str = received["id"]
        self._stack_separator: str | None = (
            received.get("stackSeparator") if received.get("sharesStacks", True) else None
        )
        self._reports = reports
        self._host = host
        self._signal = signal
        # It also keeps the parts of a step that has lost its thread from following the end of that step.
        self._lock = threading.Lock()
        self._executions: set[StepExecution] = set()
        self._threads: Threads | None = None
        self._loop_steps = LoopSteps(host, self.scheduler)
        self._has_returned = False
        # The calls of an ``async`` handler that it has not begun to await.
        self._unstarted: dict[Call, Coroutine[Any, Any, Any]] = {}

    def step(self, name: str, function: Callable[[], Any], options: dict[str, Any]) -> Any:
        self._refuse_nesting()
        if options.get("isCleanUp") and not self._host.rules.cleans_up:
            self.scheduler.refuse(f'the clean-up "{name}" needs a worker with the option cleans_up')
        call = Call(name, "begin", {"options": options} if options else {})
        limit_ms, is_clean_up = options.get("timeLimitMs"), bool(options.get("isCleanUp"))
        add = partial(self._add, name)
        work = StepWork(function, add, self._open_threads, limit_ms, is_clean_up, self._host.rules)
        if running_loop() is None:
            return self._step_plainly(call, work)
        return self._awaitable(call, self._step_in_task(call, work))

    def wait(self, action: str, name: str, params: dict[str, Any], read: Read | None = None) -> Any:
        self._refuse_nesting()
        call = Call(name, action, params)
        if running_loop() is not None:
            return self._awaitable(call, self._wait_in_task(call, read or value_of))
        with self._calling(call):
            return (read or value_of)(_blocking(call))

    def retry(self, delay_ms: int) -> Any:
        step = current_step.get()
        if step is not None and step.is_abandoned:
            raise Asleep
        is_of_step = step in self._executions
        self.scheduler.retry(delay_ms, is_of_step=is_of_step)
        if step is not None and is_of_step:
            step.is_postponed = True
            raise Asleep
        call = Call("", "retry")
        if running_loop() is not None:
            return _Retrying(self, call)
        with self._calling(call):
            return _blocking(call)

    async def end_tasks(self) -> None:
        """The handler has returned. Tasks that it has just created or cancelled get a turn, but no step."""
        self.scheduler.close(has_returned=True)
        await asyncio.sleep(0)

    def check_return(self) -> None:
        """Raises if the job would be done without a step that its handler has called."""
        if self.scheduler.is_retrying or self._signal.is_set():
            return
        self._has_returned = True
        left = [call for call, work in self._unstarted.copy().items() if _is_created(work)]
        for call in left:
            self._unstarted.pop(call).close()
        left += self.scheduler.left_work()
        for call in left:
            if call.state == "unasked" and call.has_effect:
                kind = "child" if call.is_wait else "step"
                text = f'the {kind} "{call.name}" has not run, because its handler does not await it'
                log.error("the job %s has failed: %s", self._job_id, text)
                raise Refused(text)

    def set_signals(self, reason: MyelinError, *, spares_clean_ups: bool = False) -> None:
        with self._lock:
            self._signal.set(reason)
            for step in self._executions:
                if not (spares_clean_ups and step.work.is_clean_up):
                    step.signal.set(reason)

    def close(self) -> None:
        if self._threads is not None:
            self._threads.close()

    @contextlib.contextmanager
    def checking(self, method: str) -> Generator[None, None, None]:
        """A malformed argument would recur in each attempt, so it ends the job."""
        try:
            yield
        except (TypeError, ValueError, OverflowError, MyelinError) as error:
            self.scheduler.refuse(f"{method}: {getattr(error, 'message', error)}")
            raise

    def _refuse_nesting(self) -> None:
        """At once, since a plain step of an ``async`` handler cannot await what it calls."""
        step = current_step.get()
        if step is not None and step.is_abandoned:
            raise MyelinError("JOB_INPUT", _NESTING, "usage")
        if step in self._executions:
            self.scheduler.refuse(_NESTING)

    def _awaitable(self, call: Call, work: Coroutine[Any, Any, Any]) -> Coroutine[Any, Any, Any]:
        self._unstarted[call] = work
        return self.scheduler.tasks.bare(work)

    def _sleep_in_task(self, name: str, delay_ms: int) -> Coroutine[Any, Any, Any]:
        return self.scheduler.tasks.bare(
            self._wait_in_task(Call(name, "sleep", {"delayMs": delay_ms}), value_of)
        )

    @contextlib.contextmanager
    def _calling(self, call: Call) -> Generator[None, None, None]:
        self._unstarted.pop(call, None)
        if self._has_returned:
            log.warning(
                "the job %s has ended before its call %r, which does not run", self._job_id, call.name
            )
        try:
            self.scheduler.ask(call)
            yield
        finally:
            self.scheduler.leave(call)

    async def _wait_in_task(self, call: Call, read: Read) -> Any:
        with self._calling(call):
            return read(await call.next_answer())

    def _step_plainly(self, call: Call, work: StepWork) -> Any:
        ending: dict[str, Any] = {}
        with self._calling(call):
            while "attempt" in (answer := _blocking(call)):
                with self._working(call, work, answer["attempt"], ending) as step:
                    ending["value"] = step.run_plainly()
            return self._result_of(call, answer, ending.get("raised"))

    async def _step_in_task(self, call: Call, work: StepWork) -> Any:
        ending: dict[str, Any] = {}
        with self._calling(call):
            while "attempt" in (answer := await call.next_answer()):
                self.scheduler.note_awaited()
                is_main = self.scheduler.tasks.is_main(call.task)
                with self._working(call, work, answer["attempt"], ending) as step:
                    ending["value"] = await step.run(self._loop_steps, is_in_own_task=is_main)
            return self._result_of(call, answer, ending.get("raised"))

    @contextlib.contextmanager
    def _working(
        self, call: Call, work: StepWork, attempt: int, ending: dict[str, Any]
    ) -> Generator[StepExecution, None, None]:
        """Tells the agent the ``value`` that the block sets, or its exception, which is then ``raised``."""
        has_signal = work.is_clean_up or work.time_limit_ms is not None
        step = StepExecution(call.name, work, attempt, Signal() if has_signal else self._signal)
        ending.clear()
        with self._lock:
            self._executions.add(step)
            if self._signal.reason is not None and not work.is_clean_up:
                step.signal.set(self._signal.reason)
        token = current_step.set(step)
        facts: dict[str, str | int] = {"myelin.job.id": self._job_id, "myelin.step.attempt": attempt}
        try:
            with _tracing.begin(f"step {call.name}", "internal", attributes=facts):
                yield step
            params = {} if step.is_postponed else {"value": pack_or_refuse("step result", ending["value"])}
        except BaseException as error:
            is_failure = isinstance(error, Exception)
            if isinstance(error, asyncio.CancelledError) or not (is_failure or step.is_postponed):
                raise
            ending["raised"] = error
            params = {} if step.is_postponed else self._failure(call.name, step, error)
        finally:
            current_step.reset(token)
            with self._lock:
                step.is_over = True
                self._executions.discard(step)
        self.scheduler.finish(call, "finish" if params else "postpone", params)

    def _failure(self, name: str, step: StepExecution, error: BaseException) -> dict[str, Any]:
        if isinstance(error, AsyncStep):
            advice = "make the handler async, or call asyncio.run inside the step"
            self.scheduler.refuse(f'the step "{name}" is async, but its handler is plain; {advice}')
            return {"error": "it is async"}
        text, is_unstorable = reason_of(error, with_causes=False), isinstance(error, Unstorable)
        is_refusal = isinstance(error, Refused) and not is_unstorable
        if not is_refusal and not self._signal.is_set():
            what = "attempt %d of the step %r of the job %s has failed"
            log.warning(
                what, step.attempt, name, self._job_id, exc_info=(type(error), error, frames_of(error))
            )
        if self._stack_separator is not None and not is_refusal:
            text += self._stack_separator + stack_of(error)
        stored = MyelinError("JOB_INPUT", str(error), "usage") if is_unstorable else error
        is_lasting = is_unstorable or isinstance(error, NeedsLoop)
        return {"error": text, "isFinal": is_refusal, "isLasting": is_lasting, "value": describe(stored)}

    def _result_of(self, call: Call, outcome: dict[str, Any], raised: BaseException | None) -> Any:
        if outcome.get("isAbandoned"):
            # A race would have cancelled it again by now, so it was a timeout.
            raise asyncio.TimeoutError(f"{outcome['message']} in an earlier run")
        if "code" not in outcome:
            return outcome.get("value")
        return value_of(outcome, copy_from(outcome.get("value"), raised))

    def _add(self, name: str, part: Packed) -> Future[None] | None:
        with self._lock:
            if current_step.get() not in self._executions:
                raise Asleep
            return self._reports.add(part, name)

    def _open_threads(self) -> Threads:
        with self._lock:
            self._threads = self._threads or Threads()
            return self._threads


def _is_created(work: Coroutine[Any, Any, Any]) -> bool:
    return inspect.getcoroutinestate(work) == inspect.CORO_CREATED


def _blocking(call: Call) -> dict[str, Any]:
    try:
        return call.answer.result()
    except MyelinError as error:
        if error.code == "JOB_ASLEEP":
            raise Asleep from None
        raise


def value_of(outcome: dict[str, Any], cause: BaseException | None = None) -> Any:
    if "code" not in outcome:
        return outcome.get("value")
    message = outcome["message"]
    error = Refused(message) if outcome["isFinal"] else MyelinError(outcome["code"], message, "usage")
    vars(error)[_FAILED_CALL] = outcome["name"]
    raise error from cause


def calls_behind(error: BaseException) -> list[str]:
    """The steps, waits and children whose errors are this one, or its causes."""
    return [vars(one)[_FAILED_CALL] for one in chain_of(error) if _FAILED_CALL in vars(one)]
