"""Groups: conversations that only their members can read (MLS, RFC 9420)."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from . import _frames as f
from . import payloads
from .channels import Reader
from .messages import Message

if TYPE_CHECKING:
    from .agent import Agent


class _Heard(Reader[Message]):
    def _item(self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer) -> Message:
        message = Message(peer, type, payload)
        message._is_raw = type != "json"
        return message


class Group:
    """A group that this agent is a member of."""

    def __init__(self, agent: Agent, about: dict[str, Any]) -> None:
        self._agent = agent
        self.id: str = about["id"]
        self.name: str = about["name"]

    async def send(self, type: str, value: Any = b"") -> str:
        """Sends a message to all members, and returns its id. It waits for those that are away."""
        type = payloads.type_name(type)
        # The payloads of groups are bytes in all languages.
        payload = payloads.encode(type, value, marks_text=False)
        _, (_, _, answer) = await self._agent.link.call(
            f.MESSAGE, self.id, type, payload=payload, flags=f.GROUP_FLAG
        )
        return str(json.loads(bytes(answer))["id"])

    async def messages(self) -> Reader[Message]:
        """Reads what other members send. The next message arrives when you have read this one."""
        return await self._agent._life.reader(
            _Heard, lambda link, one: link.call(f.HEAR, self.id, channel=one)
        )

    async def members(self) -> list[dict[str, Any]]:
        """The members; those of its successor if the group was renewed."""
        groups = {group["id"]: group for group in (await self._agent.call("group-list"))["groups"]}
        return list(groups[groups[self.id].get("successor", self.id)]["members"])

    async def gaps(self) -> list[dict[str, Any]]:
        """The latest messages from or to this agent that were not delivered."""
        groups = (await self._agent.call("group-list"))["groups"]
        return next(list(group.get("gaps", [])) for group in groups if group["id"] == self.id)

    async def invite(self, agent: str) -> None:
        await self._agent.call("group-invite", group=self.id, agent=agent)

    async def withdraw(self, agent: str) -> None:
        """Withdraws an invitation that this agent has sent."""
        await self._agent.call("group-withdraw", group=self.id, agent=agent)

    async def remove(self, agent: str) -> None:
        await self._agent.call("group-remove", group=self.id, agent=agent)

    async def elect(self, agent: str) -> Any:
        """Votes for a member to replace the lost admins, and returns the votes for it so far."""
        return await self._agent.call("group-elect", group=self.id, agent=agent)

    async def leave(self) -> None:
        await self._agent.call("group-leave", group=self.id)


class Groups:
    """``agent.groups``"""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent

    async def create(self, name: str) -> Group:
        """Creates a group with this agent as its only member."""
        return Group(self._agent, await self._agent.call("group-create", name=name))

    async def join(self, group: str) -> Group:
        """Accepts an invitation, by the id or name of the group."""
        return Group(self._agent, await self._agent.call("group-accept", group=group))

    async def list(self) -> list[Group]:
        groups = (await self._agent.call("group-list"))["groups"]
        return [Group(self._agent, about) for about in groups]

    async def invitations(self) -> Any:
        """Open invitations. They are never answered by themselves."""
        return (await self._agent.call("group-list"))["invitations"]
