"""Handlers that await something other than steps and waits, or do not await those."""

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor

from .fake_door import PATIENCE
from .job_case import JobCase


def flaky(effects, name):
    calls = []

    def work():
        calls.append(name)
        if len(calls) == 1:
            raise OSError("busy")
        effects.append(name)

    return work


class OutsideWaits(JobCase):
    async def finish(self, job):
        await self.asleep(job, "go")
        await job.send("go")
        await job.result(PATIENCE)
        self.assertEqual([one.name for one in await job.history() if "changed code" in one.name], [])

    async def test_a_timeout_over_a_step_ends_first_in_each_run(self):
        effects = []

        async def quote():
            await self.until(lambda: effects)

        async def handler(job):
            asking = asyncio.ensure_future(job.step("quote", quote))
            done, _ = await asyncio.wait([asking], timeout=0.2)
            name = "accept" if done else "refuse"
            await job.step(name, effects.append, name)
            await asking
            await job.receive("go")

        await self.finish(await self.run_job(handler))
        self.assertEqual(effects, ["refuse"])

    async def test_a_replay_waits_for_a_slow_branch(self):
        effects = []

        def slow(job):
            time.sleep(0.3)
            job.step("a", effects.append, "a")

        def plain(job):
            with ThreadPoolExecutor() as pool:
                pool.submit(slow, job)
                job.step("b", time.sleep, 0.6)
                job.receive("go")
                job.step("c", effects.append, "c")

        async def in_tasks(job):
            async def one():
                await asyncio.sleep(0.3)
                await job.step("a", effects.append, "a")

            async def two():
                await job.step("b", self.until, lambda: effects)
                await job.receive("go")
                await job.step("c", effects.append, "c")

            await asyncio.gather(one(), two())

        for handler in (plain, in_tasks):
            effects.clear()
            await self.finish(await self.run_job(handler))
            self.assertEqual(effects, ["a", "c"])

    async def test_a_loop_beside_an_open_wait_goes_on_after_it_has_awaited_something_else(self):
        async def handler(job):
            stop = asyncio.create_task(job.receive("stop"))
            for turn in range(3):
                await job.step(f"turn {turn}", int)
                await asyncio.sleep(0.05)
                await asyncio.to_thread(time.sleep, 0.05)
            stop.cancel()
            return turn

        self.assertEqual(await (await self.run_job(handler)).result(PATIENCE), 2)

    async def test_a_sleep_does_not_cut_off_the_branch_that_asks_for_its_message(self):
        asked = []

        async def handler(job):
            async def ask():
                await asyncio.sleep(0.2)
                await job.step("ask", asked.append, 1)

            await asyncio.gather(job.receive("go"), ask())

        await self.finish(await self.run_job(handler))
        self.assertEqual(asked, [1])

    async def test_a_step_that_nothing_awaits_is_finished_first(self):
        effects = []
        sends = {"retried": flaky(effects, "sent"), "failed": lambda: 1 / 0}

        async def handler(job):
            send = job.with_options(attempts=2, backoff=0.2).step("send", sends[job.input])
            task = asyncio.create_task(send)
            await job.step("last", asyncio.sleep, 0.05)
            return task is not None

        await (await self.run_job(handler, "retried")).result(PATIENCE)
        self.assertEqual(effects, ["sent"])
        await self.fails("JOB_DEAD", (await self.run_job(handler, "failed")).result(PATIENCE), "division")

    async def test_a_job_does_not_wait_for_the_loser_of_a_race(self):
        async def handler(job):
            calls = [job.step("slow", asyncio.sleep, 3600), job.step("fast", asyncio.sleep, 0.05)]
            if job.input:
                return await next(asyncio.as_completed(calls))
            await asyncio.wait(map(asyncio.ensure_future, calls), return_when="FIRST_COMPLETED")

        for is_iterated in (False, True):
            await (await self.run_job(handler, is_iterated)).result(PATIENCE)
