"""Calls the plain functions of steps in the event loop of their handler, which they block meanwhile."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import threading
import time
import weakref
from collections.abc import Callable, Generator
from typing import Any

from ._step_calls import RunHost
from ._step_scheduler import StepScheduler
from ._warnings import is_given, warn_once

# A function that returns sooner does not hold up the tasks beside it enough for a warning.
_BLOCKING_SECONDS = 0.05
# Nor does one that returns sooner than this make a timeout late.
_LATE_SECONDS = 0.002
# An expired timeout reaches its task through nested tasks and ``gather`` within so many turns.
_TURNS = 16


class LoopSteps:
    """Those of one run."""

    def __init__(self, host: RunHost, scheduler: StepScheduler) -> None:
        self._host = host
        self._scheduler = scheduler
        # A plain handler may call ``asyncio.run`` several times.
        self._turns: weakref.WeakKeyDictionary[object, asyncio.Lock] = weakref.WeakKeyDictionary()

    async def call(self, function: Callable[[], Any]) -> Any:
        """For the handler's own task."""
        start = time.monotonic()
        given = function()
        if time.monotonic() - start >= _LATE_SECONDS and not inspect.isawaitable(given):
            await self._let_timeouts_expire()
        return given

    async def call_beside_tasks(self, function: Callable[[], Any]) -> Any:
        """Each step is stored before the next begins, so that a crash repeats only one."""
        host, loop = self._host, asyncio.get_running_loop()
        holds_up_beats = loop is host.loop
        async with self._turns.setdefault(loop, asyncio.Lock()):
            finish = self._scheduler.last_finish
            if finish is not None and not finish.done():
                await asyncio.wait({_end_of(finish)})
            async with host.blocking() if holds_up_beats else contextlib.nullcontext():
                return await self.call(_warning(function) if host.rules.warns_of_blocking else function)

    async def _let_timeouts_expire(self) -> None:
        """After the result has left, this run would see the timeout, and later runs the result."""
        task, loop = asyncio.current_task(), asyncio.get_running_loop()
        is_timed: asyncio.Future[bool] = loop.create_future()

        def look() -> None:
            """Only a suspended task shows what it awaits."""
            if task is not None and not is_timed.done():
                is_timed.set_result(any(self._scheduler.tasks.timeouts_over({task})))

        loop.call_soon(look)
        if await is_timed:
            for _ in range(_TURNS):
                await asyncio.sleep(0)


def _end_of(asked: Any) -> asyncio.Future[Any]:
    ended = asyncio.wrap_future(asked)
    # The scheduler deals with its error.
    ended.add_done_callback(lambda _: ended.cancelled() or ended.exception())
    return ended


def _warning(function: Callable[[], Any]) -> Callable[[], Any]:
    return function if is_given("JOB_STEP_BLOCKS") else _warning_of_blocking()(function)


@contextlib.contextmanager
def _warning_of_blocking() -> Generator[None, None, None]:
    """The warning comes from a thread, since a function that waits for another step never returns."""
    timer = threading.Timer(_BLOCKING_SECONDS, warn_once, ["JOB_STEP_BLOCKS"])
    timer.daemon = True
    # The system may have no further thread.
    with contextlib.suppress(RuntimeError):
        timer.start()
    try:
        yield
    except RuntimeError as error:
        # As ``asyncio.run`` and the blocking calls of many libraries say it.
        if "loop" in str(error):
            warn_once("JOB_STEP_BLOCKS")
        raise
    finally:
        timer.cancel()
