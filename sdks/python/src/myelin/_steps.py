"""The steps and waits of a handler. In a thread they block, and in an event loop they are coroutines."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Callable, Generator
from concurrent.futures import Future
from contextvars import ContextVar
from functools import partial
from typing import Any

from ._failures import reason_of
from ._job_values import Unstorable, pack_or_refuse
from ._reports import Reports
from ._step_scheduler import Call, StepScheduler
from ._task_state import is_under_timeout
from .errors import MyelinError, Refused
from .signals import Signal

_current: ContextVar[Call | None] = ContextVar("step", default=None)

Read = Callable[[dict[str, Any]], Any]


class Asleep(BaseException):
    """Unwinds the thread of a handler whose job has gone to sleep."""


class _Retrying:
    """Unlike a coroutine, it need not be awaited."""

    def __init__(self, call: Call) -> None:
        self._call = call

    def __await__(self) -> Generator[Any, None, Any]:
        return _awaited(self._call).__await__()


class Steps:
    def __init__(self, scheduler: StepScheduler, reports: Reports, signal: Signal) -> None:
        self.scheduler = scheduler
        self._reports = reports
        self._signal = signal

    def step(self, name: str, work: Callable[[], Any]) -> Any:
        self._refuse_nesting()
        is_plain = asyncio._get_running_loop() is None
        return (self._step_plainly if is_plain else self._step_in_task)(Call(name), work)

    def wait(self, action: str, name: str, params: dict[str, Any], read: Read | None = None) -> Any:
        self._refuse_nesting()
        call = Call(name)
        return self._wait(call, partial(self.scheduler.ask, call, action, **params), read or _value_of)

    def retry(self, delay_ms: int) -> Any:
        call = Call("")
        self.scheduler.retry(call, delay_ms, _current.get())
        return _blocking(call) if asyncio._get_running_loop() is None else _Retrying(call)

    @contextlib.contextmanager
    def checking(self, method: str) -> Generator[None, None, None]:
        """A malformed argument would recur in each attempt, so it ends the job."""
        try:
            yield
        except (TypeError, ValueError, OverflowError, MyelinError) as error:
            self._refuse(Call(""), f"{method}: {getattr(error, 'message', error)}")
            raise

    def _wait(self, call: Call, begin: Callable[[], None], read: Read) -> Any:
        async def in_task() -> Any:
            if (task := asyncio.current_task()) is not None and is_under_timeout(task):
                mend = "pass a timeout to receive, or race the wait against job.sleep"
                self._refuse(Call(""), f'a timeout of asyncio cannot end the wait "{call.name}"; {mend}')
            with self._calling(call, begin):
                return read(await _awaited(call))

        if asyncio._get_running_loop() is not None:
            return in_task()
        with self._calling(call, begin):
            return read(_blocking(call))

    def _refuse_nesting(self) -> None:
        """At once, since a plain step of an ``async`` handler cannot await what it calls."""
        if _current.get() in self.scheduler.running:
            self._refuse(Call(""), "a step cannot contain another step or a wait")

    def _refuse(self, call: Call, message: str) -> None:
        self.scheduler.refuse(call, MyelinError("JOB_INPUT", message, "usage"))

    @contextlib.contextmanager
    def _calling(self, call: Call, begin: Callable[[], None]) -> Generator[None, None, None]:
        try:
            begin()
            yield
        finally:
            self.scheduler.leave(call)

    @contextlib.contextmanager
    def _working(self, call: Call) -> Generator[dict[str, Any], None, None]:
        """Tells the agent the ``value`` that the block sets, or its exception, which is the ``cause``."""
        ending: dict[str, Any] = {}
        token = _current.set(call)
        try:
            yield ending
            self.scheduler.ask(call, "finish", value=pack_or_refuse("step result", ending["value"]))
        except Unstorable as error:
            self._refuse(call, str(error))
        except Exception as error:
            ending["cause"] = error
            reason = reason_of(error, with_causes=False)
            self.scheduler.ask(call, "finish", error=reason, isFinal=isinstance(error, Refused))
        finally:
            _current.reset(token)

    def _step_plainly(self, call: Call, work: Callable[[], Any]) -> Any:
        with self._calling(call, partial(self.scheduler.ask, call, "begin")):
            if (stored := _blocking(call)) is not None:
                return _value_of(stored)
            with self._working(call) as ending:
                given = work()
                ending["value"] = self._stream_plainly(call, given) if inspect.isgenerator(given) else given
            return _value_of(_blocking(call), ending.get("cause"))

    async def _step_in_task(self, call: Call, work: Callable[[], Any]) -> Any:
        with self._calling(call, partial(self.scheduler.ask, call, "begin")):
            if (stored := await _awaited(call)) is not None:
                return _value_of(stored)
            with self._working(call) as ending:
                ending["value"] = await self._result_of(call, work())
            return _value_of(await _awaited(call), ending.get("cause"))

    async def _result_of(self, call: Call, given: Any) -> Any:
        if inspect.isgenerator(given):
            return await asyncio.to_thread(self._stream_plainly, call, given)
        if not inspect.isasyncgen(given):
            return await given if inspect.isawaitable(given) else given
        parts = []
        async with contextlib.aclosing(given):
            async for part in given:
                parts.append(part)
                room = self._add(call, part)
                await (asyncio.sleep(0) if room is None else asyncio.wrap_future(room))
        return parts

    def _stream_plainly(self, call: Call, parts: Generator[Any, Any, Any]) -> Any:
        with contextlib.closing(parts):
            while True:
                try:
                    part = next(parts)
                except StopIteration as end:
                    return end.value
                if (room := self._add(call, part)) is not None:
                    room.result()

    def _add(self, call: Call, part: Any) -> Future[None] | None:
        self._signal.raise_if_set()
        return self._reports.add(pack_or_refuse("part", part), call.name)


def _blocking(call: Call) -> Any:
    try:
        return call.answer.result()
    except MyelinError as error:
        if error.code == "JOB_ASLEEP":
            raise Asleep from None
        raise


async def _awaited(call: Call) -> Any:
    try:
        return await asyncio.wrap_future(call.answer)
    except MyelinError:
        # An abort cancels the handler's own task, and this may be another.
        raise asyncio.CancelledError from None


def _value_of(outcome: dict[str, Any], cause: Exception | None = None) -> Any:
    if "code" not in outcome:
        return outcome.get("value")
    if outcome["isFinal"]:
        raise Refused(outcome["message"]) from cause
    raise MyelinError(outcome["code"], outcome["message"], "usage") from cause
