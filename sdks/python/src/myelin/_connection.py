"""The transport below a link: how frames leave, who may use it, and how it ends."""

from __future__ import annotations

import asyncio
import contextlib
import copy
from typing import Any

from . import _fork
from . import _frames as f
from ._threads import running_loop
from ._watchdog import Watchdog
from .errors import AgentGone, MyelinError

# Payloads from this size on are not copied to join them with their head.
_LARGE = 65536


class Connection(f.FrameProtocol):
    def __init__(self) -> None:
        super().__init__()
        self.loop = asyncio.get_running_loop()
        self._transport: asyncio.WriteTransport | None = None
        self._queue: list[f.Buffer] = []
        self._is_gathering = False
        self._is_greeted = False
        self._fault: MyelinError | None = None
        self.closer: asyncio.Task[Any] | None = None
        """The task that has closed the link. If it is a handler's, that is not cancelled."""
        self.is_closed_here = False
        self.is_frozen = False
        self.watchdog = Watchdog(self._probe, self._frozen)
        _fork.watch(self)

    def write(self, head: bytes, payload: f.Buffer = b"", *, is_alone: bool = False) -> int:
        """The first frame of a turn and large frames leave at once, and the others of that turn
        together. ``is_alone`` says that no other is likely to follow, which saves a turn of the event
        loop. Returns the length of the frame."""
        if self._transport is None or self.is_closed_here:
            raise self._gone()
        size = len(payload)
        if size > _LARGE:
            # The agent can work on it while the program makes the next one.
            queue, self._queue = self._queue, []
            self._transport.write(b"".join((*queue, head)))
            self._transport.write(payload)
        elif self._is_gathering:
            self._queue.append(head)
            if size:
                # Its owner may change it before it has left, if the call is cancelled.
                self._queue.append(bytes(payload))
        else:
            self._transport.write(head + payload if size else head)
            if not is_alone:
                self._is_gathering = True
                self.loop.call_soon(self._flush)
        return len(head) + size

    def tell(self, head: bytes) -> None:
        """Sends a frame that means nothing once the connection has ended."""
        if self._transport is not None and not self.is_closed_here and not self.loop.is_closed():
            self.write(head)

    def _flush(self) -> None:
        self._is_gathering = False
        queue, self._queue = self._queue, []
        if self._transport is not None and queue:
            self._transport.write(b"".join(queue))

    @property
    def is_open(self) -> bool:
        return self._transport is not None

    def check(self) -> None:
        """Raises unless the caller can use the link."""
        if self._transport is None:
            raise self._gone()
        self.check_loop()

    def check_loop(self) -> None:
        # Unlike get_running_loop, this returns None where there is no loop.
        if running_loop() is not self.loop:
            raise RuntimeError(
                "the agent belongs to another event loop; if that has ended, start() the agent in this one, "
                "and to call it from several threads use myelin.sync.Agent"
            )

    def _gone(self) -> MyelinError:
        if self._fault is not None:
            return copy.copy(self._fault)
        if self.is_closed_here:
            return AgentGone("the agent has been closed")
        return AgentGone("the agent has ended; start() connects again")

    def close(self) -> None:
        """Ends the connection when everything has been sent."""
        self.is_closed_here, self.closer = True, asyncio.current_task()
        self.watchdog.closing()
        if self._transport is not None:
            self._flush()
        if self._transport is not None:
            self._transport.close()

    def abort(self) -> None:
        self.watchdog.stop()
        transport, self._transport = self._transport, None
        # Only the package's own transport can do without its loop.
        if transport is not None:
            with contextlib.suppress(RuntimeError):
                transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.WriteTransport)
        self._transport = transport

    def malformed(self) -> None:
        self._fault = MyelinError("DOOR_PROTOCOL", "the other side does not speak the protocol", "protocol")
        if self._transport is not None:
            self._transport.abort()

    def _probe(self) -> None:
        if self._is_greeted and not self.is_closed_here:
            self.tell(f.head(f.HELLO, options={"version": 1}))

    def _frozen(self) -> None:
        self.is_frozen = True
        self._fault = AgentGone("the agent does not respond; it may have been stopped by a signal")
        self.abort()

    def forked(self) -> None:
        _fork.keep(self._transport)
        self._transport, self._fault = None, _fork.error()
