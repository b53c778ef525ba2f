"""Runs that stay in memory while their jobs sleep, and jobs that hear news while they work."""

import asyncio
import time
from unittest import mock

from myelin import workers

from .fake_door import PATIENCE
from .job_case import JobCase

# A run with fewer calls does not stay in memory.
CALLS = 16


def plain_handler(events, before=lambda job: None):
    def handler(job):
        events.append("began")
        try:
            before(job)
            for at in range(CALLS):
                job.step(f"step {at}", lambda: job.attempt)
            events.append(job.receive("go").value)
        finally:
            events.append("unwound")

    return handler


class KeptRuns(JobCase):
    async def run_job(self, handler):
        return await self.run_with({"keep_runs": 30}, handler)

    async def wake(self, job):
        await self.asleep(job, "go")
        await job.send("go", "woke")
        await job.result(PATIENCE)

    async def test_no_run_stays_in_memory_unless_its_worker_asks(self):
        events = []
        await self.asleep(await self.run_with({}, plain_handler(events)), "go")
        await self.until(lambda: events == ["began", "unwound"])

    async def test_a_long_run_goes_on_where_it_was_and_leaves_its_slot_meanwhile(self):
        events = []
        first = await self.run_job(plain_handler(events))
        await self.asleep(first, "go")
        await self.wake(await self.jobs.submit(self.queue))
        await self.wake(first)
        self.assertEqual(events, ["began", "began", *["woke", "unwound"] * 2])

    async def test_steps_see_the_fence_of_each_wake_up_and_are_tried_again_in_memory(self):
        runs, postponed = [], []

        def ask(job):
            if job.step_attempt == 1:
                raise ConnectionError
            if not postponed:
                postponed.append(True)
                job.retry_after(0)
            return job.fence

        async def handler(job):
            runs.append(1)
            fences = [await job.step(f"step {at}", lambda: job.fence) for at in range(CALLS)]
            await job.sleep("nap", 0)
            return await job.with_options(backoff=0.01).step("ask", ask, job) - fences[0]

        self.assertGreater(await (await self.run_job(handler)).result(PATIENCE), 1)
        self.assertEqual(runs, [1])

    async def test_a_run_that_depends_on_its_attempt_begins_again(self):
        for read in (lambda job: job.attempt, lambda job: job.fence):
            events = []
            await self.wake(await self.run_job(plain_handler(events, read)))
            self.assertEqual(events.count("began"), 2)

    async def test_a_run_that_waits_for_its_signal_gets_it_at_the_sleep(self):
        listeners = []

        async def handler(job):
            listeners.append(asyncio.ensure_future(job.signal))
            for at in range(CALLS):
                await job.step(f"step {at}", int)
            await job.receive("go")

        job = await self.run_with({"keep_runs": 3600}, handler)
        await self.until(lambda: listeners and listeners[0].done())
        self.assertEqual(listeners[0].result().code, "JOB_ASLEEP")
        await self.wake(job)
        listeners[1].cancel()

    async def test_a_run_is_unwound_after_its_time_in_memory(self):
        events = []
        job = await self.run_with({"keep_runs": 0.05}, plain_handler(events))
        await self.until(lambda: "unwound" in events)
        await self.wake(job)
        self.assertEqual(events, ["began", "unwound", "began", "woke", "unwound"])

    async def test_a_run_in_memory_does_not_delay_a_drain(self):
        events = []
        job = await self.run_with({"keep_runs": 3600}, plain_handler(events))
        await self.asleep(job, "go")
        await asyncio.wait_for(self.jobs.drain(3600), PATIENCE)
        self.assertEqual(events, ["began", "unwound"])
        self.assertEqual((await job.status()).handovers, 0)

    async def test_only_so_many_threads_stay_in_memory(self):
        self.enterContext(mock.patch.object(workers, "_SLEEPING_THREADS_MAX", 1))
        events = []
        await self.asleep(await self.run_with({"keep_runs": 3600}, plain_handler(events)), "go")
        await self.jobs.submit(self.queue)
        await self.until(lambda: events == ["began", "began", "unwound"])

    async def test_a_step_that_begins_during_the_sleep_does_not_run(self):
        calls, go_on = [], asyncio.Event()

        async def handler(job):
            for at in range(CALLS):
                await job.step(f"step {at}", int)
            message = asyncio.ensure_future(job.receive("go"))
            try:
                await go_on.wait()
                await job.step("late", calls.append, "late")
                await message
            finally:
                calls.append("unwound")

        job = await self.run_with({"keep_runs": 3600}, handler)
        await self.asleep(job, "go")
        go_on.set()
        await self.until(lambda: calls)
        self.assertEqual(calls, ["unwound"])
        await self.wake(job)


class News(JobCase):
    async def test_a_loop_of_steps_hears_a_message(self):
        turns = []

        async def handler(job):
            stop = asyncio.ensure_future(job.receive("stop"))
            while not stop.done():
                turns.append(await job.step(f"turn {len(turns)}", asyncio.sleep, 0.02))
            return stop.result().value

        job = await self.run_job(handler)
        await self.until(lambda: len(turns) > 2)
        await job.send("stop", "enough")
        self.assertEqual(await job.result(PATIENCE), "enough")

    async def test_a_sleep_ends_beside_a_long_step(self):
        async def handler(job):
            calls = {job.step("long", asyncio.sleep, 3600), job.sleep("short", 0.05)}
            began = time.monotonic()
            _, pending = await asyncio.wait(map(asyncio.create_task, calls), return_when="FIRST_COMPLETED")
            pending.pop().cancel()
            return time.monotonic() - began

        self.assertGreater(await (await self.run_job(handler)).result(PATIENCE), 0.04)
