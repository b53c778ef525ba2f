"""``agent.mesh``: pools of workers, topics that reach all members, and the list of who serves what."""

from __future__ import annotations

import contextlib
import json
from collections.abc import AsyncGenerator
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any, Literal

from . import _frames as f
from . import payloads
from ._contract_messages import NO_VALUE, name_of, outgoing, parse_answer, parse_answers
from ._link import Link
from ._piece_client import ask
from ._requests import read_parts
from .channels import GapHandler, Topic, TypedHandler
from .contracts import Contract, Input, Output
from .errors import AgentGone
from .handling import Handling
from .messages import Message

if TYPE_CHECKING:
    from .agent import Agent, Priority

Balance = Literal["nearest", "in-turn", "least-busy", "two-choices", "consistent-hash"]


@dataclass(frozen=True)
class Service:
    """What one agent serves."""

    agent: str
    name: str
    """Empty if it could be mistaken for the name of another agent."""
    types: tuple[str, ...]
    topics: tuple[str, ...]
    roles: tuple[str, ...] = field(default=(), compare=False)
    """Those that it has at this agent."""


@dataclass(frozen=True)
class Services:
    """Who serves what."""

    agents: tuple[Service, ...]
    unanswered: dict[str, str]
    """The ids of agents that may serve something too, each with the code of the error."""


class Serving:
    """The place of this agent in a pool."""

    def __init__(self, agent: Agent, place: Topic, handling: Handling | None) -> None:
        self._agent = agent
        self._place = place
        self._handling = handling

    async def aclose(self) -> None:
        """Leaves the pool. Calls that have arrived are still answered; later ones go to other workers."""
        handling, self._handling = self._handling, None
        with contextlib.suppress(AgentGone):
            self._agent._life.remove(self._place)
            if handling is not None:
                # The channel stays known until the calls that the agent has sent on it are here.
                latest = self._agent._life.latest(handling)
                latest.link.tell(f.head(f.CLOSE, latest.id))
                await latest.link.json("status", {})
        if handling is not None:
            await self._agent.remove(handling)

    async def __aenter__(self) -> Serving:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


class Mesh:
    """All but ``services`` need an agent in a mesh, such as ``Agent(mesh=True)``."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent

    async def serve(
        self,
        topic: str,
        type: str | Contract[Input, Output],
        handler: TypedHandler[Input, Output] | None = None,
        *,
        shared: bool = False,
    ) -> Serving:
        """Joins the pool that ``anycast`` calls under the topic.

        :param handler: answers the calls. Leave it out if the type has one already, from ``agent.on``.
        :param shared: take turns with other programs of this agent that share the type.
        """
        handling = None if handler is None else await self._agent.handle(type, handler, shared=shared)
        return await self._enter(topic, type, handling)

    async def _enter(self, topic: str, type: str | Contract[Any, Any], handling: Handling | None) -> Serving:
        type = name_of(type)
        try:
            place = await self._agent._life.lasting(lambda link: self._subscribe(link, topic, serves=type))
        except BaseException:
            if handling is not None:
                with contextlib.suppress(AgentGone):
                    await self._agent.remove(handling)
            raise
        return Serving(self._agent, place, handling)

    async def anycast(
        self,
        topic: str,
        type: str | Contract[Input, Output],
        value: Input = NO_VALUE,
        *,
        balance: Balance | None = None,
        key: str | None = None,
        repeatable: bool = False,
        timeout: float | None = None,
        priority: Priority | None = None,
    ) -> Message[Output]:
        """Asks one other agent that serves the topic, and another if that one cannot take the call.

        :param balance: how the worker is chosen; the default is the nearest of the least busy.
        :param key: calls with the same key go to the same worker, from every caller.
        :param repeatable: let another worker run the call again if the first is lost in the middle of it.
        :param timeout: for all attempts together, in seconds; 60 by default.
        """
        name, value = outgoing(type, value)
        options = _options(topic, balance, key, repeatable, timeout, priority)
        return parse_answer(
            type, Message(*await ask(self._agent.link, "", name, options, payloads.encode(name, value)))
        )

    def anycast_stream(
        self,
        topic: str,
        type: str | Contract[Input, Output],
        value: Input = NO_VALUE,
        *,
        balance: Balance | None = None,
        key: str | None = None,
        repeatable: bool = False,
        timeout: float | None = None,
        priority: Priority | None = None,
    ) -> AsyncGenerator[Message[Output], None]:
        """Like ``anycast``, and gives you each value that the handler yields, as ``request_stream`` does."""
        name, value = outgoing(type, value)
        options = _options(topic, balance, key, repeatable, timeout, priority)
        return parse_answers(
            type, read_parts(self._agent.link, "", name, options, bytes(payloads.encode(name, value)))
        )

    async def publish(
        self,
        topic: str,
        value: Input = NO_VALUE,
        *,
        type: str | Contract[Input, Output] = "data",
        if_unheard: Literal["fail", "ignore"] = "fail",
    ) -> int:
        """Publishes to all members that subscribe to the topic. Returns the number of those that get it
        first and forward it. Fails if there is none, unless ``if_unheard`` is ``ignore``."""
        type, value = outgoing(type, value)
        options = {"isMesh": True, "type": type, "ifUnheard": if_unheard}
        _, answer = await self._agent.link.call(f.PUBLISH, "", topic, options, payloads.encode(type, value))
        return int(json.loads(bytes(answer[2]))["delivered"])

    async def subscribe(
        self, topic: str, *, type: Contract[Any, Any] | None = None, on_gap: GapHandler | None = None
    ) -> Topic:
        """Reads what members publish under exactly this topic. ``on_gap`` is as for ``Agent.subscribe``."""
        return await self._agent._life.reader(
            partial(Topic, on_gap=on_gap, type=type), partial(Topic.open, topic, {"isMesh": True})
        )

    async def _subscribe(self, link: Link, topic: str, **options: Any) -> Topic:
        reader = Topic(link)
        await link.call(f.SUBSCRIBE, type=topic, options=options, channel=reader)
        return reader

    async def services(
        self, *, type: str | None = None, topic: str | None = None, timeout: float | None = None
    ) -> Services:
        """Asks which agents serve which topics and types, as far as this agent may call them.

        :param type: only agents that handle this type.
        :param topic: only agents that serve this topic.
        :param timeout: how long each agent has to answer, in seconds; 3 by default.
        """
        type = type and payloads.type_name(type)
        found = await self._agent.call("services", type=type, topic=topic, timeoutMs=_ms(timeout))
        agents = (
            Service(
                one["agent"], one["name"], *(tuple(one.get(key, ())) for key in ("types", "topics", "roles"))
            )
            for one in found["agents"]
        )
        return Services(tuple(agents), {one["agent"]: one["reason"] for one in found["unanswered"]})


def _options(
    topic: str,
    balance: Balance | None,
    key: str | None,
    repeatable: bool,
    timeout: float | None,
    priority: Priority | None,
) -> dict[str, Any]:
    given = {
        "topic": topic,
        "balance": balance,
        "key": key,
        "isRepeatable": repeatable or None,
        "timeoutMs": _ms(timeout),
        "priority": priority,
    }
    return {name: option for name, option in given.items() if option is not None}


def _ms(seconds: float | None) -> int | None:
    return None if seconds is None else max(1, round(seconds * 1000))
