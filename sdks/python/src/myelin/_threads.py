"""Threads for functions that may block. Unlike those of an executor, they never hold up the end of the
program, and a function that waits for the agent makes room for the next."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from itertools import count

# Threads of one handler, including those that wait for the agent.
THREADS_MAX = 128

Job = Callable[[], None]


class _Here(threading.local):
    waiting: Callable[[], AbstractContextManager[None]] = staticmethod(contextlib.nullcontext)


_here = _Here()


def running_loop() -> asyncio.AbstractEventLoop | None:
    """The event loop that runs in this thread."""
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def waiting() -> AbstractContextManager[None]:
    """Surrounds a wait for the agent, which may need another handler to run first."""
    return _here.waiting()


def when_waiting(surround: Callable[[], AbstractContextManager[None]]) -> None:
    """Sets what ``waiting`` does in this thread."""
    _here.waiting = surround


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=lambda: when_waiting(contextlib.nullcontext))


class Threads:
    """Begins jobs in the order of their arrival, ``limit`` at a time. Jobs that wait for the agent do not
    count, but a ``serial`` job never begins before the last one of these has ended."""

    def __init__(self, limit: int = THREADS_MAX, refused: Callable[[], None] | None = None) -> None:
        """If the system has no further thread, ``refused`` is called, in any thread, and the job waits."""
        self._refused = refused
        self._limit = limit
        lock = threading.RLock()
        self._work = threading.Condition(lock)
        self._room = threading.Condition(lock)
        self._numbers = count()
        self._serial: deque[tuple[int, Job]] = deque()
        self._others: deque[tuple[int, Job]] = deque()
        self._is_in_serial = False
        self._running = 0
        self._resuming = 0
        self._threads = 0
        # A thread that is idle or just starting. There is at most one.
        self._has_spare = False
        self._is_closed = False

    def submit(self, job: Job, *, serial: bool = False) -> None:
        """The job must not raise."""
        with self._work:
            (self._serial if serial else self._others).append((next(self._numbers), job))
            self._wake()

    def reserve(self) -> bool:
        """Makes sure that the next job finds a thread. False if the system has none."""
        with self._work, contextlib.suppress(RuntimeError):
            if not self._has_spare:
                self._start()
            return True
        return False

    def close(self) -> None:
        """Threads end when they have nothing more to do."""
        with self._work:
            self._is_closed = True
            self._work.notify()

    def _due(self) -> deque[tuple[int, Job]] | None:
        """The queue whose first job may begin."""
        if self._running + self._resuming >= self._limit:
            return None
        serial, others = self._serial, self._others
        if serial and not self._is_in_serial and (not others or serial[0][0] < others[0][0]):
            return serial
        return others or None

    def _wake(self) -> None:
        self._room.notify()
        if self._due() is None:
            return
        if self._has_spare:
            self._work.notify()
        elif self._threads < max(THREADS_MAX, self._limit):
            if self._refused is None:
                self._start()
            elif not self.reserve():
                self._refused()

    def _start(self) -> None:
        threading.Thread(target=self._serve, name="myelin-handler", daemon=True).start()
        self._threads += 1
        self._has_spare = True

    def _serve(self) -> None:
        when_waiting(self._waiting)
        with self._work:
            while self._do_next():
                pass
            self._threads -= 1

    def _do_next(self) -> bool:
        """Called by the spare thread, with the lock. False if the thread should end."""
        self._work.wait_for(lambda: self._due() is not None or self._is_closed)
        self._has_spare = False
        while (queue := self._due()) is not None:
            is_serial = queue is self._serial
            self._is_in_serial |= is_serial
            self._running += 1
            job = queue.popleft()[1]
            self._wake()
            self._work.release()
            try:
                job()
            finally:
                del job
                self._work.acquire()
            self._running -= 1
            self._is_in_serial &= not is_serial
            self._room.notify()
        if self._has_spare or self._is_closed:
            return False
        self._has_spare = True
        return True

    @contextlib.contextmanager
    def _waiting(self) -> Iterator[None]:
        with self._work:
            self._running -= 1
            self._wake()
        try:
            yield
        finally:
            with self._work:
                self._resuming += 1
                self._room.wait_for(lambda: self._running < self._limit)
                self._resuming -= 1
                self._running += 1
                self._wake()
