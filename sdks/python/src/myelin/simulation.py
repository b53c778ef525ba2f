"""Takes part in a training as many sites at once, from one program.

::

    async with Training(weights, workers=100) as training:
        await simulate(training.tokens, train, evaluate=evaluate)

``train`` and ``evaluate`` get a :class:`myelin.swarm.Task` and the :class:`Site` that it is for."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import inspect
import logging
import os
import shutil
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Sequence
from concurrent.futures import Executor, ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, Literal

from ._guard import Guard
from ._site_worker import Shared, SiteWorker
from ._sites_process import SiteGuard, SitesProcess
from ._swarm_loop import join, serve
from ._swarm_tasks import Measurement, Task, Update
from .agent import Agent
from .errors import MyelinError

__all__ = ["Site", "simulate"]

log = logging.getLogger("myelin")

# As in ``myelin learn simulate``.
_SITES_MAX = 1024


@dataclass(frozen=True)
class Site:
    """One of the simulated sites."""

    index: int
    """The index of its token, from 0."""
    name: str
    """Such as ``site-7``. The coordinator and its dashboard show this name."""
    id: str
    """The id of its agent, as in ``Round.reasons`` and ``Progress.worker``."""


async def simulate(
    tokens: Sequence[str],
    train: Callable[[Task, Site], Update | Awaitable[Update]],
    *,
    evaluate: Callable[[Task, Site], Measurement | Awaitable[Measurement]] | None = None,
    parallel: int = 1,
    hides_examples: bool = False,
    patience: float = 3600,
    private: bool = False,
    epsilon: float | None = None,
    fellows: Sequence[str] | Literal["all"] = (),
    account: str | os.PathLike[str] | None = None,
    per: Literal["site", "example"] = "site",
    delta: float | None = None,
) -> None:
    """Does what :func:`myelin.swarm.work` does, as one site for each token, until the training ends.

    At most ``parallel`` calls of your functions run at once, so by default they can share one model. The
    first exception ends all sites, and is raised with the name of its site as a note.

    Each site makes the demands for itself. ``fellows="all"`` names all these sites, and each has its own
    account in a folder with its name below ``account``."""
    _check(tokens, (train, evaluate), parallel, fellows)
    async with contextlib.AsyncExitStack() as stack:
        process = SitesProcess(len(tokens))
        stack.push_async_callback(process.close)
        agents = await _connect(await process.doors(), stack)
        sites = [Site(index, agent.name, agent.id) for index, agent in enumerate(agents)]
        homes = [None if account is None else Path(account).expanduser() / site.name for site in sites]
        if fellows == "all":
            fellows = [await _guard_id(process, *one) for one in zip(sites, homes, strict=True)]
        guard_of = partial(Guard, private, epsilon, fellows, per=per, delta=delta)
        # The guards end with their process.
        guards = [
            guard_of(home, connect=partial(SiteGuard, process, site.index))
            for site, home in zip(sites, homes, strict=True)
        ]
        for site, guard in zip(sites, guards, strict=True):
            with _naming(site):
                await guard.prepare()
        coordinator = await _join_all(sites, agents, tokens, patience)
        shared = Shared(len(sites), parallel)
        # The threads of the event loop are few, and the guards need one of them.
        threads = ThreadPoolExecutor(parallel, "myelin-site")
        stack.callback(threads.shutdown, wait=False)

        async def work(site: Site, agent: Agent, guard: Guard) -> None:
            own_train = _for_site(train, site, threads)
            own_evaluate = None if evaluate is None else _for_site(evaluate, site, threads)
            worker = SiteWorker(agent, coordinator, own_train, own_evaluate, hides_examples, guard, shared)
            with _naming(site):
                await serve(worker, partial(log.info, "%s: %s", site.name), patience)

        await _until_first_error([work(*one) for one in zip(sites, agents, guards, strict=True)])


def _check(
    tokens: Sequence[str],
    functions: Sequence[Callable[..., Any] | None],
    parallel: int,
    fellows: Sequence[str],
) -> None:
    """A token works once, so a mistake must show before it is used."""
    if isinstance(tokens, str) or not 1 <= len(tokens) <= _SITES_MAX:
        raise ValueError(f"tokens must be a list of 1 to {_SITES_MAX} tokens, such as training.tokens")
    if len(set(tokens)) < len(tokens):
        raise ValueError("each site needs its own token")
    if not isinstance(parallel, int) or parallel < 1:
        raise ValueError("parallel must be a whole number from 1")
    if isinstance(fellows, str) and fellows != "all":
        raise ValueError('fellows must be a list of ids, or "all"')
    for function in functions:
        try:
            # ValueError says that a function does not show its signature.
            with contextlib.suppress(ValueError):
                if function is not None:
                    inspect.signature(function, follow_wrapped=False).bind(None, None)
        except TypeError as error:
            raise TypeError("train and evaluate must be functions of two arguments: task and site") from error


async def _connect(doors: Sequence[str], stack: contextlib.AsyncExitStack) -> list[Agent]:
    agents = [await stack.enter_async_context(Agent(socket=door)) for door in doors]
    # Nothing is left now, even if both processes are killed.
    shutil.rmtree(Path(doors[0]).parent, ignore_errors=True)
    return agents


async def _guard_id(process: SitesProcess, site: Site, home: Path | None) -> str:
    guard = SiteGuard(process, site.index, [] if home is None else [f"--home={home}"])
    with _naming(site):
        greeting, _ = await guard.ask()
        await guard.close()
    return str(greeting["agent"])


async def _join_all(
    sites: Sequence[Site], agents: Sequence[Agent], tokens: Sequence[str], patience: float
) -> str:
    """One after the other, since a coordinator limits the handshakes from one address."""
    coordinators: set[str] = set()
    for site, agent, token in zip(sites, agents, tokens, strict=True):
        with _naming(site):
            coordinators.add(await join(agent, token, patience))
            if len(coordinators) > 1:
                message = "the tokens are of several trainings; call simulate once for each"
                raise MyelinError("CLI_USAGE", message, "usage")
    return coordinators.pop()


def _for_site(function: Callable[[Task, Site], Any], site: Site, threads: Executor) -> Callable[[Task], Any]:
    async def call(task: Task) -> Any:
        if inspect.iscoroutinefunction(function):
            return await function(task, site)
        run = partial(contextvars.copy_context().run, function, task, site)
        return await asyncio.get_running_loop().run_in_executor(threads, run)

    return call


@contextlib.contextmanager
def _naming(site: Site) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        error.add_note(f"in the simulated site {site.name}")
        raise


async def _until_first_error(works: Sequence[Coroutine[Any, Any, None]]) -> None:
    """Unlike a task group, it raises the error itself, so that the caller can catch it by its type."""
    tasks = [asyncio.create_task(work) for work in works]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
