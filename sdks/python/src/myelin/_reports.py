"""Tells the agent what one run of a job's handler has done, one call after the other. A part leaves at
once if no call is under way, and otherwise with those that follow it meanwhile."""

from __future__ import annotations

import asyncio
import contextlib
import copy
import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, NamedTuple

from ._calls import call, given
from ._link import Link
from ._msgpack import Packed
from .errors import MyelinError

# A call ends with the part that reaches this size, and a handler waits while so much has not left.
_BATCH_BYTES = 128 * 1024
_UNSENT_BYTES_MAX = 2 * _BATCH_BYTES
# What a part counts beside its bytes, which bounds the number of tiny ones.
_PART_BYTES = 32


class _Part(NamedTuple):
    value: Packed
    step: str | None


class _Request(NamedTuple):
    method: str
    params: dict[str, Any]
    answer: Future[Any]


class Reports:
    """Any thread may call ``add``, ``save`` and ``ask``. The rest is for the agent's loop."""

    def __init__(self, link: Link, run: int, refused: Callable[[MyelinError], None]) -> None:
        self._link = link
        self._run = run
        self._refused = refused
        self._lock = threading.Lock()
        self._unsent: deque[_Part | _Request] = deque()
        self._unsent_bytes = 0
        self._room: Future[None] | None = None
        self._unanswered: set[Future[Any]] = set()
        self._asking: set[asyncio.Task[None]] = set()
        self._is_sending = False
        self._sending: asyncio.Task[None] | None = None
        self._failure: MyelinError | None = None

    def add(self, part: Packed, step: str | None = None) -> Future[None] | None:
        """Returns what the handler has to wait for, if it is too far ahead."""
        with self._lock:
            if self._failure is not None:
                return None
            self._append(_Part(part, step))
            self._unsent_bytes += len(part.data) + _PART_BYTES
            if self._unsent_bytes >= _UNSENT_BYTES_MAX and self._room is None:
                self._room = promise()
            return self._room

    def save(self, checkpoint: Packed) -> Future[None]:
        return self.ask("job-save", checkpoint=checkpoint)

    def ask(self, method: str, **params: Any) -> Future[Any]:
        """Makes a call about the run, after the parts so far."""
        if not self._link.is_open and self._failure is None:
            # In a forked process, no loop would take it.
            self._link.check()
        answer = promise()
        with self._lock:
            if self._failure is not None:
                answer.set_exception(copy.copy(self._failure))
            else:
                self._unanswered.add(answer)
                self._append(_Request(method, params, answer))
        return answer

    async def flush(self) -> None:
        """Returns when everything has left, or nothing more will."""
        while self._is_sending and self._failure is None:
            if self._sending is None:
                await asyncio.sleep(0)
            else:
                await asyncio.wait({self._sending})

    def stop(self, reason: MyelinError) -> None:
        """Nothing more is sent, and all waits end."""
        with self._lock:
            if self._failure is not None:
                return
            self._failure = reason
            unanswered, self._unanswered = self._unanswered, set()
            self._unsent.clear()
            room, self._room = self._room, None
        if self._sending is not None:
            self._sending.cancel()
        for answer in unanswered:
            answer.set_exception(copy.copy(reason))
        if room is not None:
            room.set_result(None)

    def _append(self, item: _Part | _Request) -> None:
        self._unsent.append(item)
        if not self._is_sending:
            self._is_sending = True
            # A thread may outlive the loop.
            with contextlib.suppress(RuntimeError):
                self._link.loop.call_soon_threadsafe(self._start)

    def _start(self) -> None:
        self._sending = asyncio.ensure_future(self._send())

    async def _send(self) -> None:
        while (taken := self._take()) is not None:
            if not isinstance(taken, _Request):
                try:
                    await call(self._link, "job-yield", taken)
                except MyelinError as error:
                    return self._refused(error)
            elif taken.params.get("action") in (None, "deliver"):
                await self._request(taken)
            else:
                # Steps that run in parallel share a write to the disk.
                asking = asyncio.ensure_future(self._request(taken))
                self._asking.add(asking)
                asking.add_done_callback(self._asking.discard)

    async def _request(self, request: _Request) -> None:
        answer, failure = None, None
        try:
            answer = await call(self._link, request.method, {"run": self._run, **request.params})
        except MyelinError as error:
            failure = error
        except (TypeError, ValueError) as error:
            failure = MyelinError("JOB_INPUT", str(error), "usage")
        if request.answer in self._unanswered:
            self._unanswered.discard(request.answer)
            if failure is None:
                request.answer.set_result(answer or None)
            else:
                request.answer.set_exception(failure)

    def _take(self) -> _Request | dict[str, Any] | None:
        """The next request, or the parameters for the next parts."""
        with self._lock:
            unsent, size = self._unsent, 0
            if not unsent:
                self._is_sending, self._sending = False, None
                return None
            if isinstance(first := unsent[0], _Request):
                unsent.popleft()
                return first
            parts: list[Packed] = []
            params = given(run=self._run, parts=parts, step=first.step)
            while unsent and size < _BATCH_BYTES:
                if not isinstance(part := unsent[0], _Part) or part.step != first.step:
                    break
                unsent.popleft()
                parts.append(part.value)
                size += len(part.value.data) + _PART_BYTES
            self._unsent_bytes -= size
            if self._room is not None and self._unsent_bytes < _UNSENT_BYTES_MAX:
                self._room.set_result(None)
                self._room = None
            return params


def promise() -> Future[Any]:
    """A future that a cancelled waiter leaves alone."""
    future: Future[Any] = Future()
    future.set_running_or_notify_cancel()
    return future
