"""Which tasks a suspended task waits for, and whether a timeout of asyncio limits that.

asyncio has no call for either, so this follows the coroutines of a task with what ``inspect`` and ``gc``
document. It reads no field of a task or a loop, and so gives the same answers in every event loop.
"""

from __future__ import annotations

import asyncio
import gc
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from types import AsyncGeneratorType, CoroutineType, FrameType, FunctionType, GeneratorType
from typing import Any, Literal, TypeAlias

Task: TypeAlias = "asyncio.Task[Any]"
OutsideWait: TypeAlias = Literal["asyncio", "library", "lock", "event"]
"""A timer, thread or I/O of asyncio, a future of other code, a lock or semaphore, or an event or queue."""

_TIMED_CODES = (asyncio.wait.__code__, asyncio.wait_for.__code__)
_ANYIO = "anyio._backends._asyncio"
# What ``await`` makes of a future or a generator. These types have no public names.
_WRAPPERS = {
    *("FutureIter", "anext_awaitable", "coroutine_wrapper"),
    *("async_generator_asend", "async_generator_athrow"),
}


@dataclass(frozen=True)
class Timeout:
    owner: Task
    tasks: set[Task]
    """Those that it would stop waiting for, including its owner."""
    wait: dict[str, Any] | None
    """For ``asyncio.wait``, the variables of the coroutine in which it waits."""


def awaited_by(task: Task) -> set[Task]:
    """Directly, or through ``gather``, ``wait``, ``wait_for``, ``shield`` or the end of a task group."""
    return _tasks_among(_walk([task.get_coro()], _awaited)) - {task}


def held_by(task: Task) -> set[Task]:
    """Also those that it may await later: the members of its groups, and the tasks in its variables."""
    return _tasks_among(_walk([task.get_coro()], _held)) - {task}


def is_in_as_completed(task: Task) -> bool:
    return any(
        _is_of(frame, "asyncio.tasks") and frame.f_code.co_name == "_wait_for_one" for frame in _frames(task)
    )


def outside_wait_of(task: Task) -> OutsideWait | None:
    """None if it waits for tasks."""
    frames = _frames(task)
    if task.done() or not frames or awaited_by(task) or is_in_as_completed(task):
        return None
    inner = frames[-1]
    if not _is_of(inner, "asyncio.locks", "asyncio.queues"):
        return "asyncio" if inner.f_globals.get("__package__") == "asyncio" else "library"
    if inner.f_code.co_name == "acquire":
        return "lock"
    # The sockets of AnyIO wait in an event.
    return "library" if any(_is_of(frame, _ANYIO) for frame in frames) else "event"


def timeouts_of(task: Task) -> Iterator[Timeout]:
    for timed in filter(_has_timeout, _walk([task.get_coro()], _awaited)):
        inner = _walk(
            [timed], lambda one: [one.get_coro()] if isinstance(one, asyncio.Task) else _awaited(one)
        )
        is_wait = isinstance(timed, CoroutineType) and timed.cr_code is asyncio.wait.__code__
        frame = _suspension(timed.cr_await)[0] if is_wait else None
        yield Timeout(task, _tasks_among(inner) | {task}, frame and dict(frame.f_locals))


def _frames(task: Task) -> list[FrameType]:
    """Those in which it is suspended, the innermost last."""
    inner = _walk([task.get_coro()], lambda one: _awaited(one) if _is_wrapper(one) else _suspension(one)[1:])
    return [frame for one in inner if (frame := _suspension(one)[0]) is not None]


def _is_of(frame: FrameType, *modules: str) -> bool:
    return frame.f_globals.get("__name__") in modules


def _is_wrapper(one: Any) -> bool:
    return type(one).__name__ in _WRAPPERS


def _tasks_among(things: Iterable[Any]) -> set[Task]:
    return {one for one in things if isinstance(one, asyncio.Task)}


def _walk(starts: Iterable[Any], inner: Callable[[Any], Iterable[Any]]) -> Iterator[Any]:
    todo = list(starts)
    seen: dict[int, Any] = {}
    while todo:
        if id(one := todo.pop()) not in seen:
            seen[id(one)] = one
            yield one
            todo.extend(inner(one))


def _suspension(one: Any) -> tuple[FrameType | None, Any]:
    """The frame of a coroutine or generator, and what it awaits."""
    if isinstance(one, CoroutineType):
        return one.cr_frame, one.cr_await
    if isinstance(one, AsyncGeneratorType):
        return one.ag_frame, one.ag_await
    return (one.gi_frame, one.gi_yieldfrom) if isinstance(one, GeneratorType) else (None, None)


def _awaited(one: Any) -> Iterable[Any]:
    frame, awaited = _suspension(one)
    if frame is not None:
        is_of_asyncio = frame.f_globals.get("__package__") == "asyncio"
        return [awaited, *frame.f_locals.values()] if is_of_asyncio else [awaited]
    if isinstance(one, asyncio.Future):
        return () if isinstance(one, asyncio.Task) or one.done() else gc.get_referents(one)
    if isinstance(one, FunctionType):
        # Only a callback links the future of ``shield`` with its task.
        is_of_asyncio = one.__module__ == "asyncio.tasks"
        return gc.get_referents(*one.__closure__ or ()) if is_of_asyncio else ()
    is_open = isinstance(one, (list, set, tuple, dict, asyncio.TaskGroup)) or _is_wrapper(one)
    return gc.get_referents(one) if is_open else ()


def _held(one: Any) -> Iterator[Any]:
    yield from _awaited(one)
    if (frame := _suspension(one)[0]) is not None:
        for value in frame.f_locals.values():
            items = gc.get_referents(value) if isinstance(value, (list, set, tuple, dict)) else [value]
            yield from (item for item in items if isinstance(item, (asyncio.Future, asyncio.TaskGroup)))


def _has_timeout(one: Any) -> bool:
    frame = _suspension(one)[0]
    if frame is None:
        return False
    if frame.f_code in _TIMED_CODES:
        return frame.f_locals["timeout"] is not None
    # Inside ``async with``, a frame keeps the unbound method that ends the block, and its object.
    kept = gc.get_referents(one)
    return any(item is asyncio.Timeout.__aexit__ for item in kept) and any(
        isinstance(item, asyncio.Timeout) and item.when() is not None for item in kept
    )
