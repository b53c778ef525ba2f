"""``SwarmNetwork``: a swarm under the names of a neural communication library."""

from __future__ import annotations

import asyncio
import os
import time
from collections.abc import Mapping, Sequence
from typing import Any, get_args

from .agent import Agent
from .decisions import Decision, Judge, Judging, Level
from .errors import MyelinError
from .records import Peer

_LOOK_SECONDS = 0.1


class SwarmNetwork:
    """A swarm of agents that keep track of each other, and can decide together.

    ::

        async with SwarmNetwork(topology="mesh", consensus="pbft") as swarm:
            await swarm.join(token)  # from invite() of the first member
            await swarm.judge("rate", lambda value, proposer: float(value) < 0.5)
            await swarm.form(4)
            print((await swarm.propose("rate", b"0.1")).outcome)

    :param topology: ``mesh``, ``star``, ``ring`` or another shape of the setting ``mesh.topology``.
    :param consensus: how ``propose`` decides. ``raft`` tolerates crashes, and ``pbft``, from four members
        on, also lies. With ``dag`` the first proposal on a topic wins, without judges. ``gossip`` is best
        effort, and needs no ``form``.
    """

    def __init__(
        self,
        topology: str = "mesh",
        consensus: Level | None = None,
        *,
        home: str | os.PathLike[str] | None = None,
        name: str | None = None,
        settings: Mapping[str, Any] | None = None,
        listen: str | Sequence[str] = "/ip4/0.0.0.0/tcp/0",
    ) -> None:
        if consensus is not None and consensus not in get_args(Level):
            raise ValueError(f"consensus must be one of {', '.join(get_args(Level))}, not {consensus!r}")
        self.consensus = consensus
        shape = {"mesh.isOn": True, "mesh.topology": topology, **(settings or {})}
        self.agent = Agent(home, name=name, listen=listen, settings=shape)

    async def invite(self) -> str:
        """A token for one more member. Those that join with such tokens also trust each other."""
        await self.agent.start()
        return await self.agent.invite(roles=["member"], isSwarm=True)

    async def join(self, address: str) -> None:
        """Joins the swarm of the agent that has issued this join token (``invite``), as a member."""
        await self.agent.start()
        await self.agent.join(address, roles=["member"])

    async def members(self) -> list[Peer]:
        return await self.agent.peers()

    async def form(self, members: int | Sequence[str], *, timeout: float = 60) -> None:
        """Fixes who decides. Each member calls it with the same members; after a restart, they stay as
        they were.

        :param members: their ids or names, or their number, with this agent. It then waits for ``timeout``
            seconds until it knows so many.
        """
        level, cluster, claims = self._level(), self.agent.cluster, self.agent.claims
        if level == "gossip" or await self._is_formed():
            return
        founders = await self._known(members, timeout) if isinstance(members, int) else members
        if level == "dag":
            await claims.start(founders)
        else:
            await cluster.start(founders, tolerates="byzantine" if level == "pbft" else "crashes")

    async def propose(self, topic: str, value: bytes, *, timeout: float | None = None) -> Decision:
        """Decides by the protocol that ``consensus`` names."""
        level = self._level()
        if level != "gossip" and not await self._is_formed():
            raise RuntimeError(f"{level} needs fixed members; call form() at each of them first")
        return await self.agent.cluster.propose(topic, value, level=level, timeout=timeout)

    async def judge(self, topic: str, judge: Judge) -> Judging:
        """Lets ``judge(value, proposer)`` vote for this member."""
        if self._level() == "dag":
            raise RuntimeError("with dag the first proposal wins, so a judge would never be asked")
        return await self.agent.cluster.judge(topic, judge)

    async def leave(self) -> None:
        """Closes the agent. Those that decide count it as a member that is away."""
        await self.agent.close()

    async def __aenter__(self) -> SwarmNetwork:
        await self.agent.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.leave()

    def _level(self) -> Level:
        if self.consensus is None:
            raise RuntimeError('this swarm makes no decisions; create it with consensus="raft" or another')
        return self.consensus

    async def _is_formed(self) -> bool:
        return await (self.agent.claims if self.consensus == "dag" else self.agent.cluster).is_member()

    async def _known(self, count: int, timeout: float) -> list[str]:
        deadline = time.monotonic() + timeout
        while True:
            told = await self.agent.call("peers")
            known = {self.agent.id, *(one["agent"] for one in (*told["peers"], *told["others"]))}
            if len(known) == count:
                return sorted(known)
            if len(known) > count:
                raise ValueError(
                    f"this agent knows {len(known)} members, not {count}; name those that decide"
                )
            if time.monotonic() > deadline:
                problem = f"this agent knows only {len(known)} of {count} members"
                raise MyelinError("BASE_DEADLINE", f"{problem}; let all join by invite()", "recoverable")
            await asyncio.sleep(_LOOK_SECONDS)
