"""Claims: names that one agent has at a time, and budgets that are spent once
(docs/guides/state/claims.md)."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from ._calls import milliseconds
from .methods import Methods

if TYPE_CHECKING:
    from . import method_types as t
    from .agent import Agent


@dataclass(frozen=True)
class Claim:
    """Who has a name. It is true if this agent does."""

    name: str
    owner: str
    is_own: bool

    def __bool__(self) -> bool:
        return self.is_own


@dataclass(frozen=True)
class Budget:
    name: str
    owner: str
    total: int
    spent: int

    @property
    def left(self) -> int:
        return max(0, self.total - self.spent)


@dataclass(frozen=True)
class Spending:
    """It is false if too little was left."""

    is_spent: bool
    budget: Budget

    def __bool__(self) -> bool:
        return self.is_spent


class Claims:
    """``agent.claims``. A name belongs to the agent, so all of its programs have it.

    A call that finds no quorum within ``timeout``, 10 seconds unless you set it, raises
    ``CONSENSUS_NO_QUORUM``. It may still succeed later, and so may one that you cancel.
    """

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._methods = Methods(lambda: agent.link)

    async def start(
        self,
        members: Sequence[str],
        *,
        name: str | None = None,
        post_quantum: bool | None = None,
        after: Sequence[str | os.PathLike[str]] | None = None,
    ) -> None:
        """Starts a register with other agents, each of which does the same. Only the program that has
        started the agent can do this. An agent with a home stays a member when it restarts.

        :param after: for a successor, the files that ``hand_over`` has written at a quorum.
        """
        files = None if after is None else [str(Path(file).absolute()) for file in after]
        await self._methods.claim_start(members=members, name=name, is_post_quantum=post_quantum, after=files)

    async def hand_over(self, successors: Sequence[str]) -> Path:
        """Ends the register at this member for good, and returns the file for its successor."""
        return Path((await self._methods.claim_end(successors=successors))["file"])

    async def is_member(self) -> bool:
        return (await self._methods.claim_member())["isMember"]

    async def members(self) -> list[str]:
        return [member["agent"] for member in (await self._methods.claim_list())["members"]]

    async def take(self, name: str, *, timeout: float | None = None) -> Claim:
        """Claims a name. The owner is this agent, or the one that was faster."""
        told = await self._methods.claim_take(name=name, for_ms=milliseconds(timeout))
        return Claim(name, told["owner"], told["isOwn"])

    async def release(self, name: str, *, timeout: float | None = None) -> None:
        await self._methods.claim_release(name=name, for_ms=milliseconds(timeout))

    async def fund(self, budget: str, total: int, *, timeout: float | None = None) -> Budget:
        """Opens a budget for all members, or changes the total of one that this agent has opened."""
        return _budget(
            await self._methods.claim_budget(name=budget, total=total, for_ms=milliseconds(timeout))
        )

    async def spend(
        self, budget: str, amount: int, *, note: str = "", timeout: float | None = None
    ) -> Spending:
        told = await self._methods.claim_spend(
            name=budget, amount=amount, note=note or None, for_ms=milliseconds(timeout)
        )
        return Spending(told["isSpent"], _budget(told))

    async def names(self) -> dict[str, Claim]:
        """The names that are taken, as far as this agent has heard."""
        taken = [one for one in await self._holdings("name") if "owner" in one]
        return {
            one["name"]: Claim(one["name"], one["owner"], one["owner"] == self._agent.id) for one in taken
        }

    async def budgets(self) -> dict[str, Budget]:
        return {one["name"]: _budget(one) for one in await self._holdings("budget")}

    async def prove(self, kind: Literal["name", "budget"], name: str) -> dict[str, Any]:
        """A proof. Written as JSON, anyone can check it with ``myelin claim verify``."""
        return await self._methods.claim_prove(kind=kind, name=name)

    async def _holdings(self, kind: str) -> list[t.ClaimHolding]:
        return [one for one in (await self._methods.claim_list())["holdings"] if one["kind"] == kind]


def _budget(told: t.ClaimBudget | t.ClaimHolding) -> Budget:
    return Budget(told["name"], told["owner"], told["total"], told["spent"])
