"""An event loop in a thread, for callers that block. No call outlives the loop."""

from __future__ import annotations

import asyncio
import contextlib
import sys
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import CancelledError, Future
from concurrent.futures import TimeoutError as FutureTimeout
from typing import Any, TypeVar

from . import _fork
from ._threads import waiting
from .errors import AgentGone

Result = TypeVar("Result")

# How long cancelled tasks may take to clean up when the loop stops.
_CLEANUP_SECONDS = 1
_SIGNAL_SECONDS = 0.25


class NotRunning(AgentGone, RuntimeError):
    def __init__(self) -> None:
        super().__init__("the agent is not running; start it with: with agent")


class Loop:
    """It can be started again after ``stop``, and after a fork. Its thread ends with the program."""

    def __init__(self, name: str) -> None:
        self._name = name
        # A signal handler may call the agent while its thread holds the lock.
        self._lock = threading.RLock()
        self._running: tuple[asyncio.AbstractEventLoop, threading.Thread] | None = None
        self._calls: set[Future[Any]] = set()
        self._is_forked = False
        _fork.watch(self)

    @property
    def is_running(self) -> bool:
        # While the interpreter ends, other threads stand still.
        return self._running is not None and not sys.is_finalizing()

    @property
    def is_here(self) -> bool:
        """Whether the caller runs in the thread of the loop."""
        running = self._running
        return running is not None and running[1] is threading.current_thread()

    def start(self, prepare: Callable[[], None] = lambda: None) -> None:
        """``prepare`` is the first thing that the thread does."""
        with self._lock:
            if self._running is None:
                loop = asyncio.new_event_loop()
                loop.call_soon(prepare)
                self._calls = set()
                thread = threading.Thread(
                    target=_turn, args=(loop, self._calls), name=self._name, daemon=True
                )
                thread.start()
                self._running, self._is_forked = (loop, thread), False

    def submit(self, work: Coroutine[Any, Any, Result]) -> Future[Result]:
        with self._lock:
            if self._running is None or sys.is_finalizing():
                work.close()
                raise _fork.error() if self._is_forked else NotRunning()
            future = asyncio.run_coroutine_threadsafe(work, self._running[0])
            self._calls.add(future)
            future.add_done_callback(self._calls.discard)
            return future

    def run(self, work: Coroutine[Any, Any, Result]) -> Result:
        if self.is_here:
            work.close()
            raise RuntimeError("a blocking call in the thread of the agent's event loop would never return")
        with waiting():
            future = None
            try:
                future = self.submit(work)
                return _result_of(future)
            except CancelledError:
                raise NotRunning() from None
            finally:
                # An interrupt of the terminal ends the work as well, even while it is being handed over.
                if future is None:
                    self._cancel(work)
                else:
                    future.cancel()

    def _cancel(self, work: Coroutine[Any, Any, Any]) -> None:
        def cancel() -> None:
            for task in asyncio.all_tasks():
                if task.get_coro() is work:
                    task.cancel()

        with self._lock:
            if self._running is not None:
                self._running[0].call_soon_threadsafe(cancel)

    def stop(self, *, waits: bool = True) -> None:
        with self._lock:
            running, self._running = self._running, None
        if running is not None:
            loop, thread = running
            loop.call_soon_threadsafe(loop.stop)
            if waits and thread is not threading.current_thread():
                thread.join(2 * _CLEANUP_SECONDS)

    def forked(self) -> None:
        self._lock = threading.RLock()
        if self._running is not None:
            _fork.keep(self._running, self._calls)
            self._running, self._is_forked = None, True


def _result_of(future: Future[Result]) -> Result:
    """A wait does not notice a signal that comes just before it or to another thread, so it has pauses."""
    while not future.done():
        with contextlib.suppress(FutureTimeout):
            future.exception(_SIGNAL_SECONDS)
    return future.result()


def _turn(loop: asyncio.AbstractEventLoop, calls: set[Future[Any]]) -> None:
    asyncio.set_event_loop(loop)
    try:
        while True:
            # These two pass through the loop when a task raises them, and would leave all callers waiting.
            with contextlib.suppress(SystemExit, KeyboardInterrupt):
                loop.run_forever()
                break
        loop.run_until_complete(_cancel_others())
    finally:
        for call in list(calls):
            call.cancel()
        loop.close()


async def _cancel_others() -> None:
    others = asyncio.all_tasks() - {asyncio.current_task()}
    for task in others:
        task.cancel()
    if others:
        await asyncio.wait(others, timeout=_CLEANUP_SECONDS)
