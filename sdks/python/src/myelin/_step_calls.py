"""The calls that a handler makes for its steps and waits, and what it may not do with them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, field
from typing import Any, Literal

from ._handler_tasks import HandlerTasks
from ._reports import promise
from ._step_rules import StepRules
from ._task_graph import Task
from .errors import MyelinError

State = Literal["unasked", "asked", "open", "running", "ready", "abandoned", "over"]
"""``abandoned`` is a wait that an earlier run has cancelled, so it never ends."""

Blocking = Callable[[], AbstractAsyncContextManager[None]]
"""Surrounds a function that blocks the event loop of the agent, so that its worker keeps its jobs."""


@dataclass(eq=False)
class Call:
    name: str
    action: str
    params: dict[str, Any] = field(default_factory=dict)
    state: State = "unasked"
    answer: Future[dict[str, Any]] = field(default_factory=promise)
    """Gets the outcome, or the ``attempt`` of a step that has to run."""
    task: Task | None = None
    waiter: asyncio.Future[dict[str, Any]] | None = None
    over: Future[None] = field(default_factory=promise)
    """Ends when its caller has left it."""

    @property
    def is_wait(self) -> bool:
        return self.action in ("sleep", "receive", "child")

    @property
    def has_effect(self) -> bool:
        return self.action in ("begin", "child")

    @property
    def is_cancelled(self) -> bool:
        """True from the call of ``cancel``, although the task learns of it only in its next turn."""
        return self.waiter is not None and self.waiter.cancelled()

    @property
    def is_unwanted(self) -> bool:
        """The same for a step that may be running."""
        return self.is_cancelled or (self.task is not None and self.task.cancelling() > 0)

    def next_answer(self) -> asyncio.Future[dict[str, Any]]:
        self.waiter = asyncio.wrap_future(self.answer)
        return self.waiter

    def is_unfinished(self) -> bool:
        return self.state != "over"


@dataclass(frozen=True)
class RunHost:
    """What the steps of a run need of its attempt."""

    loop: asyncio.AbstractEventLoop
    """That of the agent, in which ``abort`` is called."""
    rules: StepRules
    abort: Callable[[MyelinError], None]
    cancel: Callable[[], None]
    """Tells the handler that it only cleans up."""
    is_resumable: Callable[[], bool]
    blocking: Blocking


class Failures:
    """A failure is final once the handler has seen it and goes on. It may lie unseen in a task."""

    def __init__(self, tasks: HandlerTasks) -> None:
        self._tasks = tasks
        self._unreported: list[tuple[str, Task | None]] = []

    def add(self, call: Call) -> None:
        task = None if call.task is None or self._tasks.is_awaited(call.task) else call.task
        self._unreported.append((call.name, task))
        if task is not None:
            # The handler may get it in a later run, so asyncio must not log it as lost.
            task.add_done_callback(has_unseen_exception)

    def take_seen(self) -> Iterator[str]:
        unreported, self._unreported = self._unreported, []
        for name, task in unreported:
            if task is not None and has_unseen_exception(task):
                self._unreported.append((name, task))
            else:
                yield name


def refusal_of_abandoned(calls: Iterable[Call]) -> str:
    name = next((call.name for call in calls if call.state == "abandoned"), "")
    mend = "give it a new name, or retry the job from that wait"
    return f'an earlier run has cancelled the wait "{name}", and this one still needs it; {mend}'


def has_unseen_exception(task: Task) -> bool:
    """An exception that was raised again has a further frame at the head of its traceback."""
    error = task.exception() if task.done() and not task.cancelled() else None
    frames = None if error is None else error.__traceback__
    return frames is not None and frames.tb_frame.f_code is getattr(task.get_coro(), "cr_code", None)
