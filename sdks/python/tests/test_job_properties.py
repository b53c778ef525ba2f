"""Handlers that a seed builds from steps, waits, children, loops, ``except``, ``finally`` and races, with
restarts of their worker at any point. ``SEEDS=1000`` tries more, and ``SEED=7`` only that one."""

import asyncio
import os
import random
from collections import Counter

from myelin import MyelinError

from .fake_door import PATIENCE
from .job_case import JobCase, both

SEEDS = [int(os.environ["SEED"])] if "SEED" in os.environ else range(int(os.environ.get("SEEDS", 40)))
RACERS = ("step", "sleep", "silence", "child")
LEAVES = (*RACERS, "step", "flaky", "message", "broken", "dead child")


def build(dice, depth, may_race):
    """A tree of ``(kind, *parts)``."""
    kinds = ("loop", "sequence", "if", "except", "finally", *(("race", "gather") if may_race else ()))
    if depth == 0 or dice.random() < 0.2:
        return (dice.choice(LEAVES),)
    kind = dice.choice(kinds)
    if kind in ("race", "gather"):
        return (kind, *((dice.choice(RACERS),) for _ in range(3)))
    return (kind, build(dice, depth - 1, may_race), build(dice, depth - 1, may_race))


class Trial:
    """Steps take their times and values from chance, so only the journal can make two runs agree."""

    def __init__(self, seed, restart):
        dice = random.Random(seed)
        self.is_async, self.keep_runs = dice.random() < 0.7, dice.choice((0, 30))
        self.trees = [("except", build(dice, 3, self.is_async), ("step",)) for _ in range(4)]
        self.restarts = set(dice.sample(range(60), 4))
        self.dice, self.restart, self.points = dice, restart, 0
        self.runs, self.executions, self.ended, self.repeated = [], Counter(), set(), []

    def point(self):
        self.points += 1
        if self.points in self.restarts:
            self.restart()

    def steps(self, job):
        self.runs.append(trace := [])
        for at, tree in enumerate(self.trees):
            yield from self.follow(job, tree, str(at), trace)
        return trace

    def follow(self, job, tree, name, trace):
        kind, *parts = tree
        first, second = (
            self.follow(job, part, f"{name}.{at}", trace) for at, part in enumerate(parts[:2] or "ab")
        )
        if kind == "sequence":
            yield from first
            yield from second
        elif kind == "loop":
            for turn in range(3):
                yield from self.follow(job, parts[0], f"{name}/{turn}", trace)
        elif kind == "if":
            [_, chance] = yield from self.follow(job, ("step",), name, trace)
            yield from first if chance < 0.5 else second
        elif kind == "except":
            try:
                yield from first
            except MyelinError as error:
                if error.code not in ("JOB_STEP", "JOB_DEAD"):
                    raise
                trace.append([name, "caught", str(error), str(error.__cause__)])
                yield from self.follow(job, ("step",), f"{name}.caught", trace)
        elif kind == "finally":
            try:
                yield from first
            finally:
                yield from second
        else:
            value = yield self.together(job, tree, name) if parts else self.call(job, kind, name)
            name, value = value if parts else (name, getattr(value, "value", value))
            self.ended.add(name)
            trace.append([name, "done", value])
            self.point()
            return value

    async def together(self, job, tree, name):
        """Gives the name and value of the first of a race, or of the last of all."""
        calls = {f"{name}.{at}": kind for at, (kind,) in enumerate(tree[1:])}
        tasks = {asyncio.create_task(self.call(job, kind, one)): one for one, kind in calls.items()}
        if tree[0] == "gather":
            return [*calls][-1], (await asyncio.gather(*tasks))[-1]
        [winner], losers = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for loser in losers:
            loser.cancel()
        return tasks[winner], winner.result()

    def call(self, job, kind, name):
        if kind == "sleep":
            return job.sleep(name, self.dice.random() / 50)
        if kind == "silence":
            return job.receive(name, timeout=self.dice.random() / 50)
        if kind == "message":
            return job.receive(name, question=name)
        if kind.endswith("child"):
            return job.child(name, "children", kind, attempts=1)
        return job.with_options(attempts=3, backoff=0).step(name, self.work, job, kind, name)

    def work(self, job, kind, name):
        self.executions[name] += 1
        if name in self.ended:
            self.repeated.append(name)
        self.point()
        if kind == "broken" or (kind == "flaky" and job.step_attempt < 3):
            raise ValueError(self.dice.random())
        return [self.executions[name], self.dice.random()]


def child(job):
    if job.input == "dead child":
        raise ValueError(job.id)
    return job.id


class Properties(JobCase):
    async def test_each_run_takes_the_branches_of_its_journal_and_no_stored_step_runs_twice(self):
        await self.jobs.work("children", child, concurrency=8)
        slots = asyncio.Semaphore(8)

        async def check(seed):
            async with slots:
                try:
                    await asyncio.wait_for(self.check(seed), PATIENCE)
                except Exception as error:
                    raise AssertionError(f"SEED={seed} fails") from error

        await asyncio.gather(*map(check, SEEDS))

    async def check(self, seed):
        loop, is_due = asyncio.get_running_loop(), asyncio.Event()
        trial = Trial(seed, lambda: loop.call_soon_threadsafe(is_due.set))
        handler, queue = both(trial.steps)[trial.is_async], f"seed-{seed}"
        job = await self.jobs.submit(queue)
        answering, result = asyncio.create_task(self.answer(job)), asyncio.create_task(job.result())
        while not result.done():
            worker = await self.jobs.work(queue, handler, keep_runs=trial.keep_runs)
            due = asyncio.create_task(is_due.wait())
            await asyncio.wait({result, due}, return_when=asyncio.FIRST_COMPLETED)
            due.cancel()
            is_due.clear()
            await worker.aclose(0)
        answering.cancel()
        trace = result.result()
        for run in trial.runs:
            self.assertEqual(run, trace[: len(run)])
        journal = {entry.name: entry for entry in await job.history(with_results=True)}
        for name, _, value in (event for event in trace if event[1] == "done"):
            self.assertIn(journal[name].state, ("done", "timed-out"), name)
            self.assertEqual(journal[name].value, value, name)
        self.assertEqual(trial.repeated, [])

    async def answer(self, job):
        while True:
            for wait in await job.waits():
                if wait.question is not None:
                    await job.answer(wait, random.random())
            await asyncio.sleep(0.02)
