"""When the steps and waits of one run end, and when its job goes to sleep.

The agent decides and stores their outcomes. The handler gets one at a time, in their stored order, and its
event loop runs as far as it can before the next. Open calls are asked for again after news. When only they
are left, the job goes to sleep, and the agent either aborts the run or wakes it later.
"""

from __future__ import annotations

import asyncio
import copy
import heapq
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from itertools import count
from typing import Any

from ._handler_tasks import HandlerTasks
from ._pace import Pace
from ._replay_grace import ReplayGrace
from ._reports import Reports, promise
from ._step_calls import Call, Failures, RunHost, has_unseen_exception, refusal_of_abandoned
from ._task_graph import Task
from ._threads import running_loop
from ._wait_timeouts import Sleep, WaitTimeouts
from .errors import MyelinError

# A task that has got its outcome ends, or comes to its next call, within so many turns.
_TURNS = 8


class StepScheduler:
    """Any thread may use it."""

    def __init__(self, reports: Reports, host: RunHost, sleep: Sleep) -> None:
        self.tasks = HandlerTasks()
        self._timeouts = WaitTimeouts(self.tasks, sleep)
        self.last_finish: Future[Any] | None = None
        """Ends when the agent has stored the step that has ended last."""
        self._reports = reports
        self._host = host
        self._pace = Pace(self._has_work, self._advance)
        self._lock = self._pace.lock
        # Those whose caller waits for an answer, in the order of the calls.
        self._waiting: dict[Call, None] = {}
        self._open: dict[str, Call] = {}
        self._running: set[Call] = set()
        self._grace = ReplayGrace(self.tasks, self._timeouts, host.loop, self._look_again)
        # The tasks with steps or children that the handler has not been seen to await.
        self._unawaited: set[Task] = set()
        self._is_finishing = False
        self._is_listening = False
        # A heap by stored order. It may still have calls that have left.
        self._ready: list[tuple[int, int, Call, dict[str, Any]]] = []
        self._failures = Failures(self.tasks)
        self._numbers = count()
        self._delivered = 0
        self._progress = 0
        self._has_news = False
        self._has_new_wait = False
        self._is_retry_of_steps = True
        self._retry_ms: int | None = None
        self._draining: Future[None] | None = None
        self._stopped: MyelinError | None = None

    @property
    def is_retrying(self) -> bool:
        return self._retry_ms is not None

    def left_work(self) -> list[Call]:
        """The steps and children that have no outcome, and that the handler has not cancelled."""
        with self._lock:
            steps = [call for call in (*self._waiting, *self._running) if call.has_effect]
            return [call for call in steps if call.state != "ready" and not call.is_unwanted]

    def note_awaited(self) -> None:
        """Call it in the handler's event loop. A task that the handler has once awaited may lose a race."""
        with self._lock:
            if self._unawaited:
                self._unawaited -= self.tasks.find_awaited(self._unawaited)

    async def finish_unawaited(self) -> None:
        """The handler has returned. Waits for the steps and children that it has never awaited, and raises a
        failure of theirs that it has not seen."""
        if self._draining is not None:
            return
        self._is_finishing = True
        while self._stopped is None and not self.is_retrying and (left := self._left_unawaited()):
            await asyncio.wait([asyncio.wrap_future(call.over) for call in left])
            for _ in range(_TURNS):
                await asyncio.sleep(0)
        for task in self._unawaited.copy():
            if has_unseen_exception(task) and isinstance(error := task.exception(), Exception):
                raise error

    def _left_unawaited(self) -> list[Call]:
        with self._lock:
            calls = (call for call in (*self._waiting, *self._running) if call.has_effect)
            left = (call for call in calls if call.task is None or call.task in self._unawaited)
            return [call for call in left if not call.is_unwanted]

    def ask(self, call: Call) -> None:
        with self._lock:
            if self._enter(call) and self._retry_ms is None and self._draining is None:
                self._ask_first(call)
            if call.has_effect and call.task is not None and not self.tasks.was_awaited(call.task):
                self._unawaited.add(call.task)
            self._progress += 1
            self._pace.changed()

    def finish(self, call: Call, action: str, params: dict[str, Any]) -> None:
        """The function of a step has ended. ``action`` is ``finish`` or ``postpone``."""
        with self._lock:
            if self._enter(call):
                self._ask_about(call, action, params)

    def report_seen(self) -> None:
        """Call it before the handler goes on, since that makes the failures final that it has seen."""
        with self._lock:
            for name in self._failures.take_seen():
                self._reports.ask("job-step", action="observe", name=name)

    def retry(self, delay_ms: int, *, is_of_step: bool) -> None:
        with self._lock:
            self._retry_ms = max(self._retry_ms or 0, delay_ms)
            self._is_retry_of_steps &= is_of_step

    def refuse(self, message: str) -> None:
        """Ends the run, whatever the handler catches."""
        self._fail(MyelinError("JOB_INPUT", message, "usage"))

    def leave(self, call: Call) -> None:
        """The call has returned, or its task was cancelled."""
        with self._lock:
            self._forget(call)
            self._progress += 1
            self._pace.changed()
        if not call.over.done():
            call.over.set_result(None)

    def hear(self, *, has_woken: bool = False) -> None:
        """Open calls may have ended."""
        with self._lock:
            self._has_news = True
            if has_woken:
                self._retry_ms, self._is_retry_of_steps = None, True
                self._progress += 1
                self._ask_due()
                for call in [one for one in self._waiting if one.state == "unasked"]:
                    self._ask_first(call)
                self._pace.release()
            self._pace.changed()

    def hold(self, wait: Future[None] | None) -> None:
        """The handler is not idle now, nor before ``wait`` has ended."""

        def release() -> None:
            with self._lock:
                self._pace.release()

        if wait is not None:
            with self._lock:
                self._pace.hold()
            # The reports may hold their own lock when they end the wait.
            wait.add_done_callback(lambda _: self._host.loop.call_soon_threadsafe(release))
        elif self._waiting:
            with self._lock:
                self._pace.changed()

    def close(self, *, has_returned: bool = False) -> None:
        """The handler has ended, so tasks that it has left begin no step, and their waits do not count."""
        with self._lock:
            if has_returned or self._waiting or self._running:
                self._draining = self._draining or promise()

    async def drain(self) -> None:
        """Returns when the steps that run are stored."""
        with self._lock:
            if self._stopped is not None or not self._running:
                return
            self._draining = self._draining or promise()
        await asyncio.wrap_future(self._draining)

    def stop(self, reason: MyelinError) -> None:
        with self._lock:
            self._stopped = self._stopped or reason
            waiting, self._waiting = self._waiting, {}
            for call in waiting:
                if call.task is None:
                    call.answer.set_exception(copy.copy(self._stopped))
                else:
                    self.tasks.unwind(call.task, call.is_unfinished)
            if self._draining is not None and not self._draining.done():
                self._draining.set_result(None)

    def _fail(self, reason: MyelinError) -> None:
        with self._lock:
            if self._stopped is None:
                self._host.loop.call_soon_threadsafe(self._host.abort, reason)
                self.stop(reason)

    def _enter(self, call: Call) -> bool:
        call.answer = promise()
        self._pace.loop = running_loop()
        call.task = asyncio.current_task() if self._pace.loop else None
        self._waiting[call] = None
        if self._stopped is not None:
            self.stop(self._stopped)
        return self._stopped is None

    def _forget(self, call: Call) -> None:
        self._running.discard(call)
        self._waiting.pop(call, None)
        if self._open.get(call.name) is call:
            del self._open[call.name]
        state, call.state = call.state, "over"
        if state in ("open", "running"):
            self._abandon(call)

    def _ask_first(self, call: Call) -> None:
        for cancelled in [one for one in self._open.values() if one.is_cancelled]:
            self._forget(cancelled)
        self.report_seen()
        self._has_new_wait |= call.is_wait
        params, call.params = call.params, {}
        delivered = {"delivered": self._delivered} if call.action == "receive" else {}
        self._ask_about(call, call.action, params | delivered)

    def _ask_about(self, call: Call, action: str, params: dict[str, Any]) -> None:
        call.state = "asked"
        self._send(action, {"name": call.name, **params}, partial(self._take, call, action))

    def _ask_due(self) -> None:
        def ask_again(answer: dict[str, Any]) -> None:
            if answer["isCancelled"] and self._running:
                self._host.cancel()
            for name in answer["due"]:
                if name in self._open:
                    self._ask_about(self._open.pop(name), "again", {})

        self._has_news = False
        self.report_seen()
        self._send("due", {}, ask_again)

    def _abandon(self, call: Call) -> None:
        if self._stopped is None and self._draining is None:
            self._send("abandon", {"name": call.name}, lambda _: None)

    def _send(self, action: str, params: dict[str, Any], take: Callable[[dict[str, Any]], None]) -> None:
        def answered(asked: Future[Any]) -> None:
            with self._lock:
                if isinstance(error := asked.exception(), MyelinError):
                    self._fail(error)
                elif self._stopped is None:
                    take(asked.result() or {})
                self._pace.release()

        self._pace.hold()
        asked = self._reports.ask("job-step", action=action, isLive=True, **params)
        asked.add_done_callback(answered)
        if action == "finish":
            self.last_finish = asked

    def _take(self, call: Call, action: str, answer: dict[str, Any]) -> None:
        self._running.discard(call)
        if answer:
            self._grace.take(answer)
        if call not in self._waiting:
            if "order" not in answer:
                self._abandon(call)
        elif answer.get("isAbandoned") and call.is_wait:
            call.state = "abandoned"
        elif "order" in answer:
            call.state = "ready"
            heapq.heappush(self._ready, (answer["order"], next(self._numbers), call, answer))
        elif "attempt" in answer:
            call.state = "running"
            self._running.add(call)
            del self._waiting[call]
            call.answer.set_result({"attempt": answer["attempt"]})
        else:
            call.state = "open"
            self._open[call.name] = call

    def _has_work(self) -> bool:
        has_work = self._waiting or self._draining or (self._has_news and self._running)
        return self._stopped is None and bool(has_work)

    def _advance(self) -> None:
        while self._ready and self._ready[0][2].state != "ready":
            heapq.heappop(self._ready)
        self.note_awaited()
        is_idle = not (self._ready or self._running)
        is_strict = self._has_new_wait or is_idle
        if self._draining is None and (is_strict or self._timeouts.is_worth_a_look(self._waiting)):
            if self._timeouts.store(self._waiting):
                return self._pace.changed()
            self._has_new_wait = False
            if is_strict and (refusal := self._timeouts.refusal(self._waiting)):
                return self.refuse(refusal)
        if self._has_news and self._draining is None and self._retry_ms is None:
            self._ask_due()
        elif self._stays_awake():
            return
        elif self._ready:
            self._settle(*heapq.heappop(self._ready)[2:])
        elif self._running:
            return
        elif self._draining is None:
            self._sleep()
        elif not self._draining.done():
            self._draining.set_result(None)

    def _stays_awake(self) -> bool:
        """Whether the handler may go on by itself, and the next outcome or the sleep has to wait for that."""
        if self._running or self._draining is not None or self._retry_ms is not None:
            return False
        if any(call.state == "ready" and not self._grace.is_early(one) for *_, call, one in self._ready):
            return False
        if self._is_finishing or not self._grace.lasts(self._progress, self._waiting):
            self._is_listening = False
            return False
        if not self._is_listening:
            # The agent then sends news, although no step is running.
            self._is_listening = True
            self._ask_due()
        return True

    def _look_again(self) -> None:
        with self._lock:
            self._pace.changed()

    def _settle(self, call: Call, outcome: dict[str, Any]) -> None:
        """The next outcome follows when this call leaves."""
        call.state = "over"
        self._delivered += 1
        del self._waiting[call]
        if outcome.get("needsDelivery"):
            self._reports.ask("job-step", action="deliver", name=call.name)
        if outcome.get("isCancelled"):
            self._host.cancel()
        if "code" in outcome:
            self._failures.add(call)
            outcome["name"] = call.name
        call.answer.set_result(outcome)

    def _sleep(self) -> None:
        if self._retry_ms is None and not self._open:
            return self.refuse(refusal_of_abandoned(self._waiting))
        self.report_seen()
        params = {"isResumable": self._host.is_resumable()}
        retry = {"delayMs": self._retry_ms, "isOfSteps": self._is_retry_of_steps}
        # This hold stays until the agent wakes the run.
        self._pace.hold()
        if self._retry_ms is None:
            self._send("suspend", params, lambda _: None)
        else:
            self._send("retry", params | retry, lambda _: None)
