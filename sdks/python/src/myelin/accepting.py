"""Streams that peers open."""

from __future__ import annotations

import asyncio
import inspect
import logging
from collections.abc import Callable
from typing import Any

from . import _frames as f
from ._link import Link
from .errors import Refused
from .streams import Stream

log = logging.getLogger("myelin")


class Accepting:
    """Calls a function for each stream of a type. The stream ends when the function has finished."""

    def __init__(self, link: Link, handler: Callable[[Stream], Any]) -> None:
        self.id = 0
        self.link = link
        self._handler = handler
        self._tasks: set[asyncio.Task[None]] = set()

    @classmethod
    async def open(cls, type: str, handler: Callable[[Stream], Any], link: Link) -> Accepting:
        channel = cls(link, handler)
        await link.call(f.ACCEPT, type=type, channel=channel)
        return channel

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        stream = Stream(self.link, type, peer, is_accepted=True)
        self.link.add_channel(number, stream)
        task = asyncio.ensure_future(self._run(stream))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _run(self, stream: Stream) -> None:
        try:
            async with stream:
                result = self._handler(stream)
                if inspect.isawaitable(result):
                    await result
        except Refused:
            pass
        except Exception as error:
            log.error("the handler of streams of type %r failed", stream.type, exc_info=error)

    def ended(self, error: Exception | None) -> None:
        pass
