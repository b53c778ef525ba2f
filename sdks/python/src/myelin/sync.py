"""The same agent for programs without asyncio. Its event loop runs in a thread of its own.

::

    from myelin.sync import Agent

    with Agent("./alice") as alice:
        print(alice.request("bob", "add", [1, 2]).value)
        for mail in alice.inbox():
            print(mail.value)
"""

from __future__ import annotations

import atexit
import contextlib
import inspect
import threading
import weakref
from collections.abc import Callable, Generator, Iterator
from concurrent.futures import TimeoutError as FutureTimeout
from functools import partial
from typing import Any, Generic, TypeVar

from . import _fork, channels, messages, topics
from . import agent as asynchronous
from ._contract_messages import NO_VALUE
from ._job_values import span
from ._loop import NotRunning
from ._sync_core import DeadLetters, Trust
from ._sync_jobs import Job as Job
from ._sync_jobs import Jobs
from ._sync_jobs import Worker as Worker
from ._sync_mesh import Mesh
from ._sync_methods import Methods
from ._sync_state import Claims, Cluster, Vaults
from ._sync_streams import Stream as Stream
from ._twin import Bridge, Twin, blocking, declare
from .channels import Handler, Item, TypedHandler
from .contracts import Contract, Input, Output
from .errors import AgentGone
from .messages import Message, Publication
from .workers import DRAIN_SECONDS

Function = TypeVar("Function", bound=Callable[..., Any])

# How long a program that exits waits for its agent to take what is queued.
_SETTLE_SECONDS = 5


class Mail(messages.Mail):
    """Mail that waits to be acknowledged. It is delivered again until then, even after a crash."""

    def __init__(self, bridge: Bridge, inner: messages.Mail) -> None:
        vars(self).update(vars(inner))
        self._bridge = bridge
        self._inner = inner

    def ack(self) -> None:  # type: ignore[override]
        """Acknowledges the mail. Once this returns, it is never delivered again."""
        self.is_done = True
        self._bridge.call(self._inner.ack)

    def release(self, delay: float = 0) -> bool:
        """Lets the mail be delivered again after ``delay`` seconds. Returns False if you do not hold it."""
        self.is_done = True
        return bool(self._bridge.call(lambda: self._inner.release(delay)))

    def refuse(self) -> None:
        """Refuses the mail: it becomes a dead letter, and its sender is notified."""
        self.is_done = True
        self._bridge.call(self._inner.refuse)


declare(messages.Mail, Mail)


class Reader(Twin[channels.Reader[Item]], Generic[Item], of=channels.Reader):
    """Reads what arrives with ``for``. The loop ends when you close the reader or the agent, and raises
    ``AgentGone`` when the agent ends otherwise."""

    def __iter__(self) -> Iterator[Item]:
        loop = self._inner.__aiter__()
        try:
            while (item := self._bridge.call(loop.next)) is not None:
                yield item
        except NotRunning:
            return
        finally:
            loop._leave()

    def next(self, timeout: float | None = None) -> Item | None:
        """The next item, or None if there is none in time or you have closed the reader or the agent."""
        try:
            item: Item | None = self._bridge.call(self._inner.next, timeout)
        except NotRunning:
            return None
        return item

    def close(self) -> None:
        if self._bridge.is_running:
            with contextlib.suppress(NotRunning):
                self._bridge.call(self._inner.aclose)

    def __exit__(self, *_: object) -> None:
        self.close()


class Topics(Twin[topics.Topics], of=topics.Topics):
    retain = blocking(topics.Topics.retain)
    inbox = blocking(topics.Topics.inbox, Reader[Mail])
    retained = blocking(topics.Topics.retained)
    forget = blocking(topics.Topics.forget)


class Agent(Twin[asynchronous.Agent]):
    """Takes the arguments of ``myelin.Agent``, and has its methods. Any thread may call them, also a
    handler."""

    id: str
    name: str
    addresses: tuple[str, ...]
    vault: Vaults
    cluster: Cluster
    claims: Claims
    topics: Topics
    methods: Methods
    trust: Trust
    dead_letters: DeadLetters

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(Bridge(), asynchronous.Agent(*args, **options))
        self.mesh = Mesh(self)
        self.jobs = Jobs(self)
        self._turn = threading.RLock()
        _fork.watch(self)
        _agents.add(self)

    def forked(self) -> None:
        self._turn = threading.RLock()

    def start(self) -> Agent:
        """Starts the agent, or connects to the running one, also again after ``AgentGone``."""
        with self._turn:
            was_running = self._bridge.is_running
            self._bridge.start()
            try:
                self._bridge.run(self._inner.start())
            except BaseException:
                if not was_running:
                    self._bridge.stop()
                raise
        return self

    def serve_forever(self) -> None:
        """Lets the handlers work until ``close``, and connects again whenever the agent ends."""
        self.start()
        with contextlib.suppress(NotRunning):
            self._bridge.run(self._inner.serve_forever())

    def close(self, drain: float = DRAIN_SECONDS) -> None:
        """Takes no more work, gives running handlers and jobs ``drain`` seconds, and closes the agent."""
        span(drain)
        if not self._bridge.is_running:
            return
        try:
            with contextlib.suppress(NotRunning):
                self._bridge.run(self._close(drain, threading.current_thread()))
        finally:
            with self._turn:
                self._bridge.stop()

    async def _close(self, drain: float, caller: threading.Thread) -> None:
        try:
            await self._inner._drain(drain, awaits_handlers=not _is_handler(caller), thread=caller)
        finally:
            await self._inner._end()

    def __enter__(self) -> Agent:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.close()

    def on(
        self, type: str | Contract[Any, Any], *, shared: bool = False, concurrency: int = 1
    ) -> Callable[[Function], Function]:
        """Decorator for the function that handles messages and requests of a type; see ``handle``."""

        def decorate(function: Function) -> Function:
            if self._bridge.is_running:
                self.handle(type, function, shared=shared, concurrency=concurrency)
            else:
                self._inner.on(type, shared=shared)(self._handler(type, function, concurrency))
            return function

        return decorate

    def handle(
        self,
        type: str | Contract[Input, Output],
        handler: TypedHandler[Input, Output],
        *,
        shared: bool = False,
        concurrency: int = 1,
    ) -> Any:
        """Calls ``handler`` for each message and request of a type, until ``remove`` gets the result.

        :param concurrency: how many calls of a plain function run at once, each in a thread. With 1,
            messages are handled in their order. A call that waits for the agent lets requests pass.
        """
        handling = self._inner.handle(type, self._handler(type, handler, concurrency), shared=shared)
        return self._bridge.run(handling)

    def _handler(self, type: str | Contract[Any, Any], function: Handler, concurrency: int) -> Handler:
        if not isinstance(concurrency, int) or concurrency < 1:
            raise ValueError(f"concurrency must be a whole number from 1, not {concurrency!r}")
        is_coroutine = inspect.iscoroutinefunction(function)

        def handle(message: Message) -> Any:
            callbacks = self._bridge.callbacks
            if is_coroutine:
                return callbacks.wait(function(message), serial=not message.is_request)
            threads = callbacks.threads((type, concurrency), concurrency)
            if message.is_request:
                return callbacks.call(partial(function, message), threads)
            return callbacks.tell(partial(function, message), threads, serial=concurrency == 1)

        return handle

    def request_stream(
        self, to: str, type: str | Contract[Input, Output], value: Input = NO_VALUE, **options: Any
    ) -> Generator[Message[Output], None, None]:
        """Gives you each value that the peer's handler yields. Leaving the loop cancels it; if you keep the
        result in a variable, ``close`` does that. The options are those of ``request``."""
        yield from self._bridge.call(self._inner.request_stream, to, type, value, **options)

    def accept(self, type: str, handler: Callable[[Stream], Any]) -> None:
        """Calls ``handler`` for each stream that a peer opens with the type, each in a thread."""
        self._bridge.run(self._inner.accept(type, self._bridge.callback(handler)))

    send = blocking(asynchronous.Agent.send)
    post = blocking(asynchronous.Agent.post)
    request = blocking(asynchronous.Agent.request)
    mail = blocking(asynchronous.Agent.mail)
    messages = blocking(asynchronous.Agent.messages, Reader[Message])
    inbox = blocking(asynchronous.Agent.inbox, Reader[Mail])
    publish = blocking(asynchronous.Agent.publish)
    subscribe = blocking(asynchronous.Agent.subscribe, Reader[Publication])
    stream = blocking(asynchronous.Agent.stream, Stream)
    broadcast = blocking(asynchronous.Agent.broadcast)
    disconnect = blocking(asynchronous.Agent.disconnect)
    health = blocking(asynchronous.Agent.health)
    status = blocking(asynchronous.Agent.status)
    peers = blocking(asynchronous.Agent.peers)
    ping = blocking(asynchronous.Agent.ping)
    invite = blocking(asynchronous.Agent.invite)
    join = blocking(asynchronous.Agent.join)
    call = blocking(asynchronous.Agent.call)


_agents: weakref.WeakSet[Agent] = weakref.WeakSet()


@atexit.register
def _hand_over_posts() -> None:
    """An agent that was not closed ends with the program, and has to get what is still queued here."""

    async def settle(agent: Agent) -> None:
        await agent._inner.link.settle()

    for agent in list(_agents):
        with contextlib.suppress(AgentGone, FutureTimeout):
            agent._bridge.submit(settle(agent)).result(_SETTLE_SECONDS)


def _is_handler(thread: threading.Thread) -> bool:
    return thread.name.startswith("myelin-handler")
