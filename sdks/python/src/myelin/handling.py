"""Calls the handlers of a program, and sends their answers."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
from functools import partial
from types import AsyncGeneratorType, GeneratorType
from typing import Any

from . import _frames as f
from . import _message_spans, _tracing
from ._callbacks import in_threads
from ._contract_messages import contract_of, parse_input
from ._later import Later
from ._link import Link
from ._requests import Asked, answer, open_listener
from ._threads import Threads
from ._transfers import HEAD
from .channels import Credit, Handler
from .contracts import Contract
from .errors import AgentGone, MyelinError, Refused, reason_to_send
from .messages import Message

log = logging.getLogger("myelin")

_GENERATORS = (GeneratorType, AsyncGeneratorType)


class _OnlyStreams(Exception):
    pass


class Handling(Credit):
    """Calls a function for each message of a type."""

    def __init__(self, link: Link, handler: Handler, contract: Contract[Any, Any] | None = None) -> None:
        super().__init__(link)
        self._contract = contract
        self._handler = handler
        self.running: dict[object, Message] = {}
        """The messages whose handlers have not ended."""

    @classmethod
    async def open(
        cls, type: str | Contract[Any, Any], handler: Handler, is_shared: bool, link: Link
    ) -> Handling:
        channel = cls(link, handler, contract_of(type))
        await open_listener(link, type, is_shared, channel)
        return channel

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        if len(payload) == HEAD.size:
            if (whole := self.whole(number, peer, type, payload, size)) is None:
                return
            payload, size = whole
        message = Message(peer, type, payload, op == f.REQUEST, options)
        try:
            if self._contract is not None:
                parse_input(self._contract, message, is_awaited=number != 0)
            result = self._call_traced(message) if _tracing.is_used() else self._handler(message)
            # Most handlers return nothing, and the test for an awaitable is slow.
            if result is not None:
                if isinstance(result, Later):
                    self.running[result] = message
                    result.finish = partial(self._finish, result, number, size)
                    return
                if isinstance(result, _GENERATORS) or inspect.isawaitable(result):
                    self._begin(result, message, number, size)
                    return
            if number != 0:
                answer(self.link, number, message, result)
        except Exception as error:
            self._failed(error, message, number)
        message._span.end()
        self.done(size)

    def _call_traced(self, message: Message) -> Any:
        message._span = _message_spans.of_handler(message.type, message.is_request, message.trace)
        with message._span.activate():
            return self._handler(message)

    def _finish(self, later: Later, number: int, size: int, result: Any, error: BaseException | None) -> None:
        message = self.running.pop(later)
        del later.finish
        if result is not None:
            self._begin(later.follow(result), message, number, size)
            return
        if error is not None:
            self._failed(error, message, number)
        elif number != 0:
            self.link.tell(f.head(f.ANSWER, number))
        message._span.end()
        self.done(size)

    def _begin(self, result: Any, message: Message, number: int, size: int) -> None:
        asked = Asked(self.link, number, message) if message.is_request else None
        with message._span.activate():
            task = self.link.loop.create_task(self._run(result, message, number, size, asked))
        self.running[task] = message
        task.add_done_callback(self.running.pop)
        if asked is not None:
            # In the next turn the task has begun, so that its handler can clean up.
            asked.stop = lambda: self.link.loop.call_soon(self._cancel, task)

    def _cancel(self, task: asyncio.Task[None]) -> None:
        if task is not self.link.closer:
            task.cancel()

    async def _run(self, result: Any, message: Message, number: int, size: int, asked: Asked | None) -> None:
        try:
            if not isinstance(result, _GENERATORS):
                result = await result
            if isinstance(result, _GENERATORS):
                await self._generate(result, message, number, asked)
            elif number != 0:
                answer(self.link, number, message, result)
        except (Exception, asyncio.CancelledError) as error:
            self._failed(error, message, number)
        finally:
            message._span.end()
            self.link.forget_channel(number)
            self.done(size)

    async def _generate(self, values: Any, message: Message, number: int, asked: Asked | None) -> None:
        if isinstance(values, GeneratorType):
            # It may take long for each value, and the loop has to hear of a cancellation meanwhile.
            threads = Threads()
            threads.close()
            values = in_threads(values, threads)
        async with contextlib.aclosing(values):
            if asked is None:
                async for _ in values:
                    await asyncio.sleep(0)
                    message.signal.raise_if_set()
                if number != 0:
                    self.link.answer(number)
            elif message.is_streamed:
                await asked.stream(values)
            else:
                raise _OnlyStreams("the handler answers with a stream; use request_stream")

    def _failed(self, error: BaseException, message: Message, number: int) -> None:
        message._span.end(error)
        is_gone = not self.link.is_open or self.link.is_closed_here
        reason = message.signal.reason
        if isinstance(error, _OnlyStreams):
            code = "FABRIC_ANSWER_STREAMED"
        elif isinstance(error, Refused):
            code = "FABRIC_HANDLER_REFUSED"
        else:
            code = error.__class__.__name__
            is_stopped = isinstance(error, MyelinError) and (is_gone or reason is not None)
            if not is_stopped and not isinstance(error, asyncio.CancelledError):
                log.error("the handler of %r failed", message.type, exc_info=error)
        if number != 0 and not is_gone:
            self.link.fail(number, code, str(error), **reason_to_send(error))

    def ended(self, error: Exception | None) -> None:
        if isinstance(error, AgentGone):
            for message in self.running.values():
                message.signal.set(error)
        elif error is not None:
            log.error("a handler was removed", exc_info=error)
