"""Calls the handlers of a program, and sends their answers."""

from __future__ import annotations

import asyncio
import inspect
import logging
from collections.abc import Awaitable
from typing import Any

from . import _frames as f
from . import payloads
from ._link import Link
from .channels import Credit, Handler, Reply
from .errors import AgentGone, Refused
from .messages import Message

log = logging.getLogger("myelin")


class Handling(Credit):
    """Calls a function for each message of a type."""

    def __init__(self, link: Link, handler: Handler) -> None:
        super().__init__(link)
        self._handler = handler
        self._tasks: set[asyncio.Future[Any]] = set()

    @classmethod
    async def open(cls, type: str, handler: Handler, is_shared: bool, link: Link) -> Handling:
        channel = cls(link, handler)
        options = {"isShared": True} if is_shared else None
        await link.call(f.LISTEN, type=payloads.type_name(type), options=options, channel=channel)
        return channel

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        message = Message(peer, type, payload, op == f.REQUEST)
        try:
            result = self._handler(message)
            # Most handlers return nothing, and the test for an awaitable is slow.
            if result is not None and inspect.isawaitable(result):
                self._wait(result, number, type, size)
                return
            if number != 0:
                self._answer(result, number, type)
        except Exception as error:
            self._failed(error, number, type)
        self.done(size)

    def _wait(self, result: Awaitable[Any], number: int, type: str, size: int) -> None:
        def finish(task: asyncio.Future[Any]) -> None:
            self._tasks.discard(task)
            try:
                self._answer(task.result(), number, type)
            except BaseException as error:
                self._failed(error, number, type)
            self.done(size)

        task = asyncio.ensure_future(result)
        self._tasks.add(task)
        task.add_done_callback(finish)

    def _answer(self, result: Any, number: int, type: str) -> None:
        if number == 0:
            return
        answer_type = ""
        if isinstance(result, Reply):
            answer_type = type = payloads.type_name(result.type)
            result = result.value
        self.link.answer(number, payloads.encode(type, result), answer_type)

    def _failed(self, error: BaseException, number: int, type: str) -> None:
        is_gone = not self.link.is_open or self.link.is_closed_here
        is_stopped = isinstance(error, asyncio.CancelledError) or (is_gone and isinstance(error, AgentGone))
        if not is_stopped and not isinstance(error, Refused):
            log.error("the handler of %r failed", type, exc_info=error)
        if number != 0 and not is_gone:
            code = "FABRIC_HANDLER_REFUSED" if isinstance(error, Refused) else error.__class__.__name__
            self.link.fail(number, code, str(error))

    def ended(self, error: Exception | None) -> None:
        if error is not None and not isinstance(error, AgentGone):
            log.error("a handler was removed", exc_info=error)
