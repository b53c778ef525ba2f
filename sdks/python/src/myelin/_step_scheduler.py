"""When the steps and waits of one run end, and when its job goes to sleep.

The agent decides and stores their outcomes. The handler gets one at a time, in their stored order, and its
event loop runs as far as it can before the next. When only open waits are left, the job goes to sleep.
"""

from __future__ import annotations

import asyncio
import contextlib
import copy
import heapq
import threading
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ._reports import Reports, promise
from ._task_state import has_unawaited_exception
from .errors import MyelinError

# An outcome passes through nested tasks and ``gather`` to the handler's next call within so many turns.
_TURNS = 32


@dataclass(eq=False)
class Call:
    name: str
    answer: Future[Any] = field(default_factory=promise)
    """Gets the outcome, or None if the step has to run."""
    task: asyncio.Task[Any] | None = None


class StepScheduler:
    """Any thread may use it."""

    def __init__(
        self, reports: Reports, loop: asyncio.AbstractEventLoop, abort: Callable[[MyelinError], None]
    ) -> None:
        self.running: set[Call] = set()
        self._reports = reports
        self._agent_loop = loop
        self._handler_loop: asyncio.AbstractEventLoop | None = None
        self._abort = abort
        self._lock = threading.RLock()
        self._waiting: set[Call] = set()
        self._ready: dict[Call, dict[str, Any]] = {}
        # A heap by stored order. It may still have calls that have left.
        self._order: list[tuple[int, int, Call]] = []
        self._failed: list[Call] = []
        self._holds = 0
        self._changes = 0
        self._delivered = 0
        self._is_retry_of_steps = True
        self._retry_ms: int | None = None
        self._draining: Future[None] | None = None
        self._stopped: MyelinError | None = None

    def ask(self, call: Call, action: str, **params: Any) -> None:
        with self._lock:
            is_open = self._retry_ms is None and self._draining is None
            if self._enter(call) and (call in self.running if action == "finish" else is_open):
                if action != "finish":
                    self.report_awaited()
                if action == "receive":
                    params["delivered"] = self._delivered
                self._holds += 1
                asked = self._reports.ask("job-step", action=action, name=call.name, **params)
                asked.add_done_callback(partial(self._answered, call, action))

    def report_awaited(self) -> None:
        """Call it before the handler goes on, since that makes the failures final that it has awaited."""
        with self._lock:
            failed, self._failed = self._failed, []
            for call in failed:
                if has_unawaited_exception(call.task):
                    self._failed.append(call)
                else:
                    self._reports.ask("job-step", action="observe", name=call.name)

    def retry(self, call: Call, delay_ms: int, step: Call | None) -> None:
        with self._lock:
            self._enter(call)
            self._retry_ms = max(self._retry_ms or 0, delay_ms)
            self._is_retry_of_steps &= step in self.running
            self.running -= {step}
            self._schedule()

    def refuse(self, call: Call, reason: MyelinError) -> None:
        """Ends the run, whatever the handler catches."""
        with self._lock:
            if self._enter(call):
                self._agent_loop.call_soon_threadsafe(self._abort, reason)
                self.stop(reason)

    def leave(self, call: Call) -> None:
        """The call has returned, or its task was cancelled."""
        with self._lock:
            self.running.discard(call)
            self._waiting.discard(call)
            self._ready.pop(call, None)
            self._schedule()

    def hold(self, wait: Future[None] | None) -> None:
        """The handler is not idle now, nor before ``wait`` has ended."""

        def release() -> None:
            with self._lock:
                self._holds -= 1
                self._schedule()

        if wait is not None:
            with self._lock:
                self._holds += 1
            # The reports may hold their own lock when they end the wait.
            wait.add_done_callback(lambda _: self._agent_loop.call_soon_threadsafe(release))
        elif self._waiting:
            with self._lock:
                self._schedule()

    def close(self) -> None:
        """The handler has ended, so tasks that it has left begin no step, and their waits do not count."""
        with self._lock:
            if self._waiting or self.running:
                self._draining = self._draining or promise()

    async def drain(self) -> None:
        """Returns when the steps that run are stored."""
        with self._lock:
            if self._stopped is not None or not self.running:
                return
            self._draining = self._draining or promise()
        await asyncio.wrap_future(self._draining)

    def stop(self, reason: MyelinError) -> None:
        with self._lock:
            self._stopped = self._stopped or reason
            # The handler gets these in a later run, so asyncio must not log them as lost.
            for call in self._failed:
                if call.task is not None and has_unawaited_exception(call.task):
                    call.task.exception()
            while self._waiting:
                self._waiting.pop().answer.set_exception(copy.copy(self._stopped))
            if self._draining is not None and not self._draining.done():
                self._draining.set_result(None)

    def _enter(self, call: Call) -> bool:
        call.answer = promise()
        self._handler_loop = asyncio._get_running_loop()
        call.task = asyncio.current_task() if self._handler_loop else None
        self._waiting.add(call)
        if self._stopped is not None:
            self.stop(self._stopped)
        return self._stopped is None

    def _answered(self, call: Call, action: str, asked: Future[Any]) -> None:
        with self._lock:
            if isinstance(error := asked.exception(), MyelinError):
                if self._stopped is None:
                    self._agent_loop.call_soon_threadsafe(self._abort, error)
                return
            self._holds -= 1
            if call in self._waiting and asked.result() is not None:
                self._ready[call] = asked.result()
                heapq.heappush(self._order, (asked.result()["order"], self._changes, call))
            elif call in self._waiting and action == "begin":
                self.running.add(call)
                self._waiting.discard(call)
                call.answer.set_result(None)
            self._schedule()

    def _schedule(self) -> None:
        self._changes += 1
        if self._holds > 0 or self._stopped is not None or not (self._waiting or self._draining):
            return
        loop = self._handler_loop
        if loop is None or not loop.is_running():
            self._advance()
            return
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(self._turn, self._changes, _TURNS)

    def _turn(self, changes: int, left: int) -> None:
        with self._lock:
            if changes != self._changes or self._holds > 0 or self._stopped is not None:
                return
            if left > 0:
                asyncio.get_running_loop().call_soon(self._turn, changes, left - 1)
            else:
                self._advance()

    def _advance(self) -> None:
        if self._ready:
            while (call := heapq.heappop(self._order)[2]) not in self._ready:
                pass
            self._settle(call)
        elif self.running:
            return
        elif self._draining is None and self._retry_ms is not None:
            self._end_run("retry", delayMs=self._retry_ms, isOfSteps=self._is_retry_of_steps)
        elif self._draining is None:
            self._end_run("suspend")
        elif not self._draining.done():
            self._draining.set_result(None)

    def _settle(self, call: Call) -> None:
        """The next outcome follows when this call leaves."""
        outcome = self._ready.pop(call)
        self._delivered += 1
        self._waiting.discard(call)
        if outcome["needsDelivery"]:
            self._reports.ask("job-step", action="deliver", name=call.name)
        if "code" in outcome:
            self._failed.append(call)
        call.answer.set_result(outcome)

    def _end_run(self, action: str, **params: Any) -> None:
        self.report_awaited()
        # One hold stays until the agent aborts the run.
        self._holds += 2
        asked = self._reports.ask("job-step", action=action, **params)
        asked.add_done_callback(partial(self._answered, Call(""), action))
