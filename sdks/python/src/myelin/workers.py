"""Workers: they take the jobs of a queue from the agent, and run a handler for each."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
import sys
import time
from collections.abc import AsyncGenerator, Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ._attempt import Attempt, JobHandler, Spawn, WorkerFacts, current
from ._calls import Flow, call, follow
from ._job_values import span
from ._life import Life
from ._link import Link
from ._step_rules import StepRules
from ._threads import THREADS_MAX, Threads
from .errors import AgentGone, MyelinError

log = logging.getLogger("myelin")

DRAIN_SECONDS = 10.0
GRACE_SECONDS = 5.0
LEASE_SECONDS = 30.0
_BEATS_PER_LEASE = 4
# The turns of the event loop in which the answer to a beat arrives and the next beat leaves.
_BEAT_TURNS = 8
# How often a worker that drains or pauses looks at its handlers.
_LOOK_SECONDS = 0.1
# Before a drain is cut short, the agent has this time to sign the last results.
_LAST_RESULTS_SECONDS = 0.25
# Well below THREADS_MAX, so that dropping them all does not pause the worker.
_SLEEPING_THREADS_MAX = 64
# A pause aborts no job that runs.
_PAUSE_DRAIN_SECONDS = 365 * 86_400


@dataclass(frozen=True)
class Terms:
    handler: JobHandler
    params: Mapping[str, Any]
    """Those of ``job-work``."""
    spawn: Spawn
    rules: StepRules = field(default_factory=StepRules)


class WorkerSession:
    """The time of a worker on one connection with the agent.

    A thread cannot be ended from outside, so handlers that ignore their abort add up. When there are too
    many, the worker pauses: it drains its channel, and opens another one when a thread has returned.
    """

    def __init__(self, terms: Terms, offers: Flow[Any], number: int) -> None:
        self.offers = offers
        self.failure: MyelinError | None = None
        """Why the agent has ended the worker, unless one of them has closed."""
        self.is_complete = False
        """Whether the agent has ended the channel in good order."""
        self._terms = terms
        self._queue: str = terms.params["queue"]
        self._number = number
        # The agent and the pause limit the threads, so a job that was given never waits for one here.
        self._threads = Threads(sys.maxsize, self._lacks_thread)
        self._pausing: asyncio.Future[None] | None = None
        self._is_closing = False
        self._running: dict[int, tuple[Attempt, asyncio.Task[None]]] = {}
        self._is_abandoned = False
        self._blocking_steps = 0
        self._beating = asyncio.ensure_future(self._beat())
        self.reading = asyncio.ensure_future(self._read())

    @classmethod
    async def open(cls, terms: Terms, link: Link) -> WorkerSession:
        return cls(terms, *await _open_channel(terms, link))

    @property
    def is_calling(self) -> bool:
        """Whether the caller is one of its handlers, which must not wait for its own end."""
        return any(attempt is current.get() for attempt, _ in self._running.values())

    @property
    def running(self) -> int:
        return sum(not attempt.is_asleep for attempt, _ in self._running.values())

    @property
    def is_over(self) -> bool:
        return self.reading.done() and not self._running

    async def _beat(self) -> None:
        """The agent outlives a program that is frozen, and would hold its jobs for ever."""
        lease_ms = self._terms.params.get("leaseMs")
        sent = time.monotonic()
        with contextlib.suppress(MyelinError):
            while lease_ms is not None:
                await asyncio.sleep(sent + lease_ms / 1000 / _BEATS_PER_LEASE - time.monotonic())
                sent = time.monotonic()
                await self._send_beat()

    async def _send_beat(self) -> None:
        blocking = {"mayBlock": True} if self._blocking_steps else {}
        await call(self.offers.link, "job-beat", {"worker": self._number, **blocking})

    @contextlib.asynccontextmanager
    async def _blocking(self) -> AsyncGenerator[None, None]:
        """Surrounds a function during which no beat can leave. The agent keeps the leases meanwhile."""
        self._blocking_steps += 1
        try:
            with contextlib.suppress(MyelinError):
                await self._send_beat()
            yield
        finally:
            self._blocking_steps -= 1
            if not self._blocking_steps:
                self._last_beat = asyncio.ensure_future(self._send_beat())
                self._last_beat.add_done_callback(lambda beat: beat.cancelled() or beat.exception())

    async def _read(self) -> None:
        try:
            await self._take_offers()
            self.is_complete = self.offers.link.is_open
            while self._pausing is not None and await self._resume():
                await self._take_offers()
        except MyelinError as error:
            if self.offers.link.is_open and not error.code.endswith("_CLOSED"):
                self.failure = error
                if "replayOf" not in self._terms.params:
                    log.error("the worker of %r has ended: %s", self._queue, error)
        finally:
            self.stop()

    async def _take_offers(self) -> None:
        async for told in self.offers:
            if told["kind"] == "job" and not self.offers.is_ended:
                self._begin(told)
                if self._is_crowded(self._terms.params["concurrency"]):
                    self._pause("too many threads are held by handlers that ignore their signal")
                await self._let_beat_leave()
            elif told["kind"] == "abort" and told["run"] in self._running:
                attempt, _ = self._running[told["run"]]
                attempt.abort(MyelinError(told["code"], told["message"], "usage"))
                # Its slot may get the next job while it keeps its thread.
                if attempt.has_thread and not self._threads.reserve():
                    self._lacks_thread()
            elif told.get("run") in self._running:
                self._running[told["run"]][0].hear(told)

    async def _let_beat_leave(self) -> None:
        """Handlers that begin in one turn of the loop would add up the times for which they block it."""
        handler = self._terms.handler
        if inspect.iscoroutinefunction(handler) or inspect.isasyncgenfunction(handler):
            for _ in range(_BEAT_TURNS):
                await asyncio.sleep(0)

    def _is_crowded(self, slots: int) -> bool:
        """Whether too many aborted handlers hold threads, beyond the attempts that may have a slot."""
        if len(self._running) - slots < THREADS_MAX:
            return False
        return sum(one.has_thread and one.is_aborted for one, _ in self._running.values()) >= THREADS_MAX

    def _can_spare_thread(self) -> bool:
        """A plain handler that stays in memory keeps its thread. Any thread may ask."""
        attempts = [attempt for attempt, _ in self._running.copy().values()]
        return sum(one.has_thread and one.is_asleep for one in attempts) < _SLEEPING_THREADS_MAX

    def _lacks_thread(self) -> None:
        # A thread may outlive the loop.
        with contextlib.suppress(RuntimeError):
            self.offers.link.loop.call_soon_threadsafe(self._pause, "the system has no further thread for it")

    def _pause(self, reason: str) -> None:
        if self._pausing is None and not self._is_closing:
            mend = "give the calls of the handler a timeout, or restart the program"
            log.error("the worker of %r takes no more jobs: %s; %s", self._queue, reason, mend)
            self._pausing = asyncio.ensure_future(self._drain_channel(_PAUSE_DRAIN_SECONDS))

    async def _resume(self) -> bool:
        """Waits for a thread, and opens the next channel. False if the worker has closed instead."""
        link = self.offers.link
        self._beating.cancel()
        while link.is_open and not self._is_closing:
            if not self._is_crowded(0) and self._threads.reserve():
                self.offers, self._number = await _open_channel(self._terms, link)
                self._beating, self._pausing = asyncio.ensure_future(self._beat()), None
                log.warning("the worker of %r has threads again", self._queue)
                return not self._is_closing
            await asyncio.sleep(_LOOK_SECONDS)
        return False

    def _begin(self, offer: dict[str, Any]) -> None:
        has_beats = "leaseMs" in self._terms.params
        blocking = self._blocking if has_beats else contextlib.nullcontext
        facts = WorkerFacts(self._terms.rules, lambda: self._is_closing, self._can_spare_thread, blocking)
        attempt, run = Attempt(self.offers.link, offer, facts), offer["run"]
        task = asyncio.ensure_future(attempt.run(self._terms.handler, self._threads, self._terms.spawn))
        self._running[run] = attempt, task
        task.add_done_callback(lambda _: self._running.pop(run))

    def stop(self) -> None:
        """Gives all jobs back at once, and aborts their handlers."""
        self._is_closing = True
        self.offers.close()
        self._beating.cancel()
        for attempt, _ in self._running.values():
            attempt.is_dropped = True
            attempt.abort(MyelinError("JOB_CLOSED", "its worker has stopped", "usage"))
        self._threads.close()

    async def settle(self) -> None:
        """Waits for the handlers that ``stop`` has aborted, within their grace."""
        tasks = {task for attempt, task in self._running.values() if attempt is not current.get()}
        if tasks and not self._is_abandoned:
            _, left = await asyncio.wait(tasks, timeout=self._terms.params["graceMs"] / 1000)
            if left and not self._is_abandoned:
                self._is_abandoned = True
                log.warning("%d handlers of %r ignore their signal", len(left), self._queue)

    async def drain(self, seconds: float) -> None:
        self._is_closing = True
        try:
            if not self.offers.is_ended:
                await self._drain_channel(seconds)
        finally:
            self.stop()
        await self.settle()

    async def _drain_channel(self, seconds: float) -> None:
        """Ends early if only stalled attempts are left. Their jobs then go to other workers."""
        link, number = self.offers.link, self._number

        async def ask(limit: float) -> None:
            # It fails if the worker or the agent has closed meanwhile.
            with contextlib.suppress(MyelinError):
                await call(link, "job-drain", {"worker": number, "drainMs": span(limit)})

        async def shorten() -> None:
            while True:
                await asyncio.sleep(_LOOK_SECONDS)
                left = [one for one, _ in self._running.values() if not (one.is_aborted or one.is_asleep)]
                if left and all(one.is_stalled for one in left):
                    return await ask(_LAST_RESULTS_SECONDS)

        shortening = asyncio.ensure_future(shorten())
        try:
            await ask(seconds)
        finally:
            shortening.cancel()


async def _open_channel(terms: Terms, link: Link) -> tuple[Flow[Any], int]:
    """Starts a worker in the agent, and returns its offers and its number."""
    offers: Flow[Any] = await follow(link, "job-work", terms.params, dict)
    try:
        ready = await anext(offers, None)
        if ready is None:
            raise AgentGone("the agent is stopping; start() connects again")
    except BaseException:
        offers.close()
        raise
    return offers, ready["worker"]


class Worker:
    """Works on a queue until you close it or the agent, also after ``start`` has followed a loss."""

    def __init__(self, life: Life, terms: Terms, opened: Callable[[WorkerSession, Worker], None]) -> None:
        self.queue: str = terms.params["queue"]
        self._life = life
        self._terms = terms
        self._opened = opened
        self._session: WorkerSession | None = None
        self._first: Flow[Any] | None = None
        self._closing: set[asyncio.Future[None]] = set()

    def __repr__(self) -> str:
        return f"<Worker of {self.queue!r}>"

    async def _open(self, link: Link) -> Flow[Any]:
        self._session = await WorkerSession.open(self._terms, link)
        self._opened(self._session, self)
        return self._session.offers

    async def _start(self) -> Worker:
        self._first = await self._life.lasting(self._open)
        return self

    async def aclose(self, drain: float = DRAIN_SECONDS) -> None:
        """Takes no more jobs. Those that still run after ``drain`` seconds are aborted, and go to other
        workers. Called by one of its own handlers, it returns at once."""
        span(drain)
        closing = asyncio.ensure_future(self._close(drain))
        self._closing.add(closing)
        closing.add_done_callback(self._closing.discard)
        if self._session is None or not self._session.is_calling:
            await closing

    async def _close(self, drain: float) -> None:
        if self._first is not None:
            self._life.forget(self._first)
        else:
            self._life.closed_declared.add(self._open)
        if self._session is not None:
            await self._session.drain(drain)

    async def __aenter__(self) -> Worker:
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        is_interrupted = kind is not None and not issubclass(kind, Exception)
        await self.aclose(0 if is_interrupted else DRAIN_SECONDS)
