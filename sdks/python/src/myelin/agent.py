"""An agent, as Python programs use it."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
from collections.abc import AsyncGenerator, Callable, Generator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Literal, TypeVar, cast

from . import _frames as f
from . import payloads
from ._calls import call, given
from ._contract_messages import NO_VALUE, name_of, outgoing, parse_answer, parse_answers
from ._drain import drain_handlers, has_running_handlers
from ._job_values import span
from ._launch import start_words
from ._life import Life
from ._link import Link
from ._piece_client import PieceClient, ask, is_for_pieces
from ._piece_server import PieceServer
from ._queues import Inbox, open_queue
from ._requests import Messages, open_listener, read_parts
from ._transfers import TENSOR_BYTES_MAX
from .accepting import Accepting
from .channels import GapHandler, Reader, Stream, Topic, TypedHandler
from .claims import Claims
from .clusters import Cluster
from .contracts import Contract, Input, Output
from .dead_letters import DeadLetters
from .errors import MyelinError
from .groups import Groups
from .handling import Handling
from .jobs import Jobs
from .mesh import Mesh
from .messages import Message
from .methods import Methods
from .records import BroadcastOutcome, Health, MailReceipt, Peer
from .topics import Topics
from .trust import Trust
from .vaults import Vaults
from .workers import DRAIN_SECONDS

Priority = Literal["low", "normal", "high", "critical"]
Receipt = Literal["none", "sent", "stored", "delivered", "read"]
Route = Literal["auto", "circuit"]
Function = TypeVar("Function", bound=Callable[..., Any])


class Agent:
    """An agent with an identity of its own, which finds other agents and talks to them.

    ::

        async with myelin.Agent("./alice", name="alice") as alice:
            answer = await alice.request("bob", "add", {"a": 1, "b": 2})
            print(answer.value)

    ``home`` is the folder with its keys and mail. If an agent runs there, this program shares it;
    otherwise it runs as long as this program, or others that share it. Without a home, the agent lives in
    memory and has a new identity each time. With ``attach``, the program uses a running agent.
    """

    def __init__(
        self,
        home: str | os.PathLike[str] | None = None,
        *,
        name: str | None = None,
        listen: str | Sequence[str] = (),
        peers: str | Sequence[str] = (),
        mesh: bool | str | os.PathLike[str] = False,
        settings: Mapping[str, Any] | None = None,
        socket: str | os.PathLike[str] | None = None,
        attach: bool = False,
        wait: float = 0,
        reconnect: bool = False,
        only_types: Sequence[str] | None = None,
        only_peers: Sequence[str] | None = None,
        tensor_bytes_max: int = TENSOR_BYTES_MAX,
    ) -> None:
        """
        :param listen: addresses for other agents, such as ``/ip4/0.0.0.0/tcp/4001``.
        :param peers: addresses of agents to trust and connect to. They end in ``/p2p/<agent id>``.
        :param mesh: find your other agents on this machine and in the local network; a path names
            the file with the key of another mesh.
        :param settings: further settings, such as ``{"log.level": "debug"}``.
        :param socket: the socket of a running agent, from ``myelin door --socket``.
        :param attach: use a running agent, and never start one. Without a home, it is the agent that a
            command in the current folder means.
        :param wait: with ``attach`` or ``socket``, how many seconds to wait for the agent to start, and to
            come back. ``math.inf`` has no limit.
        :param reconnect: with ``attach`` or ``socket``, connect again whenever the agent ends, however long
            that takes, and restore handlers, workers and readers. New calls wait 10 seconds for the agent.
        :param only_types: the message types and topics to which this program limits itself; ``task-*``
            stands for all that begin like it.
        :param only_peers: the agents, by id or name, to which it limits itself.
        :param tensor_bytes_max: the largest message with tensors that it sends or takes in pieces.
        """
        if not isinstance(tensor_bytes_max, int) or tensor_bytes_max < f.PAYLOAD_BYTES_MAX:
            raise ValueError(f"tensor_bytes_max must be a whole number from {f.PAYLOAD_BYTES_MAX}")
        self._tensor_bytes_max = tensor_bytes_max
        folder = None if home is None else Path(home).expanduser().absolute()
        door = None if socket is None else Path(socket).expanduser().absolute()
        words = start_words(folder, name, listen, peers, mesh, settings or {})
        if attach and (name or listen or peers or mesh or settings):
            raise ValueError("a running agent has its own name, addresses, peers, mesh and settings")
        if not wait >= 0 or (wait and not attach and door is None):
            raise ValueError("wait must be a number of seconds from 0, and needs attach or socket")
        if reconnect and not attach and door is None:
            raise ValueError("reconnect needs attach or socket")
        limits = given(types=only_types and list(only_types), peers=only_peers and list(only_peers))
        self._life = Life(folder, door, None if attach else words, {"version": 1, **limits}, self._greeted)
        self._life.wait = wait
        self._life.reconnects = reconnect
        self.id = ""
        self.name = name or ""
        self.addresses: tuple[str, ...] = ()
        """The addresses at which others reach it."""
        self.groups = Groups(self)
        self.topics = Topics(self)
        self.vault = Vaults(self)
        self.cluster = Cluster(self)
        self.claims = Claims(self)
        self.mesh = Mesh(self)
        self.jobs = Jobs(self)
        self.methods = Methods(lambda: self.link)
        self.trust = Trust(self)
        self.dead_letters = DeadLetters(self)

    # Its life

    async def start(self) -> Agent:
        """Starts the agent, or connects to the running one. ``async with`` and ``await`` do this.

        After ``AgentGone`` it connects again, and the handlers come back. Readers and streams do not,
        since they have missed something; open them again.
        """
        await self._life.start()
        return self

    async def serve_forever(self) -> None:
        """Lets the handlers work until ``close``, and connects again whenever the agent ends. With
        ``attach`` or ``socket``, only ``wait`` limits how long it may be away. Raises if that fails, or
        if the agent has neither a home nor a socket, since it would be another one."""
        await self._life.serve()

    async def close(self, drain: float = DRAIN_SECONDS) -> None:
        """Takes no more work, gives running handlers and jobs ``drain`` seconds, and sends what is left.
        A private agent then ends, as soon as no other program shares it."""
        span(drain)
        try:
            await self._drain(drain)
        finally:
            await self._end()

    async def _drain(self, seconds: float, awaits_handlers: bool = True, thread: object = None) -> None:
        async def handlers(caller: object) -> None:
            with contextlib.suppress(MyelinError):
                if self.jobs._here() or has_running_handlers(self.link):
                    await drain_handlers(self.link, seconds if awaits_handlers else 0, caller)

        self._life.leave_dead_loop()
        await asyncio.gather(handlers(thread or asyncio.current_task()), self.jobs.drain(seconds))

    async def _end(self) -> None:
        self.jobs._stop()
        try:
            await self.jobs._stop_tool_calls()
        finally:
            await self._life.close()
        await self.jobs._settle()

    async def __aenter__(self) -> Agent:
        return await self.start()

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def __await__(self) -> Generator[Any, None, Agent]:
        return self.start().__await__()

    @property
    def link(self) -> Link:
        return self._life.link

    def _greeted(self, link: Link, greeting: dict[str, Any]) -> None:
        if "pieces" in greeting.get("extensions", ()):
            link.pieces = PieceServer(link, greeting["agent"], self._tensor_bytes_max)
        self.id, self.name = greeting["agent"], greeting["name"]
        self.addresses = tuple(greeting["addresses"])

    # Messages

    async def send(
        self,
        to: str,
        type: str | Contract[Input, Output],
        value: Input = NO_VALUE,
        *,
        priority: Priority | None = None,
        delivery: Literal["at-most-once", "at-least-once"] | None = None,
        ttl: float | None = None,
        path: Route | Literal["mix"] | None = None,
    ) -> None:
        """Sends a message. Returns when the session has taken it, and with ``at-least-once`` when the
        peer has handled it.

        :param to: the id or name of an agent, or its address.
        :param value: bytes, text, or anything that JSON can express, also with arrays in it.
        :param ttl: how long ``at-least-once`` is tried, in seconds.
        :param path: ``circuit`` takes an onion route, and ``mix`` the mixnet. Without one, nothing is sent.
        """
        type, value = outgoing(type, value)
        options = given(priority=priority, delivery=delivery, ttlMs=_ms(ttl), path=path)
        payload = payloads.encode(type, value)
        link = await self.link.reached()
        # Pieces would not keep to the path.
        is_retried = delivery == "at-least-once"
        if path in (None, "auto") and is_for_pieces(link, type, payload, is_retried=is_retried):
            await PieceClient(link, to, type, options).call(f.MESSAGE, payload)
        else:
            await link.call(f.MESSAGE, to, type, options, payload)

    async def post(self, to: str, type: str | Contract[Input, Output], value: Input = NO_VALUE) -> None:
        """Sends a message without waiting for the session to take it, which is several times faster
        for many small messages. A failure is only logged."""
        type, value = outgoing(type, value)
        payload = payloads.encode(type, value)
        if not isinstance(payload, bytes):
            payload = bytes(payload)
        link = await self.link.reached()
        if is_for_pieces(link, type, payload):
            await self.send(to, type, payload)
        elif not link.post(to, type, None, payload):
            await link.drain()

    async def broadcast(
        self,
        type: str | Contract[Input, Output],
        value: Input = NO_VALUE,
        *,
        priority: Priority | None = None,
    ) -> BroadcastOutcome:
        """Sends a message to every connected peer that may receive the type."""
        type, value = outgoing(type, value)
        params = given(type=type, payload=bytes(payloads.encode(type, value)), priority=priority)
        return cast(BroadcastOutcome, await call(self.link, "broadcast", params))

    async def request(
        self,
        to: str,
        type: str | Contract[Input, Output],
        value: Input = NO_VALUE,
        *,
        timeout: float | None = None,
        priority: Priority | None = None,
        path: Route | None = None,
    ) -> Message[Output]:
        """Asks another agent and returns its answer. The timeout is 60 seconds unless you set it.
        Cancelling the task cancels the handler at the peer."""
        name, value = outgoing(type, value)
        is_plain = priority is None and timeout is None and path is None
        options = None if is_plain else given(priority=priority, timeoutMs=_ms(timeout), path=path)
        payload = payloads.encode(name, value)
        if path not in (None, "auto"):
            return parse_answer(
                type, Message(*(await self.link.call(f.REQUEST, to, name, options, payload))[1])
            )
        return parse_answer(type, Message(*await ask(self.link, to, name, options, payload)))

    def request_stream(
        self,
        to: str,
        type: str | Contract[Input, Output],
        value: Input = NO_VALUE,
        *,
        timeout: float | None = None,
        priority: Priority | None = None,
        path: Route | None = None,
    ) -> AsyncGenerator[Message[Output], None]:
        """Asks another agent when you begin to read, and gives you each value that its handler yields:
        ``async for part in agent.request_stream(...)``. The handler waits while you are behind, and leaving
        the loop cancels it. If you keep the result in a variable, ``aclose`` does that.

        :param timeout: for the whole answer. Without it, you wait as long as the peer is alive.
        """
        name, value = outgoing(type, value)
        options = given(priority=priority, timeoutMs=_ms(timeout), path=path)
        return parse_answers(
            type, read_parts(self.link, to, name, options, bytes(payloads.encode(name, value)))
        )

    async def mail(
        self,
        to: str,
        type: str | Contract[Input, Output],
        value: Input = NO_VALUE,
        *,
        receipt: Receipt = "stored",
        priority: Priority | None = None,
        ttl: float | None = None,
        key: str | None = None,
        path: str | None = None,
    ) -> MailReceipt | None:
        """Sends mail, which is kept on disk until its recipient has it. Returns the signed receipt.

        :param receipt: how far the mail has to come before this returns.
        :param ttl: after how many seconds the mail expires. By default it never does.
        :param key: mail with the same key is delivered once; other content raises ``FABRIC_KEY_REUSED``.
        :param path: the one path that the mail takes and waits for, such as ``direct`` or ``mix``.
        """
        type, value = outgoing(type, value)
        options = given(priority=priority, ttlMs=_ms(ttl), receipt=receipt, idempotencyKey=key, path=path)
        _, (_, _, payload) = await self.link.call(f.MESSAGE, to, type, options, payloads.encode(type, value))
        return json.loads(bytes(payload)) if payload else None

    def on(self, type: str | Contract[Any, Any], *, shared: bool = False) -> Callable[[Function], Function]:
        """Decorator for the function that handles messages and requests of a type. What it returns
        answers a request. It may be a coroutine function, whose task is cancelled with the request, or a
        generator of either kind, for ``request_stream``. Mail of the type goes there as well.

        :param shared: take turns with other programs that share the type.
        """

        def decorate(function: Function) -> Function:
            if self._life.is_started:
                raise RuntimeError("the agent is running; use: await agent.handle(type, function)")
            self._life.declared.append(partial(Handling.open, type, function, shared))
            return function

        return decorate

    async def handle(
        self,
        type: str | Contract[Input, Output],
        handler: TypedHandler[Input, Output],
        *,
        shared: bool = False,
    ) -> Handling:
        """Like ``on``, while the agent is running. ``remove`` and ``close`` end it."""
        return await self._life.lasting(partial(Handling.open, type, handler, shared))

    async def remove(self, channel: Handling) -> None:
        self._life.remove(channel)

    async def messages(
        self, type: str | Contract[Input, Any], *, shared: bool = False
    ) -> Reader[Message[Input]]:
        """Reads messages of a type: ``async for message in await agent.messages("news")``."""
        make = partial(Messages, contracts=[type] if isinstance(type, Contract) else [])
        return await self._life.reader(make, lambda link, one: open_listener(link, type, shared, one))

    async def inbox(self, *types: str | Contract[Any, Any], attempts_max: int | None = None) -> Inbox:
        """Reads mail that has no handler. A loop acknowledges each when it asks for the next one. After
        ``attempts_max`` readers have failed or died with a mail, it is a dead letter."""
        options = given(types=[name_of(type) for type in types] or None, attemptsMax=attempts_max)
        contracts = [type for type in types if isinstance(type, Contract)]
        return await open_queue(self, f.INBOX, options, contracts=contracts)

    # Topics and streams

    async def publish(
        self,
        topic: str,
        value: Input = NO_VALUE,
        *,
        type: str | Contract[Input, Output] = "data",
        if_unheard: Literal["fail", "ignore"] = "fail",
    ) -> int:
        """Publishes to all connected peers that subscribe to the topic. Returns their number. Fails if
        there is none, unless ``if_unheard`` is ``ignore``."""
        if not isinstance(type, str):
            type, value = outgoing(type, value)
        options = given(
            type=None if type == "data" else type, ifUnheard=None if if_unheard == "fail" else if_unheard
        )
        payload = payloads.encode(type, value)
        _, answer = await self.link.call(f.PUBLISH, type=topic, options=options, payload=payload)
        return int(json.loads(bytes(answer[2]))["delivered"])

    async def subscribe(
        self, topic: str, *, type: Contract[Any, Any] | None = None, on_gap: GapHandler | None = None
    ) -> Topic:
        """Reads a topic, all topics below a prefix (``news/*``) or all (``*``). ``on_gap`` is called for each
        gap, also if no publication follows. It runs in the agent's event loop, and must not block."""
        return await self._life.reader(
            partial(Topic, on_gap=on_gap, type=type), partial(Topic.open, topic, {})
        )

    async def stream(self, to: str, type: str) -> Stream:
        """Opens a stream to a peer that accepts the type."""
        type = payloads.type_name(type)
        link = await self.link.reached()
        stream = Stream(link, type, to)
        await link.call(f.STREAM, to, type, channel=stream)
        return stream

    async def accept(self, type: str, handler: Callable[[Stream], Any]) -> None:
        """Calls ``handler`` for each stream that a peer opens with the type."""
        await self._life.lasting(partial(Accepting.open, payloads.type_name(type), handler))

    # Other agents

    async def status(self) -> dict[str, Any]:
        return dict(await self.call("status"))

    async def health(self) -> Health:
        """What works, what does not, and what to do about it."""
        return cast(Health, await self.call("health"))

    async def disconnect(self, agent: str) -> None:
        """Ends all sessions with a peer, by its id or name. It stays trusted, and may connect again."""
        await self.call("disconnect", agent=agent)

    async def peers(self) -> list[Peer]:
        """The agents with an open session."""
        return list((await self.call("peers"))["peers"])

    async def ping(self, to: str) -> float:
        """The round trip to a peer, in seconds."""
        return float((await self.call("ping", to=to))["roundTripMs"]) / 1000

    async def invite(self, /, **params: Any) -> str:
        """Returns a token with which another agent can join this one."""
        return str((await self.call("invite", **params))["token"])

    async def invitations(self) -> list[dict[str, Any]]:
        """The tokens that can still be used: ``id``, ``roles`` and ``expiresMs`` of each."""
        return list((await self.call("invite-list"))["invitations"])

    async def withdraw(self, invitation: str) -> bool:
        """Makes a token invalid, by its id or its text. False if it is used or unknown."""
        return bool((await self.call("invite-withdraw", invitation=invitation))["isWithdrawn"])

    async def join(self, token: str, *, roles: Sequence[str] | None = None) -> Peer:
        """Joins the agent that has issued the token. From then on, both trust each other.

        :param roles: what the other agent may do here; the default is ``peer``.
        """
        return cast(Peer, await self.call("join", token=token, roles=roles and list(roles)))

    async def call(self, /, method: str, **params: Any) -> Any:
        """Calls a method of spec/sdk-protocol.md."""
        return await self.link.json(method, params)


def _ms(seconds: float | None) -> int | None:
    return None if seconds is None else max(1, round(seconds * 1000))
