"""``agent.trust``: the agents that may connect, and their roles."""

from __future__ import annotations

import builtins
from collections.abc import Sequence
from typing import TYPE_CHECKING, cast

from .records import TrustEntry, TrustRemoval

if TYPE_CHECKING:
    from .agent import Agent


class Trust:
    """Only the program that has started the agent may use it. Others get ``NODE_DOOR_FORBIDDEN``."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent

    async def list(self) -> builtins.list[TrustEntry]:
        """Returns the trusted agents."""
        return builtins.list((await self._agent.call("trust-list"))["entries"])

    async def add(
        self, agent: str, *, name: str | None = None, roles: Sequence[str] | None = None
    ) -> TrustEntry:
        """Trusts an agent, or changes its name or roles.

        :param agent: its id, or an address that ends in ``/p2p/<agent id>``.
        :param roles: by default those that it has, or ``peer``.
        """
        if isinstance(roles, str):
            raise TypeError(f"roles must be a list, such as [{roles!r}]")
        listed = None if roles is None else [*roles]
        return cast(TrustEntry, await self._agent.call("trust-add", agent=agent, name=name, roles=listed))

    async def remove(self, agent: str) -> TrustRemoval:
        """Shuts an agent out, by its id or name, and ends its sessions, as ``myelin trust remove`` does."""
        return cast(TrustRemoval, await self._agent.call("trust-remove", agent=agent))
