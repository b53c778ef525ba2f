"""Joins a coordinator, and does its tasks until the training ends."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import re
import time
from collections.abc import AsyncIterator, Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ._life import Life
from ._swarm_contact import Contact, is_passing, retry_seconds
from ._swarm_worker import Worker
from .errors import AgentGone, MyelinError

if TYPE_CHECKING:
    from .agent import Agent

log = logging.getLogger("myelin")

_WARNING_SECONDS = 30


def home_of(agent: Agent) -> Path | None:
    life = _life_of(agent)
    return None if life is None else life.home


def _life_of(agent: Agent) -> Life | None:
    """A program may pass an object of its own that has some methods of an agent."""
    life = getattr(agent, "_life", None)
    return life if isinstance(life, Life) else None


@contextlib.asynccontextmanager
async def joining(agent: Agent, tokens: str | Sequence[str], patience: float) -> AsyncIterator[list[str]]:
    """Gives the coordinators that have issued the tokens. One is enough to begin with, since the others may
    be away; they are added to the list when they are back."""
    # A token may be wrapped, so it ends where the next one begins.
    each = re.split(r"(?<=\S)\s+(?=myelin-join-)", tokens if isinstance(tokens, str) else " ".join(tokens))
    coordinators: list[str] = []

    async def add(token: str) -> None:
        try:
            coordinators.append(await join(agent, token, patience))
        except MyelinError as error:
            if len(each) > 1:
                log.warning("this worker cannot join one of its coordinators: %s", error)
            raise

    attempts = [asyncio.create_task(add(token)) for token in each]
    try:
        while not coordinators and (waiting := [one for one in attempts if not one.done()]):
            await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
        if not coordinators:
            await attempts[0]
        # A new worker has not waited for these, since it had joined nobody yet.
        failed = [each[at] for at, one in enumerate(attempts) if one.done() and one.exception()]
        attempts += [asyncio.create_task(add(token)) for token in failed]
        yield coordinators
    finally:
        for attempt in attempts:
            attempt.cancel()
        await asyncio.gather(*attempts, return_exceptions=True)


async def join(agent: Agent, token: str, patience: float) -> str:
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


async def _join_for_one_training(agent: Agent, token: str) -> Any:
    """The worker calls its coordinator itself, so its agent need not go on calling one that has ended."""
    if _life_of(agent) is not None:
        return await agent.call("join", token=token, roles=["coordinator"], isTemporary=True)
    return await agent.join(token, roles=["coordinator"])


async def _join_once(agent: Agent, token: str) -> str:
    try:
        return str((await _join_for_one_training(agent, token))["agent"])
    except MyelinError as error:
        if error.code != "SESSION_TOKEN_UNKNOWN":
            raise
        hint = (
            "a token belongs to the first agent that uses it, so a worker that may start again needs "
            "Agent(home=FOLDER), or --home for Flower; for a new token, start the training again"
        )
        raise MyelinError(error.code, f"{error.message}; {hint}", error.kind) from error


async def serve(
    worker: Worker, on_verdict: Callable[[str], None], patience: float, coordinators: Sequence[str] = ()
) -> None:
    contact = Contact(worker.agent, coordinators or [worker.coordinator])
    failures, away_since, is_warned = 0, 0.0, False
    while True:
        try:
            await contact.register()
            while True:
                assignment, verdict = await contact.next_task(worker.receipts), None
                if assignment is not None:
                    worker.follow(contact.coordinator)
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
