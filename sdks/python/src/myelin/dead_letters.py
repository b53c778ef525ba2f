"""``agent.dead_letters``: mail that has ended without being handled (docs/guides/messages/mail.md)."""

from __future__ import annotations

import builtins
from typing import TYPE_CHECKING, Any

from .records import DeadLetter

if TYPE_CHECKING:
    from .agent import Agent


class DeadLetters:
    """A program with limits gets ``NODE_DOOR_FORBIDDEN``."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent

    async def list(self) -> builtins.list[DeadLetter]:
        """Returns all dead letters, the oldest first."""
        letters: builtins.list[DeadLetter] = []
        after = 0
        while page := (await self._call("dead-letters", after=after))["letters"]:
            letters += page
            after = page[-1]["number"]
        return letters

    async def retry(self, number: int) -> bool:
        """Sends or delivers the mail again. False if there is no dead letter with this number."""
        return bool((await self._call("dead-letter-end", number=number, isRevived=True))["isFound"])

    async def remove(self, number: int) -> bool:
        """Deletes the mail for good. False if there is no dead letter with this number."""
        return bool((await self._call("dead-letter-end", number=number, isRevived=False))["isFound"])

    async def _call(self, method: str, **params: Any) -> Any:
        return await self._agent.call(method, **params)
