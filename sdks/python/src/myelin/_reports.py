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
from typing import Any

from ._calls import call
from ._link import Link
from ._msgpack import Packed
from .errors import MyelinError

# A call ends with the part that reaches this size, and a handler waits while so much has not left.
_BATCH_BYTES = 128 * 1024
_UNSENT_BYTES_MAX = 2 * _BATCH_BYTES
# What a part counts beside its bytes, which bounds the number of tiny ones.
_PART_BYTES = 32


class Reports:
    """Any thread may call ``add`` and ``save``. The rest is for the agent's loop."""

    def __init__(self, link: Link, run: int, refused: Callable[[MyelinError], None]) -> None:
        self._link = link
        self._run = run
        self._refused = refused
        self._lock = threading.Lock()
        # Parts, and checkpoints with what waits for them.
        self._unsent: deque[tuple[Packed, Future[None] | None]] = deque()
        self._unsent_bytes = 0
        self._room: Future[None] | None = None
        self._saving: Future[None] | None = None
        self._is_sending = False
        self._sending: asyncio.Task[None] | None = None
        self._failure: MyelinError | None = None

    def add(self, part: Packed) -> Future[None] | None:
        """Returns what the handler has to wait for, if it is too far ahead."""
        with self._lock:
            if self._failure is not None:
                return None
            self._append(part, None)
            if self._unsent_bytes >= _UNSENT_BYTES_MAX and self._room is None:
                self._room = promise()
            return self._room

    def save(self, checkpoint: Packed) -> Future[None]:
        if not self._link.is_open and self._failure is None:
            # In a forked process, no loop would take it.
            self._link.check()
        saved = promise()
        with self._lock:
            if self._failure is not None:
                saved.set_exception(copy.copy(self._failure))
            else:
                self._append(checkpoint, saved)
        return saved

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
            saves = [self._saving, *(saved for _, saved in self._unsent)]
            self._unsent.clear()
            room, self._room, self._saving = self._room, None, None
        if self._sending is not None:
            self._sending.cancel()
        for saved in filter(None, saves):
            saved.set_exception(copy.copy(reason))
        if room is not None:
            room.set_result(None)

    def _append(self, value: Packed, saved: Future[None] | None) -> None:
        self._unsent.append((value, saved))
        self._unsent_bytes += len(value.data) + _PART_BYTES
        if not self._is_sending:
            self._is_sending = True
            # A thread may outlive the loop.
            with contextlib.suppress(RuntimeError):
                self._link.loop.call_soon_threadsafe(self._start)

    def _start(self) -> None:
        self._sending = asyncio.ensure_future(self._send())

    async def _send(self) -> None:
        while (params := self._take()) is not None:
            failure = None
            try:
                await call(self._link, "job-yield" if "parts" in params else "job-save", params)
            except MyelinError as error:
                failure = error
            saved, self._saving = self._saving, None
            if saved is None and failure is not None:
                self._refused(failure)
                return
            if saved is not None and failure is not None:
                saved.set_exception(failure)
            elif saved is not None:
                saved.set_result(None)

    def _take(self) -> dict[str, Any] | None:
        """The parameters of the next call."""
        with self._lock:
            unsent, size = self._unsent, 0
            if not unsent:
                self._is_sending, self._sending = False, None
                return None
            params: dict[str, Any] = {"run": self._run}
            if unsent[0][1] is not None:
                params["checkpoint"], self._saving = unsent.popleft()
                size = len(params["checkpoint"].data) + _PART_BYTES
            else:
                parts = params["parts"] = []
                while unsent and unsent[0][1] is None and size < _BATCH_BYTES:
                    parts.append(unsent.popleft()[0])
                    size += len(parts[-1].data) + _PART_BYTES
            self._unsent_bytes -= size
            if self._room is not None and self._unsent_bytes < _UNSENT_BYTES_MAX:
                self._room.set_result(None)
                self._room = None
            return params


def promise() -> Future[None]:
    """A future that a cancelled waiter leaves alone."""
    future: Future[None] = Future()
    future.set_running_or_notify_cancel()
    return future
