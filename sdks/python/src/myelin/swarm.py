"""Takes part in a training (``myelin learn`` or ``myelin swarm``) with a model and data of your own.

::

    async with myelin.Agent(home="worker-home") as agent:
        await myelin.swarm.work(agent, token, train)

``train`` gets a :class:`Task` with the weights of the round, and returns an :class:`Update`."""

from __future__ import annotations

import asyncio
import logging
import os
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from ._guard import Guard
from ._swarm_contact import Contact, is_passing, retry_seconds
from ._swarm_tasks import Evaluate, Measurement, Task, Train, Update
from ._swarm_worker import Worker
from .digits import read_idx
from .errors import AgentGone, MyelinError

if TYPE_CHECKING:
    from .agent import Agent

__all__ = ["Measurement", "Task", "Update", "read_idx", "work"]

log = logging.getLogger("myelin")

_WARNING_SECONDS = 30


async def work(
    agent: Agent,
    token: str,
    train: Train,
    *,
    evaluate: Evaluate | None = None,
    hides_examples: bool = False,
    on_verdict: Callable[[str], None] = log.info,
    patience: float = 3600,
    private: bool = False,
    epsilon: float | None = None,
    fellows: Sequence[str] = (),
    account: str | os.PathLike[str] | None = None,
) -> None:
    """Joins the coordinator that has issued the token, and works until the training ends or this is
    cancelled. ``train`` and ``evaluate`` run in a thread unless they are coroutine functions.

    Raises :class:`MyelinError` with the reason if an update is refused, if the training fails, or if the
    coordinator is away for ``patience`` seconds while the worker waits for it. A task goes on meanwhile,
    and its result is kept.

    With ``hides_examples``, you say that ``train`` does what ``Task.privacy`` asks for. Without it, a
    training of ``myelin swarm`` with a privacy budget is refused.

    The updates of a model of your own are masked and noised as the training asks. To rely less on the
    coordinator, demand secure aggregation with ``private``, a budget for all data of this worker with
    ``epsilon``, and sums among workers that you trust with ``fellows``. The folder ``account`` keeps what
    was spent, and the id by which others name this worker as their fellow, which is logged."""
    guard = Guard(private, epsilon, fellows, account)
    try:
        await guard.prepare()
        coordinator = await _join(agent, token, patience)
        await _serve(Worker(agent, coordinator, train, evaluate, hides_examples, guard), on_verdict, patience)
    finally:
        await guard.close()


async def _join(agent: Agent, token: str, patience: float) -> str:
    """A worker that has joined before may be back first, as after a power cut. A new one fails at once."""
    started, failures = time.monotonic(), 0
    while True:
        failures += 1
        try:
            return await _join_once(agent, token)
        except MyelinError as error:
            is_away = is_passing(error) and not isinstance(error, AgentGone)
            if not is_away or time.monotonic() - started >= patience or not await _has_joined(agent):
                raise
            log.log(
                logging.WARNING if failures == 1 else logging.INFO,
                "waiting for the coordinator: %s",
                error.code,
            )
        await asyncio.sleep(retry_seconds(failures))


async def _has_joined(agent: Agent) -> bool:
    try:
        return any("coordinator" in peer["roles"] for peer in (await agent.call("trust-list"))["entries"])
    except MyelinError:
        return False


async def _join_once(agent: Agent, token: str) -> str:
    try:
        return str((await agent.join(token, roles=["coordinator"]))["agent"])
    except MyelinError as error:
        if "SESSION_TOKEN_UNKNOWN" not in str(error):
            raise
        mend = (
            "a token belongs to the first agent that uses it, so a worker that may start again needs "
            "Agent(home=FOLDER), or --home for Flower; for a new token, start the training again"
        )
        raise MyelinError(error.code, f"{error.message}; {mend}", error.kind) from error


async def _serve(worker: Worker, on_verdict: Callable[[str], None], patience: float) -> None:
    contact = Contact(worker.agent, worker.coordinator)
    failures, away_since, is_warned = 0, 0.0, False
    while True:
        try:
            await contact.register()
            while True:
                assignment, verdict = await contact.next_task(), None
                if assignment is not None:
                    with contact.while_busy():
                        if (verdict := await worker.work_on(assignment)) is None:
                            return
                failures = 0
                if verdict:
                    on_verdict(verdict)
        except AgentGone:
            raise
        except MyelinError as error:
            if not is_passing(error):
                raise
            if contact.dismissal is not None and await worker.work_on(contact.dismissal) is None:
                return
            if failures == 0 or worker.advanced > away_since:
                failures, away_since, is_warned = 0, time.monotonic(), False
            away = time.monotonic() - away_since
            if away >= patience:
                message = f"the coordinator has been away for {patience:g} s: {error.message}"
                raise MyelinError("LEARNING_SWARM_FAILED", message) from error
            failures += 1
            is_news, is_warned = away >= _WARNING_SECONDS and not is_warned, away >= _WARNING_SECONDS
            log.log(logging.WARNING if is_news else logging.INFO, "the coordinator is away: %s", error)
            await asyncio.sleep(retry_seconds(failures))
