"""How long a run waits for a handler that awaits what the journal does not have, such as a timer."""

from __future__ import annotations

import asyncio
import contextlib
import math
import time
from collections.abc import Callable, Collection
from typing import Any

from ._handler_tasks import HandlerTasks
from ._step_calls import Call
from ._task_graph import OutsideWait, Task, outside_wait_of
from ._threads import running_loop
from ._wait_timeouts import WaitTimeouts

# In seconds, for a handler that awaits none of its calls. The last three may depend on one of those.
_BY_WAIT: dict[OutsideWait, float] = {"asyncio": math.inf, "library": 60, "lock": 60, "event": 1}
# For a branch beside an awaited call, and for a task that nothing awaits yet. Those may never end.
_BESIDE_CALL = 10.0
_IN_BACKGROUND = 1.0
_EXTERNAL = {"asyncio", "library"}
# The least and the longest pause between two looks at the tasks.
_LOOK_SECONDS = (0.01, 1.0)


class ReplayGrace:
    """Its callers hold the lock of the scheduler."""

    def __init__(
        self,
        tasks: HandlerTasks,
        timeouts: WaitTimeouts,
        loop: asyncio.AbstractEventLoop,
        look_again: Callable[[], None],
    ) -> None:
        self._tasks = tasks
        self._timeouts = timeouts
        self._loop = loop
        self._look_again = look_again
        self._unreached: int | None = None
        self._grace = 0.0
        self._key: int | None = None
        self._start = 0.0
        self._is_look_due = False

    def take(self, answer: dict[str, Any]) -> None:
        """Each answer about a call names the first stored call that the handler has not come to."""
        self._unreached = answer.get("unreachedIndex")
        self._grace = answer.get("graceMs", 0) / 1000

    def is_early(self, outcome: dict[str, Any]) -> bool:
        """Whether an earlier run has made a call before this outcome that this run has yet to make."""
        return self._unreached is not None and self._unreached < outcome.get("index", math.inf)

    def lasts(self, progress: int, calls: Collection[Call]) -> bool:
        """Whether the run still waits. It does so once for each missing call, and otherwise for each step."""
        key = -1 - progress if self._unreached is None else self._unreached
        if key != self._key:
            self._key, self._start = key, time.monotonic()
        waited = time.monotonic() - self._start
        if waited >= self._limit(calls):
            return False
        if not self._is_look_due:
            self._is_look_due = True
            pause = min(max(waited / 8, _LOOK_SECONDS[0]), _LOOK_SECONDS[1])
            with contextlib.suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._loop.call_later, pause, self._look)
        return True

    def _look(self) -> None:
        self._is_look_due = False
        self._look_again()

    def _limit(self, calls: Collection[Call]) -> float:
        loop = running_loop()
        waiting = {call.task for call in calls if call.task is not None and call.task.get_loop() is loop}
        if not waiting:
            return self._grace
        ready = {call.task for call in calls if call.state == "ready" and call.task in waiting}
        if self._timeouts.is_ticking([task for task in waiting if task in ready]):
            return math.inf
        return max(self._grace, self._limit_of_tasks(waiting))

    def _limit_of_tasks(self, waiting: set[Task]) -> float:
        awaited = self._tasks.awaited_by_main()
        outside = {wait for task in awaited - waiting if (wait := outside_wait_of(task))}
        if outside and awaited.isdisjoint(waiting):
            return max(_BY_WAIT[wait] for wait in outside)
        if outside & _EXTERNAL:
            return _BESIDE_CALL
        others = self._tasks.held_beside(next(iter(waiting))) - awaited - waiting
        if any(outside_wait_of(task) in _EXTERNAL for task in others):
            return _IN_BACKGROUND if self._unreached is None else _BESIDE_CALL
        return 0
