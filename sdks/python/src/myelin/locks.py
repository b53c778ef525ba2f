"""The locks of a cluster."""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING, Any

from ._calls import Flow, call, follow
from .errors import AgentGone, MyelinError

if TYPE_CHECKING:
    from .agent import Agent


class LockLost(MyelinError):
    """The lock was lost before its block ended, so another agent may have had it meanwhile."""

    def __init__(self, key: str) -> None:
        super().__init__("NODE_CLUSTER", f'the lock "{key}" was lost before it was released', "recoverable")


class Lock:
    """A lock that one program in the cluster holds at a time. ``async with`` waits for it.

    It is released at the end of the block, and when the program dies. It is lost if the agent ends, or
    is cut off for its ``ttl``. The block goes on then, so watch ``is_lost`` or ``wait_lost``; its end
    raises ``LockLost``.
    """

    def __init__(self, agent: Agent, params: dict[str, Any]) -> None:
        self._agent = agent
        self._params = params
        self._held: Flow[dict[str, int]] | None = None
        self._number = 0
        self._is_entered = self._is_releasing = self._was_lost = False
        self.key: str = params["key"]
        self.fence = 0
        """Rises each time that the lock changes hands. Let what it protects refuse lower numbers."""

    @property
    def is_lost(self) -> bool:
        return self._was_lost or (self._held is not None and self._held.is_ended and not self._is_releasing)

    async def wait_lost(self, timeout: float | None = None) -> bool:
        """Returns True when the lock is lost, and False after ``timeout`` seconds or its release."""
        if self._held is not None:
            with contextlib.suppress(MyelinError):
                await self._held.next(timeout)
        return self.is_lost

    async def __aenter__(self) -> Lock:
        if self._is_entered:
            raise RuntimeError("a lock is taken once; call lock() again")
        self._is_entered = True
        held: Flow[dict[str, int]] = await follow(self._agent.link, "cluster-lock", self._params, dict)
        try:
            told = await anext(held)
        except BaseException:
            held.close()
            raise
        self._held, self._number, self.fence = held, told["lock"], told["fence"]
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        held = self._held
        assert held is not None
        self._was_lost, self._is_releasing = self.is_lost, True
        try:
            if not self._was_lost:
                self._was_lost = not (await call(held.link, "cluster-unlock", {"lock": self._number}))[
                    "wasHeld"
                ]
        except AgentGone:
            self._was_lost = True
        finally:
            held.close()
        if self._was_lost and kind is None:
            raise LockLost(self.key)
