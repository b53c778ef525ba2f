"""Replaces the link of an agent with ``reconnect=True`` whenever it ends, and restores what was open."""

from __future__ import annotations

import asyncio
import logging
import weakref
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any

from ._link import Answer, Link
from .channels import Reader
from .errors import AgentGone, MyelinError, is_interruption

log = logging.getLogger("myelin")

# How long a new call waits for an agent that is away.
RETURN_SECONDS = 10
REDIAL_SECONDS = 0.1
# The pause before something that the agent has refused is opened again.
_RESTORE_SECONDS = 1

Restore = Callable[[Link], Awaitable[object]]
OpenReader = Callable[[Link, Any], Awaitable[object]]


class AwayLink(Link):
    """Stands for the next link. A call on it waits for that one; a channel needs ``reached`` first."""

    def __init__(self, reach: Callable[[], Awaitable[Link]]) -> None:
        super().__init__()
        self.watchdog.stop()
        self._reach = reach

    async def reached(self) -> Link:
        return await self._reach()

    async def call(self, *operation: Any, **options: Any) -> tuple[int, Answer]:
        return await (await self.reached()).call(*operation, **options)


class Reconnector:
    def __init__(
        self,
        first: Link,
        path: str,
        dial: Callable[[], Awaitable[Link | None]],
        restorations: Callable[[], list[Restore]],
        publish: Callable[[Link], None],
    ) -> None:
        """``restorations`` opens the handlers and workers, and ``publish`` gives the link to new calls."""
        self.away = AwayLink(self._reach)
        self._link = first
        self._path = path
        self._dial = dial
        self._restorations = restorations
        self._publish = publish
        self._readers: weakref.WeakKeyDictionary[Reader[Any], OpenReader] = weakref.WeakKeyDictionary()
        self._refusals: set[str] = set()
        self._is_stopped = False
        self._changed: asyncio.Future[None] = first.loop.create_future()
        self.task = asyncio.ensure_future(self._run())

    def register(self, reader: Reader[Any], open: OpenReader) -> None:
        """The reader is restored until the program closes or drops it."""
        reader.outlive_link()
        self._readers[reader] = open

    def stop(self) -> None:
        self._is_stopped = True
        self.task.cancel()
        self._wake()
        for reader in list(self._readers):
            reader.end_with_agent()

    async def _reach(self) -> Link:
        deadline = self._link.loop.time() + RETURN_SECONDS
        while not self._is_stopped:
            if self._link.is_open:
                return self._link
            left = deadline - self._link.loop.time()
            if left <= 0:
                hint = 'start it with "myelin up"'
                message = f"the agent at {self._path} has ended, so nothing was sent; {hint}"
                raise AgentGone(message, code="NODE_DAEMON_ABSENT")
            await asyncio.wait({self._changed}, timeout=left)
        raise AgentGone("the agent has been closed")

    def _wake(self) -> None:
        changed, self._changed = self._changed, self._link.loop.create_future()
        changed.set_result(None)

    async def _run(self) -> None:
        link = self._link
        refused: list[Restore] = []
        while True:
            while not (await asyncio.wait({link.closed}, timeout=_RESTORE_SECONDS))[0]:
                refused = await self._restore(link, refused)
            log.warning("the agent at %s has ended; reconnecting", self._path)
            before, link = link.agent, await self._redial()
            try:
                # First, so that the calls that wait find their handlers.
                refused = await self._restore(link, self._restorations())
            except BaseException:
                link.abort()
                raise
            self._link = link
            self._publish(link)
            self._wake()
            if link.agent != before:
                log.warning("the agent is back with another id, %s", link.agent)
            elif link.is_open:
                log.info("the agent is back")

    async def _redial(self) -> Link:
        self._refusals.clear()
        while True:
            await asyncio.sleep(REDIAL_SECONDS)
            try:
                if (link := await self._dial()) is not None:
                    return link
            except Exception as error:
                self._report("the connection", error)

    async def _restore(self, link: Link, restorations: list[Restore]) -> list[Restore]:
        """Also opens the readers that wait. Returns the restorations that have failed."""
        refused = [one for one in restorations if not await self._attempt("a handler or worker", one, link)]
        for reader, open in list(self._readers.items()):
            if reader.is_suspended:
                await self._attempt("a reader", partial(reader.reopen, open), link)
        return refused

    async def _attempt(self, what: str, restore: Restore, link: Link) -> bool:
        try:
            await restore(link)
        except MyelinError as error:
            self._report(what, error)
            return False
        return True

    def _report(self, what: str, error: Exception) -> None:
        if not is_interruption(error) and str(error) not in self._refusals:
            self._refusals.add(str(error))
            log.error("the agent refuses to restore %s; trying again: %s", what, error)
