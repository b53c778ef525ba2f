"""Keeps a worker registered with its coordinator. While it is busy, it holds a request open there, so its
session is in use, and a lost connection or a restarted coordinator shows at once."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import secrets
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

from .errors import MyelinError

if TYPE_CHECKING:
    from ._receipts import Receipts
    from .agent import Agent

log = logging.getLogger("myelin")

# Tells the coordinator that this worker knows streams, masks and noise, and stops when it is refused.
_VERSION = 4
_START_BYTES = 16
# It answers to a plan, and knows frozen tensors and noise for each example.
_REVISION = 1
# A task that is shorter costs no request.
_PAUSE_SECONDS = 1
_RETRY_SECONDS_MAX = 2.0
_PATH_FAULTS = (
    "TRANSPORT_",
    "SESSION_HANDSHAKE",
    "SESSION_PROTOCOL",
    "SESSION_RECORD_OPEN",
    "SESSION_TIMESTAMP",
)


def is_passing(error: Exception) -> bool:
    """What happens on the path, as at a captive portal, must not cost a result."""
    return isinstance(error, MyelinError) and (
        error.kind == "recoverable" or error.code.startswith(_PATH_FAULTS)
    )


def retry_seconds(failures: int) -> float:
    return float(min(0.1 * 2 ** min(failures, 10), _RETRY_SECONDS_MAX))


class Contact:
    def __init__(self, agent: Agent, coordinators: Sequence[str]) -> None:
        """Of several coordinators, one leads and the others stand by. Their list may grow."""
        self._agent, self._coordinators = agent, coordinators
        self.coordinator = coordinators[0]
        # The coordinator learns from the random bytes whether this worker still has its results.
        self._registration = bytes([_VERSION]) + secrets.token_bytes(_START_BYTES) + bytes([_REVISION])
        self.dismissal: dict[str, Any] | None = None
        """The last task of a training that has ended while this worker was busy."""

    async def register(self) -> None:
        """Asks one coordinator after the other, beginning with the last one that has led."""
        first = self._coordinators.index(self.coordinator)
        *others, last = *self._coordinators[first:], *self._coordinators[:first]
        for coordinator in others:
            try:
                return await self._register_at(coordinator)
            except MyelinError as error:
                if not is_passing(error):
                    raise
        await self._register_at(last)

    async def _register_at(self, coordinator: str) -> None:
        self.coordinator = coordinator
        try:
            await self._ask("register", self._registration)
        except MyelinError as error:
            is_for_now = error.reason in ("coordinator_full", "standing_by")
            if error.code != "FABRIC_HANDLER_REFUSED" or is_for_now:
                raise
            raise MyelinError(error.code, error.message, "usage") from error

    async def next_task(self, receipts: Receipts | None) -> dict[str, Any] | None:
        """None if there was none for a while, or a receipt came first."""
        answer = await self._ask("request-task")
        self.dismissal = None
        if answer.type == "task-assignment":
            return dict(answer.value)
        if receipts is not None and answer.value["action"] == "round-receipt":
            await receipts.check(answer.value["body"])
        return None

    @contextlib.contextmanager
    def while_busy(self) -> Iterator[None]:
        staying = asyncio.create_task(self._stay_in_touch())
        try:
            yield
        finally:
            staying.cancel()

    async def _stay_in_touch(self) -> None:
        failures, is_registered = 0, True
        await asyncio.sleep(_PAUSE_SECONDS)
        while True:
            seconds: float = _PAUSE_SECONDS
            try:
                if not is_registered:
                    await self.register()
                answer = await self._ask("still-working")
                if answer.type == "task-assignment":
                    self.dismissal = answer.value
                    return
                failures, is_registered = 0, answer.value["action"] != "not-registered"
            except MyelinError as error:
                failures, is_registered = failures + 1, False
                seconds = retry_seconds(failures)
                if failures == 1:
                    log.info("the coordinator is away, and the task goes on: %s", error)
            await asyncio.sleep(seconds)

    async def _ask(self, action: str, body: bytes = b"") -> Any:
        """Without a timeout, a request waits as long as its answer advances."""
        return await self._agent.request(self.coordinator, "coordination", {"action": action, "body": body})
