"""Runs the functions of a blocking program away from the agent's event loop, so that they may block, and
may call the agent. Plain functions run in threads, and coroutines in an event loop for handlers."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Iterator
from concurrent.futures import CancelledError, Future
from typing import Any

from . import _tracing
from ._later import Later, Laters
from ._loop import Loop
from ._threads import Threads, waiting, when_waiting

# Event loops for coroutines. There is a further one only while all others wait in a blocking call.
_LOOPS_MAX = 32


class _HandlerLoop(Loop):
    def __init__(self) -> None:
        super().__init__("myelin-handlers")
        self.is_blocked = False
        self.start(lambda: when_waiting(self._blocked))

    @contextlib.contextmanager
    def _blocked(self) -> Iterator[None]:
        self.is_blocked = True
        try:
            yield
        finally:
            self.is_blocked = False


class Callbacks:
    """The threads and event loops of one agent's handlers. Its methods are for the agent's loop."""

    def __init__(self) -> None:
        self._shared = Threads()
        self._threads: dict[object, Threads] = {}
        self._laters: Laters | None = None
        self._loops: list[_HandlerLoop] = []

    def threads(self, owner: object, limit: int) -> Threads:
        """The threads that belong to one handler."""
        if owner not in self._threads:
            self._threads[owner] = Threads(limit)
        return self._threads[owner]

    def call(self, function: Callable[[], Any], threads: Threads | None = None) -> Awaitable[Any]:
        """Calls a plain function in a thread. A generator that it returns becomes an asynchronous one."""
        threads = threads or self._shared
        return self._result(in_thread(function, threads), threads)

    def tell(self, function: Callable[[], Any], threads: Threads, *, serial: bool) -> Later:
        """Like ``call``, for what cannot be cancelled."""
        self._laters = self._laters or Laters()
        later = self._laters.call(function, threads, serial=serial)
        later.follow = lambda result: self._follow(result, threads, serial=serial)
        return later

    async def _result(self, called: Awaitable[Any], threads: Threads) -> Any:
        return await self._follow(await called, threads)

    async def _follow(self, result: Any, threads: Threads, *, serial: bool = False) -> Any:
        """Goes on with the coroutine or generator that a plain function has returned."""
        if inspect.isawaitable(result):
            return await self.wait(result, serial=serial)
        return self.parts(result, threads)

    async def wait(self, work: Awaitable[Any], *, serial: bool = False) -> Any:
        """Awaits the work in a loop for handlers. ``serial`` work always begins in the same one."""
        return self.parts(await asyncio.wrap_future(self._loop(serial).submit(_awaited(work))))

    def parts(self, result: Any, threads: Threads | None = None) -> Any:
        """For a generator, one that the agent's loop can read. Other results stay as they are."""
        if inspect.isgenerator(result):
            return in_threads(result, threads or self._shared)
        return _in_loop(result, self._loop(False)) if inspect.isasyncgen(result) else result

    def _loop(self, serial: bool) -> Loop:
        for loop in self._loops:
            if serial or not loop.is_blocked:
                return loop
        if len(self._loops) < _LOOPS_MAX:
            self._loops.append(_HandlerLoop())
        return self._loops[-1]

    def close(self) -> None:
        """Does not wait, since a handler may never return."""
        for threads in (self._shared, *self._threads.values()):
            threads.close()
        for loop in self._loops:
            loop.stop(waits=False)


def in_thread(function: Callable[[], Any], threads: Threads) -> asyncio.Future[Any]:
    """If the result is cancelled before the function has begun, it is not called."""
    loop = asyncio.get_running_loop()
    outcome = loop.create_future()
    function = _tracing.bound(function)

    def settle(set: Callable[[Any], None], value: Any) -> None:
        if not outcome.done():
            set(value)

    def job() -> None:
        if outcome.cancelled():
            return
        try:
            ending: tuple[Any, Any] = outcome.set_result, function()
        except BaseException as error:
            ending = outcome.set_exception, passable(error)
        # The agent may have been closed meanwhile.
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(settle, *ending)

    threads.submit(job)
    return outcome


def passable(error: BaseException) -> Exception:
    """A future cannot carry these, or they would stop the loop that awaits it."""
    if isinstance(error, Exception) and not isinstance(error, StopIteration):
        return error
    wrapped = RuntimeError(f"the handler raised {type(error).__name__}")
    wrapped.__cause__ = error
    return wrapped


async def _awaited(work: Awaitable[Any]) -> Any:
    try:
        return await work
    except (SystemExit, KeyboardInterrupt) as error:
        raise passable(error) from error


Give = Callable[[Any], Future[None]]


def in_threads(parts: Generator[Any, Any, Any], threads: Threads) -> AsyncGenerator[Any, None]:
    """The whole generator runs in one thread, because it may keep state there, as ``torch.no_grad`` does."""

    def produce(give: Give) -> None:
        with contextlib.closing(parts):
            for part in parts:
                try:
                    with waiting():
                        give(part).result()
                except CancelledError:
                    return

    return _handed_over(lambda give: in_thread(lambda: produce(give), threads))


def _in_loop(parts: AsyncGenerator[Any, Any], loop: Loop) -> AsyncGenerator[Any, None]:
    async def produce(give: Give) -> None:
        async with contextlib.aclosing(parts):
            async for part in parts:
                await asyncio.wrap_future(give(part))

    return _handed_over(lambda give: asyncio.wrap_future(loop.submit(_awaited(produce(give)))))


async def _handed_over(begin: Callable[[Give], asyncio.Future[Any]]) -> AsyncGenerator[Any, None]:
    """Yields what a producer in another thread gives. That goes on when the next part is asked for."""
    loop = asyncio.get_running_loop()
    given: asyncio.Queue[tuple[Any, Future[None]] | None] = asyncio.Queue()
    last: Future[None] = Future()
    is_over = False

    def give(part: Any) -> Future[None]:
        nonlocal last
        taken = last = Future()
        try:
            loop.call_soon_threadsafe(given.put_nowait, (part, taken))
        except RuntimeError:
            taken.cancel()
        if is_over:
            taken.cancel()
        return taken

    producing = begin(give)
    producing.add_done_callback(lambda _: given.put_nowait(None))
    try:
        while (entry := await given.get()) is not None:
            yield entry[0]
            if entry[1].set_running_or_notify_cancel():
                entry[1].set_result(None)
        producing.result()
    finally:
        is_over = True
        last.cancel()
        producing.cancel()
