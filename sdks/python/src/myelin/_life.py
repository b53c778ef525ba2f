"""The life of an agent as its program sees it: reaching it, losing it, reaching it again, and leaving.
Every step ends in bounded time, and may be cancelled or repeated."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import math
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Protocol, TypeVar

from . import _fork, _launch, _search
from . import _frames as f
from ._child import Child
from ._link import Channel, Link
from ._reconnect import OpenReader, Reconnector, Restore
from .channels import Reader
from .errors import AgentGone, MyelinError

log = logging.getLogger("myelin")

# How long a program waits for a shared agent to come back. Its own would keep that one from starting.
RETURN_SECONDS = 10
_RETRY_SECONDS = 0.05
# How long a new process may take to answer. It may have to wait for another one in its home.
_START_SECONDS = 120
# An agent that ends just when it is reached is followed by a new one, this often.
_LAUNCHES_MAX = 3


class Linked(Channel, Protocol):
    link: Link


Opened = TypeVar("Opened", bound=Linked)
Read = TypeVar("Read", bound=Reader[Any])


class Life:
    def __init__(
        self,
        home: Path | None,
        socket: Path | None,
        words: Sequence[str] | None,
        hello: Mapping[str, Any],
        greeted: Callable[[Link, dict[str, Any]], None],
    ) -> None:
        """``words`` start an agent. Without them, or with a socket, it only uses a running one."""
        self.home = home
        self.wait: float = 0
        """How long it waits for such an agent, in seconds."""
        self.reconnects = False
        self._reconnector: Reconnector | None = None
        self.closed_declared: set[Restore] = set()
        """What the program has closed of ``declared``. Only ``start`` opens that again."""
        self._must_search = socket is None and words is None
        self._path = socket or (home / "door.sock" if home else None)
        self._may_launch = socket is None and words is not None
        self._words = words or ()
        self._hello = hello
        self._program = ""
        self._greeted = greeted
        self.declared: list[Callable[[Link], Awaitable[Linked]]] = []
        """Opens the channels that the agent has after every start."""
        # What is opened again after a loss, by its first channel, with its latest.
        self._lasting: dict[Linked, tuple[Callable[[Link], Awaitable[Linked]], Linked]] = {}
        self._link: Link | None = None
        self.child: Child | None = None
        self._opening: asyncio.Task[None] | None = None
        self._closing: asyncio.Task[None] | None = None
        self._was_guest = False
        self._is_forked = False
        _fork.watch(self)

    @property
    def link(self) -> Link:
        link = self._link
        if link is None:
            if self._is_forked:
                raise _fork.error()
            raise AgentGone("the agent is not running; start it with: async with agent")
        if not link.is_open and self._reconnector is not None:
            link.check_loop()
            return self._reconnector.away
        link.check()
        return link

    @property
    def is_reconnecting(self) -> bool:
        """Whether a link that ends is replaced."""
        return self._reconnector is not None

    @property
    def is_started(self) -> bool:
        """True from ``start`` until ``close``, also while the agent is lost."""
        return self._link is not None

    async def start(self) -> None:
        self.leave_dead_loop()
        # A start that is in progress serves this caller too, unless it fails.
        while busy := _pending(self._opening) or _pending(self._closing):
            await asyncio.wait({busy})
        if self._link is not None and (self._link.is_open or self.is_reconnecting):
            return
        closing = self._closing
        self._opening = asyncio.ensure_future(self._open_patiently())
        try:
            await self._opening
        except asyncio.CancelledError:
            if self._closing is closing:
                raise
            raise AgentGone("the agent was closed while it started") from None

    async def _open_patiently(self) -> None:
        """An agent can end again, or stand still, while its channels are opened."""
        while self.wait == math.inf:
            with contextlib.suppress(AgentGone):
                return await self._open()
            await asyncio.sleep(_RETRY_SECONDS)
        await self._open()

    async def _open(self) -> None:
        if self._link is not None:
            await self._end_child(self._link)
        link = await self._reach()
        lost, self._link, self._is_forked = self._link, link, False
        try:
            for open in self.declared:
                await open(link)
            for first, (open, _) in list(self._lasting.items()):
                await self._reopen(first, open, link)
        except BaseException:
            self._link = lost
            link.abort()
            await self._end_child(link)
            raise
        self._was_guest = self.child is None
        self.closed_declared.clear()
        if self.reconnects:
            path = str(self._path)
            self._reconnector = Reconnector(link, path, self._redial, self._restorations, self._publish)

    async def _redial(self) -> Link | None:
        link = await _launch.connect(self._path) if self._path else None
        return link if link is not None and await self._greet(link) else None

    def _restorations(self) -> list[Restore]:
        lasting = (partial(self._reopen, first, open) for first, (open, _) in self._lasting.items())
        return [*(partial(self._reopen_declared, open) for open in self.declared), *lasting]

    def _publish(self, link: Link) -> None:
        self._link = link

    async def _reopen_declared(self, open: Callable[[Link], Awaitable[Linked]], link: Link) -> None:
        if open not in self.closed_declared:
            channel = await open(link)
            if open in self.closed_declared:
                _close_channel(channel)

    async def _reopen(self, first: Linked, open: Callable[[Link], Awaitable[Linked]], link: Link) -> None:
        if first not in self._lasting:
            return
        channel = await open(link)
        if first in self._lasting:
            self._lasting[first] = (open, channel)
        else:
            _close_channel(channel)

    async def _reach(self) -> Link:
        deadline = time.monotonic() + max(self.wait, RETURN_SECONDS if self._was_guest else 0)
        launches = 0
        while True:
            link = await _launch.connect(self._path) if self._path else None
            if link is not None and await self._greet(link):
                self._must_search = False
                return link
            if self._must_search:
                # From then on it keeps to this door, so that it never acts as another agent of the machine.
                self._path, self._must_search = await _search.find_door(self.home, deadline), False
                continue
            if time.monotonic() < deadline:
                await asyncio.sleep(_RETRY_SECONDS)
                continue
            if not self._may_launch:
                raise AgentGone(f'no agent listens at {self._path}; start it with "myelin up"')
            link, child = await _launch.start(self._words, _START_SECONDS)
            self.child = child
            launches += 1
            if await self._greet(link):
                return link
            if child.process.returncode == 0 and launches < _LAUNCHES_MAX:
                continue
            raise await child.error()

    async def _greet(self, link: Link) -> bool:
        """False if the other side ends without a word."""
        try:
            _, (_, _, payload) = await link.call(f.HELLO, type=self._program, options=self._hello)
            greeting = json.loads(bytes(payload))
            if "read" not in greeting.get("extensions", ()):
                message = "the agent runs a release of Myelin before 0.4.0; upgrade it, and start it again"
                raise MyelinError("DOOR_PROTOCOL", message, "usage")
        except BaseException as error:
            link.abort()
            if isinstance(error, asyncio.CancelledError):
                # A process that is still starting ends by itself, when it finds its input closed.
                self.child = None
            await self._end_child(link)
            if isinstance(error, AgentGone) and not link.is_frozen:
                return False
            raise
        link.greeted(greeting["windowBytes"])
        link.agent = greeting["agent"]
        self._program = greeting.get("program", "")
        link.failed = _log_failure
        link.closed.add_done_callback(lambda _: self._lost(link, greeting["name"]))
        self._greeted(link, greeting)
        return True

    def _lost(self, link: Link, name: str) -> None:
        if link is self._link and not self.reconnects:
            log.warning("the agent %s has ended; start() connects again", name)

    async def _end_child(self, link: Link) -> None:
        child, self.child = self.child, None
        if child is not None:
            await child.end(is_frozen=link.is_frozen)

    async def serve(self) -> None:
        await self.start()
        if self._reconnector is not None:
            task = self._reconnector.task
            await asyncio.wait({task})
            if not task.cancelled():
                task.result()
            return
        closing = self._closing
        while self._link is not None and self._closing is closing:
            link = self._link
            await asyncio.wait({link.closed})
            if self._closing is not closing:
                return
            if self._path is None:
                link.check()
            try:
                await self.start()
            except MyelinError as error:
                if self._closing is not closing:
                    return
                # It cannot start the agent itself, so it waits for as long as its program allows.
                if not isinstance(error, AgentGone) or self._may_launch or self.wait:
                    raise
                await asyncio.sleep(_RETRY_SECONDS)

    async def close(self) -> None:
        self.leave_dead_loop()
        try:
            if self._link is not None and self._link.pieces is not None:
                await self._link.pieces.linger()
        finally:
            self._begin_closing()
        assert self._closing is not None
        # It goes on if the caller is cancelled.
        await asyncio.shield(self._closing)

    def _begin_closing(self) -> None:
        if self._closing is None or self._closing.done():
            link, self._link = self._link, None
            reconnector, self._reconnector = self._reconnector, None
            if link is not None:
                link.close()
            opening = _pending(self._opening)
            if opening is not None:
                opening.cancel()
            if reconnector is not None:
                reconnector.stop()
                opening = reconnector.task
            self._closing = asyncio.ensure_future(self._close(link, opening))

    async def _close(self, link: Link | None, opening: asyncio.Task[None] | None) -> None:
        self._lasting.clear()
        try:
            if opening is not None:
                await asyncio.wait({opening})
            self._link, self._was_guest = None, False
            if link is not None:
                await asyncio.wait({link.closed})
                await self._end_child(link)
        finally:
            if link is not None:
                link.abort()

    def leave_dead_loop(self) -> None:
        """Gives up what an earlier ``asyncio.run`` has left open. Raises if another loop still has it."""
        link = self._link
        if link is not None and link.loop.is_closed():
            link.abort()
            self._link = self.child = self._reconnector = None
            self._lasting.clear()
        elif link is not None:
            link.check_loop()

    async def lasting(self, open: Callable[[Link], Awaitable[Opened]]) -> Opened:
        """Opens a channel now, and again whenever ``start`` follows a loss, until ``remove`` or ``close``."""
        channel = await open(await self.link.reached())
        self._lasting[channel] = (open, channel)
        return channel

    async def reader(self, make: Callable[[Link], Read], open: OpenReader) -> Read:
        """Opens a reader, which is restored only with ``reconnects``. ``open`` must not refer to it."""
        link = await self.link.reached()
        reader = make(link)
        await open(link, reader)
        if self._reconnector is not None:
            self._reconnector.register(reader, open)
        return reader

    def latest(self, first: Linked) -> Linked:
        """The channel that has taken the place of one from ``lasting``."""
        return self._lasting.get(first, (None, first))[1]

    def forget(self, first: Linked) -> None:
        """Leaves a channel from ``lasting`` open, but does not open it again."""
        self._lasting.pop(first, None)

    def remove(self, first: Linked) -> None:
        _, channel = self._lasting.pop(first, (None, first))
        _close_channel(channel)

    def forked(self) -> None:
        _fork.keep(self._link, self.child, self._lasting, self._opening, self._closing, self._reconnector)
        self._is_forked |= self._link is not None
        self._link = self.child = self._opening = self._closing = self._reconnector = None
        self._lasting, self._was_guest = {}, False


def _close_channel(channel: Linked) -> None:
    channel.link.close_channel(channel.id)
    channel.ended(StopAsyncIteration() if isinstance(channel, Reader) else None)


def _pending(task: asyncio.Task[None] | None) -> asyncio.Task[None] | None:
    return None if task is None or task.done() or task.get_loop().is_closed() else task


def _log_failure(error: MyelinError, peer: str, type: str) -> None:
    log.warning("a message of type %r to %s was lost: %s", type, peer, error)
