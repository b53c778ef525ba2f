"""Timeouts of asyncio around the waits of a handler. Their timers would begin again in each run, and so never
end. That of ``asyncio.wait`` is replaced with a stored sleep, and the others are refused."""

from __future__ import annotations

import asyncio
import hashlib
import math
import weakref
from collections import Counter
from collections.abc import Callable, Collection, Coroutine
from typing import Any

from ._handler_tasks import HandlerTasks
from ._step_calls import Call
from ._task_graph import Task, Timeout
from ._threads import running_loop

Sleep = Callable[[str, int], Coroutine[Any, Any, Any]]
"""Takes a name and a delay in ms."""

# With more open calls, a look before each outcome would make a replay quadratic.
_LOOKED_CALLS_MAX = 64
_NAME_BYTES_MAX = 100


class WaitTimeouts:
    def __init__(self, tasks: HandlerTasks, sleep: Sleep) -> None:
        self._tasks = tasks
        self._sleep = sleep
        self._stored: weakref.WeakSet[asyncio.Future[None]] = weakref.WeakSet()
        self._counts: Counter[str] = Counter()
        self._has_ended = False

    def is_worth_a_look(self, calls: Collection[Call]) -> bool:
        has_ended, self._has_ended = self._has_ended, False
        return has_ended or len(calls) <= _LOOKED_CALLS_MAX

    def store(self, calls: Collection[Call]) -> bool:
        """Whether it has begun a sleep, which the handler's next outcome has to wait for."""
        waits = _names_of_waits(calls)
        for timeout in self._tasks.timeouts_over(waits):
            waiter = _waiter_of(timeout)
            if waiter is not None and waiter not in self._stored and not waiter.done():
                self._replace(timeout, waiter, min(waits[task] for task in timeout.tasks if task in waits))
                return True
        return False

    def is_ticking(self, tasks: Collection[Task]) -> bool:
        """Whether a timer of asyncio is going to end the wait for one of these tasks."""
        return any(_waiter_of(one) not in self._stored for one in self._tasks.timeouts_over(tasks))

    def refusal(self, calls: Collection[Call]) -> str | None:
        waits = _names_of_waits(calls)
        for timeout in self._tasks.timeouts_over(waits):
            if _waiter_of(timeout) is None:
                name = next(waits[task] for task in waits if task in timeout.tasks)
                advice = (
                    "pass timeout to job.receive, time_limit to job.child, or a shorter time to job.sleep"
                )
                return f'a timeout of asyncio cannot end the wait "{name}"; {advice}'
        return None

    def _replace(self, timeout: Timeout, waiter: asyncio.Future[None], wait: str) -> None:
        def ended(sleeping: Task) -> None:
            self._has_ended = True
            if not sleeping.cancelled() and not waiter.done():
                error = sleeping.exception()
                waiter.set_result(None) if error is None else waiter.set_exception(error)

        variables = timeout.wait or {}
        variables["timeout_handle"].cancel()
        self._stored.add(waiter)
        self._counts[wait] += 1
        short = wait if len(wait.encode()) <= _NAME_BYTES_MAX else hashlib.sha256(wait.encode()).hexdigest()
        name, delay_ms = f"myelin timeout {self._counts[wait]} of {short}", variables["timeout"] * 1000
        work = self._sleep(name, max(0, math.ceil(delay_ms)))
        sleeping = timeout.owner.get_context().copy().run(waiter.get_loop().create_task, work)
        sleeping.add_done_callback(ended)
        waiter.add_done_callback(lambda _: sleeping.cancel())


def _names_of_waits(calls: Collection[Call]) -> dict[Task, str]:
    return {call.task: call.name for call in calls if call.is_wait and call.task is not None}


def _waiter_of(timeout: Timeout) -> asyncio.Future[None] | None:
    """None for another kind of timeout, and if this Python's ``asyncio.wait`` is built otherwise."""
    variables = timeout.wait or {}
    waiter = variables.get("waiter")
    is_known = isinstance(waiter, asyncio.Future) and hasattr(variables.get("timeout_handle"), "cancel")
    is_usable = (
        is_known and timeout.owner.get_loop() is running_loop() and math.isfinite(variables["timeout"])
    )
    return waiter if is_usable else None
