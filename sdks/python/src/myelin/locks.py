"""The locks of a cluster."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Generator
from typing import TYPE_CHECKING, Any

from ._calls import Flow, call, follow
from ._lease import Lease
from ._link import Link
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
    is cut off for its ``ttl``. The block goes on then, so pass it to writes as ``lock``, or watch ``is_lost``
    or ``wait_lost``; its end raises ``LockLost``. A suspend is noticed within a second of waking.
    """

    def __init__(self, agent: Agent, params: dict[str, Any]) -> None:
        self._agent = agent
        self._params = params
        self._held: Flow[dict[str, int]] | None = None
        self._number = 0
        self._lease = Lease()
        self._keeping: asyncio.Task[None] | None = None
        self._is_entered = self._is_releasing = self._was_lost = False
        self.key: str = params["key"]
        self.fence = 0
        """Rises each time that the lock changes hands. Let what it protects refuse lower numbers."""

    @property
    def is_lost(self) -> bool:
        return self._was_lost or (self._held is not None and self._held.is_ended and not self._is_releasing)

    def assert_held(self) -> None:
        """Checks the clocks at this moment. Raises ``LockLost`` if the lock may be lost, and
        ``NODE_CLUSTER`` outside its block."""
        is_inside = self._held is not None and not self._is_releasing
        if is_inside and self._lease.is_in_doubt:
            self._lose()
        if self.is_lost:
            raise LockLost(self.key)
        if not is_inside:
            raise MyelinError("NODE_CLUSTER", f'the lock "{self.key}" is not held outside its block', "usage")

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
        self._lease = Lease()
        self._keeping = asyncio.create_task(self._keep(held))
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        held = self._held
        assert held is not None and self._keeping is not None
        self._keeping.cancel()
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

    async def _keep(self, held: Flow[dict[str, int]]) -> None:
        async def ask() -> float:
            if held.is_ended:
                return 0
            return (
                float((await call(held.link, "cluster-lease", {"lock": self._number}))["remainingMs"]) / 1000
            )

        await self._lease.keep(ask)
        self._lose()

    def _lose(self) -> None:
        self._was_lost = True
        if self._held is not None:
            self._held.close()


@contextlib.contextmanager
def requiring(lock: Lock | None, link: Link) -> Generator[dict[str, Any], None, None]:
    """Surrounds a write. It checks the lock, and gives the parameter with which the agent checks it too."""
    if lock is None:
        yield {}
        return
    if not isinstance(lock, Lock):
        raise TypeError(f"lock must come from cluster.lock, and is {type(lock).__name__}")
    lock.assert_held()
    if lock._held is None or lock._held.link is not link:
        raise ValueError("the lock belongs to another agent; pass one from cluster.lock of this agent")
    try:
        yield {"lock": lock._number}
    except MyelinError as error:
        if error.code != "NODE_CLUSTER" or error.reason != "lock_lost":
            raise
        lock._lose()
        raise LockLost(lock.key) from None
