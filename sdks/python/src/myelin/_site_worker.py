"""The worker of a simulated site. It differs from that of a real one only in when it computes and sends, and
in what it shares with the other sites."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from ._frames import Buffer
from ._guard import Guard
from ._memory import Memory
from ._swarm_contact import is_passing
from ._swarm_tasks import Evaluate, Train
from ._swarm_worker import Worker, _Send
from ._weight_streams import Outgoing, WeightStreams, _Arriving

if TYPE_CHECKING:
    from .agent import Agent

# Each upload in progress takes buffers in three processes.
_UPLOADS_MAX = 4
# How long results wait for sites that have no task, and may be about to get one.
_ARRIVAL_SECONDS = 0.5


class Barrier:
    """Holds back results until no site has anything left to compute.

    A coordinator calls a worker late only when others have answered. So no site is late for the time that it
    has waited for its turn."""

    def __init__(self, sites: int) -> None:
        self._sites = sites
        self._computing: set[object] = set()
        self._waiting: set[object] = set()
        self._opened = asyncio.Event()
        self._timer: asyncio.TimerHandle | None = None

    @contextlib.contextmanager
    def task_of(self, site: object) -> Iterator[None]:
        self._computing.add(site)
        self._review()
        try:
            yield
        finally:
            self._computing.discard(site)
            self._waiting.discard(site)
            self._review()

    async def wait(self, site: object) -> None:
        opened = self._opened
        self._computing.discard(site)
        self._waiting.add(site)
        self._review()
        await opened.wait()

    def _review(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if len(self._waiting) == self._sites:
            self._open()
        elif self._waiting and not self._computing:
            self._timer = asyncio.get_running_loop().call_later(_ARRIVAL_SECONDS, self._open)

    def _open(self) -> None:
        self._opened.set()
        self._opened = asyncio.Event()
        self._waiting.clear()


class _SharedMemory(Memory):
    def __init__(self) -> None:
        super().__init__()
        self._taking = threading.Lock()

    def take(self, size: int) -> memoryview:
        with self._taking:
            return super().take(size)


class Shared:
    """What the sites of one training have in common."""

    def __init__(self, sites: int, parallel: int) -> None:
        self.barrier = Barrier(sites)
        self.takes_turns = parallel < sites
        self.turns = asyncio.Semaphore(parallel)
        self.uploads = asyncio.Semaphore(_UPLOADS_MAX)
        self.download = asyncio.Lock()
        self.weights: _Arriving | None = None
        self.memory = _SharedMemory()


class _SiteStreams(WeightStreams):
    """Weights that one site has downloaded serve all."""

    def __init__(self, agent: Agent, coordinator: str, shared: Shared) -> None:
        super().__init__(agent, coordinator)
        self._shared, self.memory = shared, shared.memory

    async def fetch(self, assignment: dict[str, Any]) -> Buffer | None:
        async with self._shared.download:
            self._weights = self._shared.weights
            body = await super().fetch(assignment)
            self._shared.weights = self._weights
            return body

    async def send_ahead(self, task_id: str, outgoing: Outgoing) -> bytes | None:
        async with self._shared.uploads:
            return await super().send_ahead(task_id, outgoing)


class SiteWorker(Worker):
    def __init__(
        self,
        agent: Agent,
        coordinator: str,
        train: Train,
        evaluate: Evaluate | None,
        hides_examples: bool,
        guard: Guard,
        shared: Shared,
    ) -> None:
        super().__init__(agent, coordinator, train, evaluate, hides_examples, guard)
        self._shared = shared
        self._streams = _SiteStreams(agent, coordinator, shared)

    async def _do(self, assignment: dict[str, Any]) -> str:
        with self._shared.barrier.task_of(self):
            return await super()._do(assignment)

    async def _compute(self, assignment: dict[str, Any], body: Buffer) -> _Send:
        """The turn lasts until the update is copied, since its tensors may be those of a shared model."""
        turns = self._shared.turns
        await turns.acquire()
        try:
            send = await super()._compute(assignment, body)
        except Exception as error:
            # Any other error ends the simulation, and no further function may start.
            if is_passing(error):
                turns.release()
            raise
        turns.release()
        if self._shared.takes_turns:
            await self._shared.barrier.wait(self)
        return send
