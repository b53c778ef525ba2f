"""Vaults: keys and values that several agents share, and change without a connection
(docs/guides/state/crdt-vaults.md)."""

from __future__ import annotations

import builtins
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal

from ._calls import Flow, exact, milliseconds
from ._plain import naming_field
from .locks import Lock, requiring
from .methods import Methods
from .transactions import Transaction, within

if TYPE_CHECKING:
    from . import method_types as t
    from .agent import Agent

Right = Literal["read", "write", "carry", "ask", "own"]

# Keys in one answer, which then fits a frame.
_PAGE_KEYS = 8192


@dataclass(frozen=True)
class Change:
    """A change of an entry. After ``reset``, forget all below ``key``; the entries follow as ``set``."""

    kind: Literal["set", "delete", "add", "append", "reset"]
    key: str
    value: Any
    """None for ``delete`` and ``reset``."""
    by: str
    at: float
    """In seconds since 1970."""
    cursor: str = ""
    """Pass it to ``changes`` as ``after`` to go on behind this change."""
    amount: float | None = None
    """For a watched ``add``, what its writer has added so far."""
    is_unreadable: bool = False
    """A faulty member has stored what is no value."""


@dataclass(frozen=True)
class Conflict(Change):
    """A change that does not show, although no writer has replaced it knowingly."""

    reason: Literal["concurrent", "revoked"] = "concurrent"
    """``concurrent`` if the winner's writer had not seen it, ``revoked`` if its writer's right had ended."""


@dataclass(frozen=True)
class Offer:
    """A vault that its founder has shared with this agent."""

    name: str
    id: str
    founder: str


@dataclass(frozen=True)
class Rule:
    may: tuple[Right, ...]
    prefix: str | None
    excluded: tuple[str, ...]
    purpose: str | None
    until: float | None


@dataclass(frozen=True)
class Synced:
    """The ids of the other members of a vault, after a sync."""

    reached: tuple[str, ...]
    """They have all that this copy had at the call, and this copy has all that they had."""
    unreached: tuple[str, ...]


class Vault:
    """This agent's copy of a vault. A change returns when it is on the disk.

    Values are None, bool, int of up to 64 bits, float, str, bytes, and lists and dicts of them. What
    would not read back equal, such as a tuple, raises TypeError or ValueError.

    A change with a ``lock`` is stored only while that is held, and raises ``LockLost`` otherwise.
    """

    def __init__(self, agent: Agent, about: t.VaultInfo) -> None:
        self._agent = agent
        self._methods = Methods(lambda: agent.link)
        self.id: str = about["id"]
        self.name: str = about["name"]
        self.founder: str = about["founder"]

    def __repr__(self) -> str:
        return f"<Vault {self.name!r} {self.id}>"

    async def get(self, key: str, default: Any = None) -> Any:
        """The value, or ``default`` if there is none. A stored None is a value."""
        return (await self._methods.vault_get(**self._scope(), key=key)).get("value", default)

    async def contains(self, key: str) -> bool:
        return "value" in await self._methods.vault_get(**self._scope(), key=key)

    async def keys(
        self, prefix: str = "", *, after: str | None = None, limit: int | None = None
    ) -> list[str]:
        """The keys with a prefix, sorted, from behind the key ``after``."""
        keys: list[str] = []
        while True:
            count = _PAGE_KEYS if limit is None else min(_PAGE_KEYS, limit - len(keys))
            page = (await self._methods.vault_keys(vault=self.id, prefix=prefix, after=after, limit=count))[
                "keys"
            ]
            keys += page
            if len(page) < _PAGE_KEYS:
                return keys
            after = page[-1]

    async def set(self, key: str, value: Any, *, lock: Lock | None = None) -> None:
        naming_field(exact, value, "stored")
        with requiring(lock, self._agent.link) as held:
            await self._methods.vault_set(**self._scope(), **held, key=key, value=value)

    async def delete(self, key: str, *, lock: Lock | None = None) -> None:
        with requiring(lock, self._agent.link) as held:
            await self._methods.vault_delete(**self._scope(), **held, key=key)

    async def add(self, key: str, amount: float = 1, *, lock: Lock | None = None) -> None:
        """Adds to a counter. What several agents add at the same time is all counted."""
        with requiring(lock, self._agent.link) as held:
            await self._methods.vault_add(**self._scope(), **held, key=key, amount=amount)

    async def append(self, key: str, update: bytes, *, lock: Lock | None = None) -> None:
        """Adds an update of a document that a library such as Yjs merges."""
        with requiring(lock, self._agent.link) as held:
            await self._methods.vault_append(**self._scope(), **held, key=key, update=update)

    async def updates(self, key: str) -> list[bytes]:
        return (await self._methods.vault_updates(**self._scope(), key=key))["updates"]

    def transaction(self, *, lock: Lock | None = None) -> Transaction:
        """Changes that are stored together at the end of ``async with``, and not at all if it raises."""
        return Transaction(self._agent, self.id, lock)

    async def version(self) -> str:
        """Names all that this copy has. Another member can wait for it with ``sync``."""
        return (await self._methods.vault_version(vault=self.id))["version"]

    async def has(self, version: str) -> bool:
        """Whether this copy has all that a ``version`` names. For a key, see ``contains``."""
        return (await self._methods.vault_has(vault=self.id, version=version))["has"]

    async def sync(
        self,
        *,
        version: str | None = None,
        copies: int | Literal["all"] | None = None,
        timeout: float | None = None,
    ) -> Synced:
        """Calls the other members. Returns when this copy has what the reachable ones have, and they have
        what it had.

        :param version: waits on until this copy has that version of another one.
        :param copies: waits on until so many other members have the changes of this copy.
        :param timeout: how long to wait, after which ``BASE_DEADLINE`` is raised. There is no default.
        """
        goal: dict[str, Any] = {"is_for_all": True} if copies == "all" else {"copies": copies}
        result = await self._methods.vault_sync(
            vault=self.id, version=version, timeout_ms=milliseconds(timeout), **goal
        )
        return Synced(tuple(result["reached"]), tuple(result["unreached"]))

    async def changes(self, prefix: str = "", *, after: str | None = None) -> Flow[Change]:
        """Reads the changes of all agents with ``async for``: from now on, or behind the cursor ``after``.
        With ``after=""``, it begins with a reset and all entries."""
        return (await self._methods.vault_changes(vault=self.id, prefix=prefix, after=after))._mapped(_change)

    async def history(self, key: str) -> list[Change]:
        """The changes of an entry, the oldest first. That of an ``add`` has its writer's sum as its value."""
        async with await self._methods.vault_history(vault=self.id, key=key) as changes:
            return [_change(change) async for change in changes]

    async def conflicts(self, prefix: str = "") -> list[Conflict]:
        """The changes that have lost against a concurrent one, or were dropped; the oldest first."""
        async with await self._methods.vault_conflicts(vault=self.id, prefix=prefix) as conflicts:
            return [Conflict(**vars(_change(one)), reason=one["reason"]) async for one in conflicts]

    async def permit(
        self,
        agent: str,
        may: Sequence[Right] = ("read", "write"),
        *,
        prefix: str | None = None,
        excluded: Sequence[str] | None = None,
        purpose: str | None = None,
        duration: float | None = None,
    ) -> None:
        """Shares the vault, and replaces the rights that the agent had. Only an owner can do this.

        :param prefix: limits ``write`` and ``ask``, but never ``read``; so do the ``excluded`` prefixes.
        :param duration: how long the rights hold, in seconds.
        """
        await self._methods.vault_permit(
            vault=self.id,
            agent=agent,
            rights=may,
            purpose=purpose,
            prefix=prefix or None,
            except_=excluded,
            for_ms=milliseconds(duration),
        )

    async def revoke(self, agent: str) -> None:
        await self.permit(agent, ())

    async def recover(self, agent: str) -> int:
        """Lets the changes of an agent count that a change of rights has dropped, and returns their
        number. Only an owner can do this."""
        return (await self._methods.vault_recover(vault=self.id, agent=agent))["changes"]

    async def hand_over(self, agent: str) -> None:
        """Makes a reachable reader an owner in place of this agent, which can go on reading and writing."""
        await self._methods.vault_hand_over(vault=self.id, agent=agent)

    async def owners(self) -> list[str]:
        """The ids of the agents that can change the members."""
        return (await self._methods.vault_owners(vault=self.id))["owners"]

    async def members(self) -> dict[str, list[Rule]]:
        """What other agents may do, by their ids."""
        members = (await self._methods.vault_open(vault=self.id))["members"]
        return {member["agent"]: [_rule(rule) for rule in member["rules"]] for member in members}

    async def lack(self) -> Literal["content", "key", "values", "batches"] | None:
        """What this copy knows that it lacks. Reads that need it raise ``VAULT_UNKNOWN``."""
        return (await self._methods.vault_open(vault=self.id)).get("lack")

    async def prove(self, key: str) -> dict[str, Any]:
        """A proof of the entry. Written as JSON, anyone can check it with ``myelin vault verify``."""
        return await self._methods.vault_prove(vault=self.id, key=key)

    def _scope(self) -> dict[str, Any]:
        return within(self._agent.link, self.id)


class Vaults:
    """``agent.vault``. A vault is named by its name or its id."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._methods = Methods(lambda: agent.link)

    async def open(self, name: str) -> Vault:
        """Opens this agent's copy, or creates a vault. Use ``join`` for that of another agent."""
        return Vault(self._agent, await self._methods.vault_open(vault=name))

    async def create(self, name: str) -> Vault:
        """Fails if the name is taken."""
        return Vault(self._agent, await self._methods.vault_create(vault=name))

    async def join(self, name: str, *, founder: str | None = None, timeout: float | None = None) -> Vault:
        """Gets a copy of a vault that was shared with this agent. Waits for the offer, for 60 seconds
        unless you set ``timeout``. Any peer can offer any name, so say who the ``founder`` is."""
        return Vault(
            self._agent,
            await self._methods.vault_join(vault=name, from_=founder, timeout_ms=milliseconds(timeout)),
        )

    async def decline(self, name: str, *, founder: str | None = None) -> None:
        await self._methods.vault_decline(vault=name, from_=founder)

    async def forget(self, name: str) -> None:
        """Deletes this agent's copy. Only the program that has started the agent can do this."""
        await self._methods.vault_forget(vault=name)

    async def list(self) -> builtins.list[Vault]:
        return [Vault(self._agent, about) for about in (await self._methods.vault_list())["vaults"]]

    async def offers(self) -> builtins.list[Offer]:
        offers = (await self._methods.vault_list())["offers"]
        return [Offer(offer["name"], offer["id"], offer["from"]) for offer in offers]

    async def ask(self, agent: str, vault: str, key: str, *, purpose: str | None = None) -> Change | None:
        """Gets one proved entry from an agent that has the vault. None if there is no such entry, or this
        agent may not know it."""
        entry = await self._methods.vault_ask(agent=agent, vault=vault, key=key, purpose=purpose)
        return _change(entry) if entry else None


def _change(told: t.VaultChange | t.VaultAskResult | t.VaultConflict) -> Change:
    return Change(
        kind=told["kind"],
        key=told["key"],
        value=told.get("value"),
        by=told["by"],
        at=told["atMs"] / 1000,
        cursor=told.get("cursor", ""),
        amount=told.get("amount"),
        is_unreadable="isUnreadable" in told,
    )


def _rule(told: t.VaultRule) -> Rule:
    until = told["untilMs"] / 1000 if "untilMs" in told else None
    excluded = tuple(told.get("except", ()))
    return Rule(tuple(told["may"]), told.get("prefix"), excluded, told.get("purpose"), until)
