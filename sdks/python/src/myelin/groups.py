"""Groups: conversations that only their members can read (MLS, RFC 9420)."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from . import _frames as f
from . import payloads
from ._calls import given
from ._queues import Inbox, open_queue

if TYPE_CHECKING:
    from .agent import Agent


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

    async def inbox(self, *, attempts_max: int | None = None, dead_letters: bool = False) -> Inbox:
        """Reads what other members send. A loop acknowledges each message when it asks for the next one,
        and the message comes again if you fail or die before."""
        options = given(attemptsMax=attempts_max, deadLetters=dead_letters)
        return await open_queue(self._agent, f.READ, options, self.id, f.GROUP_FLAG)

    async def messages(self) -> Inbox:
        """Like ``inbox``, but it is refused while another such reader of the group is open."""
        return await open_queue(self._agent, f.READ, {"isSole": True}, self.id, f.GROUP_FLAG)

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
