"""The asyncio tasks of one run of a handler, and how they unwind when the run is over.

A wait that has not ended never raises by itself: ``TaskGroup``, ``asyncio.wait`` and ``gather`` would take
that for its end, and the code behind them would run. The tasks around it are cancelled, the outermost first.
"""

from __future__ import annotations

import asyncio
import contextlib
import threading
import weakref
from collections.abc import Callable, Collection, Iterator
from contextvars import ContextVar
from typing import Any, TypeVar

from ._task_graph import Task, Timeout, awaited_by, held_by, is_in_as_completed, timeouts_of
from ._threads import running_loop

Awaited = TypeVar("Awaited")
Loop = asyncio.AbstractEventLoop

# How long the tasks of one level have to cancel those of the next by themselves.
_LEVEL_SECONDS = 0.005

_owner: ContextVar[object] = ContextVar("handler", default=None)


class HandlerTasks:
    def __init__(self) -> None:
        self._main: Task | None = None
        self._thread: threading.Thread | None = None
        self._bare: weakref.WeakSet[Any] = weakref.WeakSet()
        self._awaited: weakref.WeakSet[Task] = weakref.WeakSet()
        self._lock = threading.Lock()
        self._left: dict[Loop, dict[Task, Callable[[], bool]]] = {}

    def enter(self) -> None:
        """Call it in the task or thread of the handler, before that begins."""
        _owner.set(object())
        if running_loop() is None:
            self._thread = threading.current_thread()
        else:
            self._main = asyncio.current_task()

    def bare(self, call: Awaited) -> Awaited:
        """Marks the coroutine of a step or wait. A task that has nothing else needs no look."""
        self._bare.add(call)
        return call

    def is_main(self, task: Task | None) -> bool:
        """Whether the task is the handler's own, or the only one of its ``asyncio.run``."""
        return task is self._main if self._main is not None else len(asyncio.all_tasks()) == 1

    def is_awaited(self, task: Task) -> bool:
        return task is self._main or any(task in awaited_by(other) for other in self._beside(task))

    def was_awaited(self, task: Task) -> bool:
        """Only the tasks of an ``async`` handler can outlast it."""
        return self._main is None or task is self._main or task in self._awaited

    def find_awaited(self, tasks: set[Task]) -> set[Task]:
        """Those that the handler awaits now. ``as_completed`` hides its own, so it stands for all."""
        found = self.awaited_by_main()
        if any(is_in_as_completed(one) for one in found if one.get_coro() not in self._bare):
            found |= tasks
        self._awaited.update(found)
        return found

    def awaited_by_main(self) -> set[Task]:
        """The handler's own task, and those that it waits for, also through others."""
        found: set[Task] = set()
        todo = [self._main] if self._main is not None and self._main.get_loop() is running_loop() else []
        while todo:
            if (task := todo.pop()) not in found:
                found.add(task)
                todo.extend(() if task.get_coro() in self._bare else awaited_by(task))
        return found

    def held_beside(self, task: Task) -> set[Task]:
        """The tasks that the handler may await later."""
        return set(self._beside(task)) if self._main is None else held_by(self._main)

    def timeouts_over(self, waiting: Collection[Task]) -> Iterator[Timeout]:
        """The timeouts of asyncio that are set to end the wait for one of these tasks."""
        for other in self._beside(next(iter(waiting))) if waiting else ():
            yield from (one for one in timeouts_of(other) if not one.tasks.isdisjoint(waiting))

    def unwind(self, task: Task, is_waiting: Callable[[], bool]) -> None:
        """Ends a task whose call will get no answer. Any thread may call it."""
        loop = task.get_loop()
        with self._lock:
            is_first = loop not in self._left
            self._left.setdefault(loop, {})[task] = is_waiting
        if is_first:
            with contextlib.suppress(RuntimeError):
                loop.call_soon_threadsafe(loop.call_later, _LEVEL_SECONDS, self._begin_unwinding, loop)

    def _begin_unwinding(self, loop: Loop) -> None:
        with self._lock:
            left = self._left.pop(loop)
        self._cancel_level(left, set())

    def _cancel_level(self, left: dict[Task, Callable[[], bool]], cancelled: set[Task]) -> None:
        around = {task for task, is_waiting in left.items() if is_waiting()}
        if not around:
            return
        held = {task: held_by(task) for task in self._beside(next(iter(around)))}
        if threading.current_thread() is self._thread:
            # The handler has begun this loop, and cannot return before its main task has ended.
            around |= held.keys()
        while outer := {task for task, inner in held.items() if task not in around and inner & around}:
            around |= outer
        around -= cancelled
        level = around.difference(*(held.get(task, ()) for task in around)) or around
        for task in level:
            task.cancel()
        if level:
            asyncio.get_running_loop().call_later(_LEVEL_SECONDS, self._cancel_level, left, cancelled | level)

    def _beside(self, task: Task) -> list[Task]:
        """The tasks of its loop that the same handler has begun."""
        owner = task.get_context().get(_owner)
        tasks = (one for one in asyncio.all_tasks(task.get_loop()) if one.get_coro() not in self._bare)
        return [one for one in tasks if one.get_context().get(_owner) is owner]
