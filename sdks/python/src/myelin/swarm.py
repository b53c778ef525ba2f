"""Takes part in a training (``myelin learn`` or ``myelin swarm``) with a model and data of your own.

::

    async with myelin.Agent(home="worker-home") as agent:
        await myelin.swarm.work(agent, token, train)

``train`` gets a :class:`Task` with the weights of the round, and returns an :class:`Update`."""

from __future__ import annotations

import logging
import os
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Literal

from ._guard import Guard
from ._receipts import Receipt, Receipts
from ._swarm_loop import home_of, joining, serve
from ._swarm_tasks import Evaluate, Measurement, Task, Train, Update
from ._swarm_worker import Worker
from .digits import read_idx

if TYPE_CHECKING:
    from .agent import Agent

__all__ = ["Measurement", "Receipt", "Task", "Update", "read_idx", "work"]

log = logging.getLogger("myelin")


async def work(
    agent: Agent,
    token: str | Sequence[str],
    train: Train,
    *,
    evaluate: Evaluate | None = None,
    hides_examples: bool = False,
    on_verdict: Callable[[str], None] = log.info,
    on_receipt: Callable[[Receipt], object] | None = None,
    patience: float = 3600,
    private: bool = False,
    epsilon: float | None = None,
    fellows: Sequence[str] = (),
    account: str | os.PathLike[str] | None = None,
    per: Literal["site", "example"] = "site",
    delta: float | None = None,
) -> None:
    """Joins the coordinator that has issued the token, and works until the training ends or this is
    cancelled. ``train`` and ``evaluate`` run in a thread unless they are coroutine functions. If the training
    has standby coordinators, pass a list with a token of each.

    With ``on_receipt``, the worker checks the receipt of each round that it has trained in. The function gets
    those that prove its update, and a wrong one is logged as a warning.

    Raises :class:`MyelinError` with the reason if an update is refused, if the training fails, or if the
    coordinator is away for ``patience`` seconds while the worker waits for it. A task goes on meanwhile,
    and its result is kept.

    With ``hides_examples``, you say that ``train`` does what ``Task.privacy`` asks for. Without it, a
    training of ``myelin swarm`` with a privacy budget is refused.

    The updates of a model of your own are masked and noised as the training asks. To rely less on the
    coordinator, demand secure aggregation with ``private``, a budget for all data of this worker with
    ``epsilon`` and ``delta``, and sums among workers that you trust with ``fellows``. With ``per="example"``,
    that budget is for each example. The agent's home keeps what all trainings have spent of it. A folder
    ``account`` does that in its place, and keeps the id by which others name this worker as their fellow,
    which is logged."""
    guard = Guard(private, epsilon, fellows, account, per=per, delta=delta, home=home_of(agent))
    try:
        await guard.prepare(checks_receipts=on_receipt is not None)
        receipts = None if on_receipt is None else Receipts(agent.id, guard, on_receipt)
        async with joining(agent, token, patience) as coordinators:
            worker = Worker(agent, coordinators[0], train, evaluate, hides_examples, guard, receipts)
            await serve(worker, on_verdict, patience, coordinators)
    finally:
        await guard.close()
