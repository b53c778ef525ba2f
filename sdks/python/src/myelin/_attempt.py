"""One run of a job's handler, from the agent's offer to ``job-finish``.

A plain function or generator runs in one thread from its first line to its last. A coroutine or asynchronous
generator runs in one task, which an abort cancels. The run ends only when the handler has, ``finally``
included, because until then it keeps its slot among those of ``concurrency``.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
import subprocess
import threading
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Generator
from concurrent.futures import Future
from contextvars import ContextVar, copy_context
from dataclasses import dataclass
from functools import partial
from typing import Any

from ._callbacks import in_thread, passable
from ._calls import call
from ._child import mark_logged, until
from ._failures import reason_of, stack_of
from ._job_values import Unstorable, pack_or_refuse
from ._link import Link
from ._msgpack import Packed
from ._parts import pump
from ._reports import Reports
from ._run_facts import RunFacts
from ._step_calls import Blocking, RunHost
from ._step_execution import current_step
from ._step_rules import StepRules
from ._steps import Steps, calls_behind
from ._threads import Threads
from .errors import AgentGone, MyelinError, Refused
from .running_job import RunningJob

log = logging.getLogger("myelin")

JobHandler = Callable[[RunningJob], Any]
Spawn = Callable[[Coroutine[Any, Any, Any]], Awaitable[Any]]
"""Runs a coroutine in the event loop for handlers."""

# How long an asynchronous generator may keep its loop busy, and the turns of that loop in which a part then
# leaves or an abort arrives.
_BUSY_SECONDS = 0.005
_TURNS = 4
# The return codes after SIGINT and SIGTERM, and how much later than a subprocess its worker may get them.
_INTERRUPTIONS = (-2, -15, 130, 143)
_SIGNAL_LAG_SECONDS = 1

current: ContextVar[Attempt | None] = ContextVar("attempt", default=None)
"""The attempt whose handler is calling."""


@dataclass(frozen=True)
class WorkerFacts:
    rules: StepRules
    is_closing: Callable[[], bool]
    can_spare_thread: Callable[[], bool]
    """Whether a further plain handler may stay in memory while its job sleeps."""
    blocking: Blocking


class Attempt:
    def __init__(self, link: Link, received: dict[str, Any], worker: WorkerFacts) -> None:
        self._worker = worker
        self._link = link
        self._run: int = received["run"]
        self._stack_separator: str = received["stackSeparator"]
        self._shares_stacks: bool = received.get("sharesStacks", True)
        self._names_failed_calls: bool = received.get("stepsVersion", 1) >= 2
        self._reports = Reports(link, self._run, self.abort)
        self._facts = RunFacts(received)
        host = RunHost(
            link.loop,
            worker.rules,
            self.abort,
            self._clean_up,
            self._is_resumable,
            worker.blocking,
        )
        self._steps = Steps(received, self._reports, host, self._facts.signal)
        self._scheduler = self._steps.scheduler
        self.job = RunningJob(received, self._facts, self._reports, self._steps)
        self._aborted: MyelinError | None = None
        self._task: asyncio.Task[Any] | None = None
        self.is_dropped = False
        """Whether the worker's channel has ended, so that the agent has given the job back."""
        self.is_stalled = False
        """Whether nothing works on the job at the moment, so that a drain need not wait for it."""
        self.has_thread = False
        self.is_asleep = False
        """Whether the run stays in memory, without a slot, while its job sleeps."""

    @property
    def is_aborted(self) -> bool:
        return self._aborted is not None

    async def run(self, handler: JobHandler, threads: Threads, spawn: Spawn) -> None:
        current.set(self)
        current_step.set(None)
        ending: dict[str, Any]
        try:
            with self._facts.span.activate():
                self._parse_input()
                ending = {"result": self._pack_result(await self._work(handler, threads, spawn))}
            self._facts.end_span()
        except Exception as error:
            is_asleep = self._aborted is not None and self._aborted.code == "JOB_ASLEEP"
            self._facts.end_span(None if is_asleep else error)
            if isinstance(error, subprocess.CalledProcessError) and error.returncode in _INTERRUPTIONS:
                await self._hand_over_if_closing()
            ending = self._failure(error)
            # Steps beside the one that has failed are paid for, so they are stored.
            await self._scheduler.drain()
        ended = MyelinError("JOB_LOST", "the attempt has ended", "recoverable")
        self._scheduler.stop(ended)
        self._steps.close()
        await self._reports.flush()
        if self._aborted is not None:
            ending = {"error": self._aborted.message, "isFinal": self._aborted.code == "JOB_INPUT"}
        self._reports.stop(ended)
        if self.is_dropped:
            return
        try:
            await call(self._link, "job-finish", {"run": self._run, **ending})
        except MyelinError as error:
            if "result" in ending and not isinstance(error, AgentGone):
                refusal = self._failure(Unstorable(f"the result cannot be stored: {error.message}"))
                with contextlib.suppress(MyelinError):
                    await call(self._link, "job-finish", {"run": self._run, **refusal})

    def _parse_input(self) -> None:
        if contract := self._worker.rules.contract:
            self.job.input = contract._parse("input", self.job.input)

    def _pack_result(self, result: Any) -> Packed:
        contract = self._worker.rules.contract
        is_checked = contract is not None and self._aborted is None and not self._scheduler.is_retrying
        return pack_or_refuse(
            "result", contract._dump("output", result, "result") if contract and is_checked else result
        )

    def parent_on(self, link: Link) -> str | None:
        """The ``parent`` of a wait on that connection."""
        return self.job.id if link is self._link else None

    async def _hand_over_if_closing(self) -> None:
        """The signal that stops a service reaches its subprocesses too. The job is not at fault then."""
        if self._aborted is None and await until(self._worker.is_closing, _SIGNAL_LAG_SECONDS):
            self.is_stalled = True
            await self.job.signal

    def hear(self, received: dict[str, Any]) -> None:
        """Takes what the agent says about this run, other than an abort."""
        if received["kind"] == "asleep":
            self.is_asleep = True
            self._facts.end_span()
        elif received["kind"] == "awake":
            self.is_asleep = False
            self._facts.renew(received)
            self._scheduler.hear(has_woken=True)
        elif received["kind"] == "news":
            self._scheduler.hear()

    def _is_resumable(self) -> bool:
        return self._facts.allow_resuming and (not self.has_thread or self._worker.can_spare_thread())

    def _clean_up(self) -> None:
        reason = MyelinError("JOB_CANCELLED", f"the job {self.job.id} was cancelled", "usage")
        self._steps.set_signals(reason, spares_clean_ups=True)

    def abort(self, reason: MyelinError) -> None:
        if self._aborted is not None:
            return
        if isinstance(reason, AgentGone):
            # A report that is in flight can learn of the end before the worker does.
            reason = MyelinError("JOB_CLOSED", "its worker has stopped", "usage")
        self._aborted = reason
        self._steps.set_signals(reason)
        if (task := self._task) is not None:
            with contextlib.suppress(RuntimeError):
                task.get_loop().call_soon_threadsafe(self._cancel)
        self._scheduler.stop(reason)
        self._reports.stop(reason)

    def _cancel(self) -> None:
        if self._task is not None and self._task is not self._link.closer:
            self._task.cancel()

    async def _work(self, handler: JobHandler, threads: Threads, spawn: Spawn) -> Any:
        if inspect.iscoroutinefunction(handler) or inspect.isasyncgenfunction(handler):
            result = handler(self.job)
        else:
            result = await self._in_thread(partial(self._work_plainly, handler), threads)
        if inspect.isawaitable(result) or inspect.isasyncgen(result):
            result, error = await spawn(self._work_in_task(result))
            if error is not None:
                raise error
        if inspect.isgenerator(result):
            result = await self._in_thread(partial(self._stream_plainly, result), threads)
        await self._scheduler.finish_unawaited()
        self._steps.check_return()
        return self.job._result if result is None else result

    async def _in_thread(self, work: Callable[[], Any], threads: Threads) -> Any:
        def begin() -> Any:
            self.is_stalled, self.has_thread = False, True
            self._scheduler.tasks.enter()
            return work()

        self.is_stalled = True
        return await in_thread(partial(copy_context().run, begin), threads)

    def _work_plainly(self, handler: JobHandler) -> Any:
        result = handler(self.job) if self._aborted is None else None
        return self._stream_plainly(result) if inspect.isgenerator(result) else result

    def _stream_plainly(self, parts: Generator[Any, Any, Any]) -> Any:
        return pump(parts, self._add, lambda: self._aborted is not None)

    async def _work_in_task(self, work: Any) -> tuple[Any, Exception | None]:
        """Gives a result or an error. It takes the cancellation, so that its caller sees the true end."""
        self._task = asyncio.current_task()
        self._scheduler.tasks.enter()
        try:
            if self._aborted is not None and inspect.iscoroutine(work):
                work.close()
                return None, None
            result = await work if inspect.isawaitable(work) else work
            result = await self._stream(result) if inspect.isasyncgen(result) else result
            # A generator is the rest of the handler, and may call steps.
            if not inspect.isgenerator(result):
                self._task = asyncio.current_task()
                await self._scheduler.finish_unawaited()
                self._task = None
                await self._steps.end_tasks()
            return result, None
        except BaseException as error:
            if isinstance(error, KeyboardInterrupt) and threading.current_thread() is threading.main_thread():
                raise
            return None, passable(error)
        finally:
            self._task = None
            self._scheduler.close()

    async def _stream(self, parts: AsyncGenerator[Any, Any]) -> Any:
        busy_until = 0.0
        try:
            while self._aborted is None and (part := await anext(parts, parts)) is not parts:
                if (room := self._add(part)) is not None:
                    await asyncio.wrap_future(room)
                if time.monotonic() >= busy_until:
                    for _ in range(_TURNS):
                        await asyncio.sleep(0)
                    busy_until = time.monotonic() + _BUSY_SECONDS
        finally:
            # A cancellation that is still on its way must not interrupt the generator's ``finally``.
            self._task = None
            await parts.aclose()

    def _add(self, part: Any) -> Future[None] | None:
        room = self._reports.add(pack_or_refuse("part", part))
        self._scheduler.hold(room)
        return room

    def _failure(self, error: Exception) -> dict[str, Any]:
        text, is_refusal = reason_of(error, with_causes=self._shares_stacks), isinstance(error, Refused)
        if self._aborted is None and (not is_refusal or isinstance(error, Unstorable)):
            mark_logged(self.job.id, text)
            if is_refusal:
                log.error("%r has failed: %s", self.job, text)
            else:
                log.error("%r has failed", self.job, exc_info=error)
        if self._shares_stacks and not is_refusal:
            text += self._stack_separator + stack_of(error)
        failed_calls = {"failedCalls": calls_behind(error)} if self._names_failed_calls else {}
        return {"error": text, "isFinal": is_refusal, **failed_calls}
