"""Clusters: values, locks and decisions that several agents agree on
(docs/guides/state/consensus-clusters.md)."""

from __future__ import annotations

import builtins
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal

from ._calls import Flow, given, milliseconds
from .decisions import Decision, Judge, Judging, Level, decision_from
from .locks import Lock, requiring
from .methods import Methods

if TYPE_CHECKING:
    from . import method_types as t
    from .agent import Agent


@dataclass(frozen=True)
class Entry:
    value: bytes
    revision: int


@dataclass(frozen=True)
class Written:
    """The result of a write. It is false if its condition did not hold."""

    is_done: bool
    revision: int

    def __bool__(self) -> bool:
        return self.is_done


@dataclass(frozen=True)
class Change:
    """A change of a value. After ``reset``, forget all below ``key``; the values follow as ``set``."""

    kind: Literal["set", "delete", "reset"]
    key: str
    value: bytes | None
    revision: int
    cursor: str
    """Pass it to ``changes`` as ``after`` to go on behind this change, at any member."""


@dataclass(frozen=True)
class Member:
    agent: str
    name: str
    is_leader: bool
    is_voter: bool
    is_reachable: bool | None
    """None if this agent cannot tell."""


@dataclass(frozen=True)
class Status:
    id: str | None
    tolerates: Literal["crashes", "byzantine"]
    leader: str | None
    members: tuple[Member, ...]


class Cluster:
    """``agent.cluster``. Agents are named by id or name. Only the program that has started the agent can
    start or leave a cluster, or change its members."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._methods = Methods(lambda: agent.link)

    # Values

    async def get(self, key: str, *, local: bool = False) -> Entry | None:
        """The latest value. With ``local``, this agent's copy answers, which may be out of date."""
        found = await self._methods.cluster_get(key=key, is_local=local)
        return Entry(found["value"], found["revision"]) if "value" in found else None

    async def put(
        self, key: str, value: bytes, *, if_revision: int | None = None, lock: Lock | None = None
    ) -> Written:
        """Stores bytes. With ``if_revision``, only if the key has that revision, or for 0 is missing.
        If ``lock`` is lost, nothing changes, and ``LockLost`` is raised."""
        with requiring(lock, self._agent.link) as held:
            return _written(
                await self._methods.cluster_put(key=key, value=_bytes(value), if_=if_revision, **held)
            )

    async def delete(self, key: str, *, if_revision: int | None = None, lock: Lock | None = None) -> Written:
        with requiring(lock, self._agent.link) as held:
            return _written(await self._methods.cluster_delete(key=key, if_=if_revision, **held))

    async def list(self, prefix: str = "") -> builtins.list[str]:
        return (await self._methods.cluster_list(prefix=prefix))["keys"]

    async def changes(self, prefix: str = "", *, after: str | None = None) -> Flow[Change]:
        """Reads the changes with ``async for``: from now on, or behind the cursor ``after``. With
        ``after=""``, it begins with a reset and all values."""
        return (await self._methods.cluster_changes(prefix=prefix, after=after))._mapped(_change)

    def lock(
        self,
        key: str,
        *,
        ttl: float | None = None,
        timeout: float | None = None,
        catch_up: Literal["required", "best-effort", "none"] | None = None,
    ) -> Lock:
        """For ``async with``. Programs get a lock in turn.

        :param ttl: how long it stays taken if the agent disappears; 10 seconds unless you set it.
        :param timeout: how long to wait for it, after which ``BASE_DEADLINE`` is raised.
        :param catch_up: by default, this agent's vaults first get what earlier holders have written, and
            writes to one that cannot raise ``VAULT_UNKNOWN``. With ``best-effort`` they go ahead. With
            ``none``, the lock neither waits for vaults nor hands them on.
        """
        times = given(ttlMs=milliseconds(ttl), timeoutMs=milliseconds(timeout))
        return Lock(self._agent, given(key=key, catchUp=catch_up, **times))

    # Decisions

    async def propose(
        self, topic: str, value: bytes, *, level: Level | None = None, timeout: float | None = None
    ) -> Decision:
        """Asks the members, who have 10 seconds to vote unless you set ``timeout``.

        :param level: the protocol; by default that of the cluster. ``gossip`` and ``dag`` need no cluster.
        """
        return decision_from(
            await self._methods.cluster_propose(
                topic=topic, value=_bytes(value), level=level, for_ms=milliseconds(timeout)
            )
        )

    async def judge(self, topic: str, judge: Judge) -> Judging:
        """Lets ``judge(value, proposer)`` vote on the proposals of a topic. Without one, none is cast."""
        return Judging(await self._methods.cluster_judge(topic=topic), judge)

    async def decisions(self) -> dict[str, Decision]:
        """The latest decisions and the open ones, by their ids."""
        async with await self._methods.cluster_decisions() as told:
            return {one["id"]: decision_from(one) async for one in told}

    async def vote(self, id: str, is_for: bool) -> bool:
        """Votes without a judge. False if the vote does not count, because it is over or was cast."""
        return (await self._methods.cluster_vote(id=id, is_for=is_for))["isCounted"]

    # Members

    async def start(
        self,
        founders: Sequence[str] = (),
        *,
        tolerates: Literal["crashes", "byzantine"] = "crashes",
        at: str | None = None,
        name: str | None = None,
    ) -> None:
        """Founds a cluster of this agent and the ``founders``, each of which does the same. An agent with
        a home stays a member when it restarts; see ``is_member``.

        :param at: the address of etcd or NATS, which then keeps everything instead of the members.
        :param name: tells the cluster from an earlier one with the same members.
        """
        if tolerates not in ("crashes", "byzantine"):
            raise ValueError(f"tolerates must be crashes or byzantine, not {tolerates!r}")
        faults: Literal["crashes", "lies"] = "lies" if tolerates == "byzantine" else tolerates
        await self._methods.cluster_start(members=founders, is_new=True, tolerates=faults, at=at, name=name)

    async def join(self, members: Sequence[str], *, byzantine: bool = False) -> None:
        """Lets this agent wait until one of the ``members`` calls ``add`` for it. For a ``byzantine``
        cluster, name its founders."""
        if byzantine:
            await self._methods.cluster_start(is_new=False, members=members, tolerates="lies")
        else:
            await self._methods.cluster_start(is_new=False, from_=members)

    async def is_member(self) -> bool:
        return (await self._methods.cluster_member())["isMember"]

    async def status(self) -> Status:
        told = await self._methods.cluster_status()
        members = tuple(
            Member(one["agent"], one["name"], one["isLeader"], one["isVoter"], one.get("isReachable"))
            for one in told["members"]
        )
        leader = next((member.agent for member in members if member.is_leader), None)
        return Status(
            told.get("id"), "byzantine" if told["tolerates"] == "lies" else "crashes", leader, members
        )

    async def add(self, agent: str, *, learner: bool = False, replace: str | None = None) -> None:
        await self._methods.cluster_add(agent=agent, is_learner=learner, replace=replace)

    async def remove(self, agent: str) -> None:
        await self._methods.cluster_remove(agent=agent)

    async def transfer(self, agent: str) -> None:
        """Lets another voter lead."""
        await self._methods.cluster_transfer(agent=agent)

    async def leave(self, *, force: bool = False) -> bool:
        """Leaves the cluster and deletes this agent's copy. False if it left by ``force``, without a
        quorum, so that the others still count it."""
        return (await self._methods.cluster_leave(is_forced=force))["isRemoved"]


def _bytes(value: bytes) -> bytes:
    if not isinstance(value, (bytes, bytearray, memoryview)):
        raise TypeError(f"a value of a cluster is bytes, not {type(value).__name__}; encode it")
    return value


def _written(told: t.ClusterWrite) -> Written:
    return Written(told["isDone"], told["revision"])


def _change(told: t.ClusterChange) -> Change:
    return Change(told["kind"], told["key"], told.get("value"), told["revision"], told["cursor"])
