"""Steps, sleeps, messages and children, in plain and in async handlers."""

import asyncio
from collections.abc import AsyncGenerator, Generator
from datetime import datetime, timedelta
from typing import Any

from myelin import MyelinError, RunningJob

from .job_case import JobCase, read


class Steps(JobCase):
    async def test_a_plain_handler_passes_its_steps_and_cannot_swallow_a_sleep(self) -> None:
        calls: list[str] = []

        def talk(word: str) -> Generator[str, None, Any]:
            calls.append(word)
            yield word
            return [1.0, word]

        def handler(job: RunningJob) -> Generator[str, None, Any]:
            yield "first"
            said = job.step("talk", talk, "hello")
            try:
                job.sleep("nap", timedelta(milliseconds=10))
                job.sleep("past", datetime(2020, 1, 1))
                late, answer = job.receive("never", timeout=0.01), job.receive("go")
            except Exception:
                calls.append("caught")
            finally:
                job.step("destroy", calls.append, "destroyed")
            yield "last"
            return [repr(said), late, answer.value, answer.sender, job.attempt]

        job = await self.run_job(handler, attempts=1)
        while (status := await job.status()).sleep is None or status.sleep.messages != ("go",):
            self.assertIsNone(status.ended, status.error)
            await asyncio.sleep(0.01)
        self.assertEqual(calls, ["hello"])
        await asyncio.to_thread(lambda: self.blocking.jobs.get(job.id).send("go", b"yes"))
        self.assertEqual(await read(job), ["first", "hello", "last"])
        self.assertEqual(await job.result(), ["[1.0, 'hello']", None, b"yes", self.agent.id, 1])
        self.assertEqual(calls, ["hello", "destroyed"])

    async def test_a_tree_finishes_on_one_slot(self) -> None:
        async def handler(job: RunningJob) -> int:
            children = [job.child(name, job.queue, job.input - 1) for name in "ab" if job.input]
            return sum(await asyncio.gather(*children)) or 1

        self.assertEqual(await (await self.run_job(handler, 3)).result(), 8)
        self.assertEqual(sum(bool(one.parent) for one in await self.jobs.list(self.queue)), 14)
        # This agent runs such a handler in another loop than its own.
        with self.blocking.jobs.work("blocking", handler):
            self.assertEqual(await (await self.jobs.submit("blocking", 2)).result(), 4)

    async def test_parallel_steps_end_in_the_same_order_in_each_run(self) -> None:
        order: list[str] = []
        fast_is_over = asyncio.Event()

        async def talk(name: str) -> AsyncGenerator[str, None]:
            if name == "slow":
                await fast_is_over.wait()
            yield name

        async def handler(job: RunningJob) -> None:
            async def branch(name: str) -> None:
                order.extend(await job.step(name, talk, name))
                fast_is_over.set()

            await asyncio.gather(branch("slow"), branch("fast"))
            await job.sleep("nap", 0)

        self.assertEqual(await read(await self.run_job(handler)), ["fast", "slow"])
        self.assertEqual(order, ["fast", "slow"] * 2)

    async def test_only_a_failure_that_is_not_caught_runs_again(self) -> None:
        calls: list[str] = []

        async def work(name: str, fails: bool) -> None:
            calls.append(name)
            if fails:
                raise ValueError(name)
            await asyncio.sleep(0.05)

        async def handler(job: RunningJob) -> str:
            try:
                await job.step("caught", work, "caught", True)
            except MyelinError as error:
                caught = str(error)
            flaky = job.step("flaky", work, "flaky", job.attempt == 1)
            await asyncio.gather(job.step("slow", work, "slow", False), flaky)
            return caught

        result = await (await self.run_job(handler, attempts=2, backoff=0)).result()
        self.assertEqual(result, 'JOB_STEP: the step "caught" has failed: ValueError: caught')
        self.assertEqual(sorted(calls), ["caught", "flaky", "flaky", "slow"])

    async def test_a_failure_that_is_awaited_after_a_sleep_costs_one_attempt(self) -> None:
        calls: list[int] = []

        def work(attempt: int) -> None:
            calls.append(attempt)
            if attempt == 1:
                raise ValueError

        async def handler(job: RunningJob) -> None:
            late = asyncio.ensure_future(job.step("late", work, job.attempt))
            for name in "ab":
                await job.sleep(name, 0)
            await late

        await (await self.run_job(handler, attempts=2, backoff=0)).result()
        self.assertEqual(calls, [1, 2])

    async def test_a_timeout_of_asyncio_is_refused_only_around_a_wait(self) -> None:
        async def waits_for(job: RunningJob) -> None:
            await asyncio.wait_for(job.sleep("a", 0), 60)

        async def times_out(job: RunningJob) -> None:
            async with asyncio.timeout(60):
                await job.sleep("a", 0)

        async def sound(job: RunningJob) -> None:
            async with asyncio.timeout(60):
                await job.step("a", int)
            slow = job.step("b", lambda: asyncio.wait_for(asyncio.sleep(0.01), 60))
            await asyncio.gather(slow, job.sleep("c", 0))
            await job.sleep("d", 0)

        for handler in (waits_for, times_out):
            await self.fails("JOB_DEAD", (await self.run_job(handler)).result(), "cannot end the wait")
        await (await self.run_job(sound)).result()

    async def test_a_retry_after_a_time_costs_no_attempt(self) -> None:
        calls: list[int] = []

        def ask(job: RunningJob) -> Any:
            calls.append(job.attempt)
            if len(calls) % 3:
                job.retry_after(0.001)
            return "answer"

        async def in_task(job: RunningJob) -> Any:
            return await job.step("ask", ask, job)

        for handler in (lambda job: job.step("ask", ask, job), in_task):
            self.assertEqual(await (await self.run_job(handler, attempts=1)).result(), "answer")
        self.assertEqual(calls, [1] * 6)

    async def test_a_misuse_ends_the_job_at_once(self) -> None:
        for words, handler in {
            "used twice": lambda job: [job.step("a", int) for _ in "12"],
            "cannot be stored": lambda job: job.step("a", object),
            "cannot contain": lambda job: job.step("a", job.sleep, "b", 1),
            "agent ids": lambda job: job.receive("a", senders="alice"),
            "senders must": lambda job: job.receive("a", senders=[]),
            "seconds from 0": lambda job: job.receive("a", timeout=timedelta(-1)),
            "not inf": lambda job: job.sleep("a", float("inf")),
            "not None": lambda job: job.retry_after(None),
            "child: a time": lambda job: job.child("a", "q", delay="soon"),
            "limit is 8 MiB": lambda job: job.step("a", bytes, (8 << 20) - 4),
        }.items():
            await self.fails("JOB_DEAD", (await self.run_job(handler, backoff=3600)).result(), words)

    async def test_a_wait_that_has_lost_a_race_cannot_swallow_a_message(self) -> None:
        async def handler(job: RunningJob) -> None:
            for at in "12":
                waits = [job.receive(at, type="ok"), job.sleep(f"nap {at}", 0)]
                await asyncio.wait({*map(asyncio.ensure_future, waits)}, return_when=asyncio.FIRST_COMPLETED)

        await self.fails("JOB_DEAD", (await self.run_job(handler)).result(), "still open")

    async def test_the_largest_values_pass(self) -> None:
        def handler(job: RunningJob) -> list[int]:
            return [len(job.step("a", bytes, (8 << 20) - 5)), len(job.receive("go").value)]

        job = await self.run_job(handler)
        await self.fails("JOB_INPUT", job.send("go", bytes(65534)), "64 KiB")
        await job.send("go", bytes(65533))
        self.assertEqual(await job.result(), [(8 << 20) - 5, 65533])


class Queues(JobCase):
    async def test_a_rate_limit_and_an_ordering_key_hold_jobs_back(self) -> None:
        await asyncio.to_thread(self.blocking.jobs.set_rate_limit, self.queue, 1, 3600)
        first, second = [await self.jobs.submit(self.queue, at, ordering_key="a") for at in range(2)]
        self.assertTrue((await second.status()).is_blocked)
        await self.jobs.work(self.queue, lambda job: job.input)
        await first.result()
        [queue] = [one for one in await self.jobs.queues() if one.queue == self.queue]
        self.assertEqual((queue.rate_limit, queue.waiting), ((1, 3600), 1))
        await self.jobs.set_rate_limit(self.queue, None)
        self.assertEqual(await second.result(), 1)

    async def test_a_schedule_starts_jobs(self) -> None:
        fired = asyncio.Event()

        async def handler(_: RunningJob) -> None:
            fired.set()

        job = await self.run_job(handler, cron="* * * * * *", time_zone="Asia/Tokyo", idempotency_key="a")
        await fired.wait()
        status = await job.status()
        self.assertEqual((status.cron, status.time_zone), ("* * * * * *", "Asia/Tokyo"))
        await job.delete()
