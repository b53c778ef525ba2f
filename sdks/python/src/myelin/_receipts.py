"""Remembers the updates that a worker has sent, and has its guard check the receipts for them."""

from __future__ import annotations

import hashlib
import logging
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass

from ._frames import Buffer
from ._guard import Guard
from ._weight_streams import Outgoing, off_loop

log = logging.getLogger("myelin")

# The updates that may still be confirmed.
_REMEMBERED_MAX = 16


@dataclass(frozen=True)
class Receipt:
    """The coordinator has proved that an update of this worker went into a round."""

    round: int
    updates: int
    """How many updates the round has."""


class Receipts:
    def __init__(self, agent_id: str, guard: Guard, on_receipt: Callable[[Receipt], object]) -> None:
        self._agent_id, self._guard, self._on_receipt = agent_id, guard, on_receipt
        self._sent: deque[dict[str, str]] = deque(maxlen=_REMEMBERED_MAX)
        self._before = ""

    async def begin(self, weights: Buffer) -> None:
        """The next updates belong to these weights."""
        self._before = await _hash_of(weights)

    async def remember(self, update: Outgoing, coordinator: str) -> None:
        commitment = update.hash or await _hash_of(update.file)
        self._sent.append({"commitment": commitment, "before": self._before, "coordinator": coordinator})

    async def check(self, receipt: bytes) -> None:
        found, _ = await self._guard.ask("receipt", receipt, agent=self._agent_id, sent=list(self._sent))
        if found.get("kind") == "update-confirmed":
            self._on_receipt(Receipt(found["round"], found["participants"]))
        elif "reason" in found:
            log.warning("a receipt of the coordinator is wrong: %s", found["reason"])


async def _hash_of(data: Buffer) -> str:
    return str(await off_loop(len(data), lambda: hashlib.sha256(data).hexdigest()))
