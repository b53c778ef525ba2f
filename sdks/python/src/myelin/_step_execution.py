"""One call of the function of a step, with its time limit. A thread cannot be ended from outside, so a plain
function whose time is over only gets a signal, and the handler goes on without it."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import inspect
from collections.abc import Awaitable, Callable, Generator
from concurrent.futures import Future
from contextvars import ContextVar, copy_context
from dataclasses import dataclass
from functools import partial
from typing import Any

from ._call_names import CallNames
from ._job_values import pack_or_refuse
from ._loop_steps import LoopSteps
from ._msgpack import Packed
from ._parts import pump
from ._step_rules import StepRules
from ._threads import Threads
from .errors import MyelinError
from .signals import Signal

current_step: ContextVar[StepExecution | None] = ContextVar("step", default=None)
"""The step whose function is calling."""

CallPlain = Callable[[Callable[[], Any]], Awaitable[Any]]

_NO_LOOP = ("no running event loop", "There is no current event loop")


class Asleep(BaseException):
    """Unwinds a step that has called ``retry_after``, or the thread of a handler whose job sleeps."""


class AsyncStep(Exception):
    """A plain handler has no event loop for what the function of its step has returned."""


class NeedsLoop(RuntimeError):
    """Another attempt would repeat what the function has done so far, and fail at the same line."""


@dataclass(frozen=True)
class StepWork:
    function: Callable[[], Any]
    add: Callable[[Packed], Future[None] | None]
    """Takes a part, and returns what to wait for before the next."""
    threads: Callable[[], Threads]
    time_limit_ms: int | None
    is_clean_up: bool
    rules: StepRules


class StepExecution:
    def __init__(self, name: str, work: StepWork, attempt: int, signal: Signal) -> None:
        self.names = CallNames(name)
        self.work = work
        self.attempt = attempt
        self.signal = signal
        self.is_postponed = False
        """Whether the function has called ``retry_after``, so that its end does not count."""
        self.is_over = False
        self.is_abandoned = False
        """Whether the function may go on although its step has ended."""

    def run_plainly(self) -> Any:
        limit_ms = self.work.time_limit_ms
        if limit_ms is None:
            return self._call_plainly()
        working = self._in_thread(self._call_plainly)
        if not concurrent.futures.wait([working], limit_ms / 1000).done:
            raise self._run_out_of_time()
        return _unpacked(working.result())

    async def run(self, in_loop: LoopSteps, *, is_in_own_task: bool) -> Any:
        limit_ms, rules = self.work.time_limit_ms, self.work.rules
        call_plain: CallPlain = in_loop.call if is_in_own_task else in_loop.call_beside_tasks
        if limit_ms is not None or (rules.uses_threads and not is_in_own_task):
            call_plain = self._off_loop
        # If the worker cleans up, the signal has to end the step, and not its handler.
        if limit_ms is None and not rules.cleans_up:
            return await self._call(call_plain)
        working = asyncio.ensure_future(self._call(call_plain))
        stopping = asyncio.ensure_future(self.signal)
        working.add_done_callback(lambda _: working.cancelled() or working.exception())
        limit = None if limit_ms is None else limit_ms / 1000
        try:
            done, _ = await asyncio.wait({working, stopping}, timeout=limit, return_when="FIRST_COMPLETED")
        except asyncio.CancelledError:
            await _ended(working)
            raise
        finally:
            stopping.cancel()
        if not done:
            working.cancel()
            raise self._run_out_of_time()
        if not working.done():
            await _ended(working)
        if working.cancelled():
            self.signal.raise_if_set()
        return working.result()

    async def stream(self, part: Any) -> None:
        """Adds a part to the job, which is stored with this step."""
        room = self._add(part)
        await (asyncio.sleep(0) if room is None else asyncio.wrap_future(room))

    def _run_out_of_time(self) -> MyelinError:
        text = f"it has run for longer than its time limit of {self.work.time_limit_ms} ms"
        self.is_abandoned = True
        self.signal.set(MyelinError("JOB_TIME_LIMIT", text, "usage"))
        return MyelinError("JOB_TIME_LIMIT", text, "usage")

    def _call_plainly(self) -> Any:
        given = self.work.function()
        if inspect.isawaitable(given) or inspect.isasyncgen(given):
            if inspect.iscoroutine(given):
                given.close()
            raise AsyncStep
        return self._stream_plainly(given) if inspect.isgenerator(given) else given

    async def _call(self, call_plain: CallPlain) -> Any:
        function = self.work.function
        is_async = inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)
        given = function() if is_async else await call_plain(function)
        if inspect.isgenerator(given):
            return await self._await_thread(partial(self._stream_plainly, given))
        if not inspect.isasyncgen(given):
            return await given if inspect.isawaitable(given) else given
        parts = []
        async with contextlib.aclosing(given):
            async for part in given:
                parts.append(part)
                await self.stream(part)
        return parts

    async def _off_loop(self, function: Callable[[], Any]) -> Any:
        try:
            return await self._await_thread(function)
        except RuntimeError as error:
            if not str(error).startswith(_NO_LOOP):
                raise
            why = "time_limit, parallel_steps or cleans_up gives a plain function a thread"
            raise NeedsLoop(f"{why}, which has no event loop; make the function async") from error

    async def _await_thread(self, function: Callable[[], Any]) -> Any:
        working = self._in_thread(function)
        try:
            return _unpacked(await asyncio.wrap_future(working))
        except asyncio.CancelledError:
            self.is_abandoned = True
            reason, limit_ms = self.signal.reason, self.work.time_limit_ms
            if reason is not None and reason.code == "JOB_CANCELLED":
                # A clean-up must not overtake the work that it undoes.
                await asyncio.wait({asyncio.wrap_future(working)}, timeout=limit_ms and limit_ms / 1000)
            raise

    def _in_thread(self, function: Callable[[], Any]) -> Future[tuple[Any, BaseException | None]]:
        """The future has a result and an exception, since that of asyncio cannot carry each exception."""
        ending: Future[tuple[Any, BaseException | None]] = Future()

        def work() -> None:
            if not self.is_over and ending.set_running_or_notify_cancel():
                try:
                    ending.set_result((function(), None))
                except BaseException as error:
                    ending.set_result((None, error))

        self.work.threads().submit(partial(copy_context().run, work))
        return ending

    def _stream_plainly(self, parts: Generator[Any, Any, Any]) -> Any:
        return pump(parts, self._add)

    def _add(self, part: Any) -> Future[None] | None:
        self.signal.raise_if_set()
        if self.is_postponed:
            raise Asleep
        return self.work.add(pack_or_refuse("part", part))


def _unpacked(ending: tuple[Any, BaseException | None]) -> Any:
    result, error = ending
    if error is not None:
        raise error
    return result


async def _ended(task: asyncio.Future[Any]) -> None:
    """Cancels the task, and lets its ``finally`` run."""
    task.cancel()
    await asyncio.wait({task})
