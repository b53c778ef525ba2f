"""The kinds of handlers of jobs, and how they end, with a real agent."""

import asyncio
import threading

from myelin import MyelinError

from .fake_door import PATIENCE
from .job_case import JobCase, read


class Handlers(JobCase):
    async def test_every_kind_of_handler_gives_parts_and_a_result_in_both_kinds_of_agent(self):
        def generator(job):
            yield from job.input
            return threading.current_thread().name

        async def asynchronous_generator(job):
            for part in job.input:
                yield part
            job.set_result("set")

        async def coroutine(job):
            return 0

        parts = [None, 1, 1.0, -(2**63), b"\0", "é", {"a": []}]
        kinds = [(generator, parts, "myelin-handler"), (asynchronous_generator, parts, "set")]
        kinds += [(coroutine, [], 0), (lambda job: job.input, [], parts), (lambda job: None, [], None)]
        kinds += [(lambda job: asynchronous_generator(job), parts, "set")]
        for number, (handler, yielded, result) in enumerate(kinds):
            job = await self.run_job(handler, parts)
            self.assertEqual(repr((await read(job), await job.result())), repr((yielded, result)))
            with self.blocking.jobs.work(f"blocking-{number}", handler):
                job = self.blocking.jobs.submit(f"blocking-{number}", parts)
                self.assertEqual(repr((list(job), job.result())), repr((yielded, result)))

    async def test_a_part_leaves_at_once_and_as_it_was_when_yielded(self):
        seen = threading.Event()

        def handler(job):
            part = [1]
            yield part
            part.append(2)
            return seen.wait(PATIENCE)

        job = await self.run_job(handler)
        async for part in job:
            self.assertEqual(part, [1])
            seen.set()
        self.assertTrue(await job.result())

    async def test_a_cancellation_stops_each_kind_of_handler_and_runs_its_finally(self):
        stopped, loop = asyncio.Queue(), asyncio.get_running_loop()

        def tell(job):
            loop.call_soon_threadsafe(stopped.put_nowait, job.signal.reason.code)

        def endless(job):
            try:
                while True:
                    yield 1
            finally:
                tell(job)

        def waiting(job):
            yield 1
            job.signal.wait(PATIENCE)
            tell(job)

        async def busy(job):
            try:
                while True:
                    yield 1
            finally:
                await asyncio.sleep(0)
                tell(job)

        async def asleep(job):
            try:
                yield 1
                await asyncio.Event().wait()
            finally:
                await asyncio.sleep(0)
                tell(job)

        for handler in (endless, waiting, busy, asleep):
            with self.blocking.jobs.work(handler.__name__, handler):
                for job in (await self.run_job(handler), await self.jobs.submit(handler.__name__)):
                    count = 0
                    async for _ in job:
                        if (count := count + 1) == 1:
                            self.assertTrue(await job.cancel())
                    self.assertEqual(await asyncio.wait_for(stopped.get(), PATIENCE), "JOB_CANCELLED")
        await self.fails("JOB_CANCELLED", job.result())
        await self.fails("JOB_CANCELLED", read(await self.jobs.get(job.id)))

    async def test_a_handler_that_ignores_its_time_limit_gives_up_its_place(self):
        stuck = threading.Event()
        self.addCleanup(stuck.set)
        await self.jobs.work(self.queue, lambda job: job.input or stuck.wait(), grace=0)
        late = await self.jobs.submit(self.queue, time_limit=0.01, attempts=1)
        await self.fails("JOB_DEAD", late.result(), "time limit")
        self.assertEqual(await (await self.jobs.submit(self.queue, "next")).result(PATIENCE), "next")

    async def test_concurrency_runs_plain_functions_side_by_side(self):
        together = threading.Barrier(3)
        await self.jobs.work(self.queue, lambda _: together.wait(PATIENCE), concurrency=3)
        jobs = [await self.jobs.submit(self.queue) for _ in range(3)]
        self.assertEqual({await job.result() for job in jobs}, {0, 1, 2})

    async def test_the_next_attempt_goes_on_from_the_checkpoint(self):
        def plain(job):
            for number in range(job.checkpoint or 0, 3):
                yield [number, job.attempt]
                job.save(number + 1)
                raise OSError("a crash")

        async def asynchronous(job):
            for number in range(job.checkpoint or 0, 3):
                yield [number, job.attempt]
                await job.save(number + 1)
                raise OSError("a crash")

        for handler in (plain, asynchronous):
            self.assertEqual(await read(await self.run_job(handler, backoff=0)), [[0, 1], [1, 2], [2, 3]])

    async def test_what_cannot_be_stored_makes_the_job_dead_at_once_with_the_reason(self):
        cleaned = []

        def odd_part(_):
            try:
                yield from ("good", {1})
            finally:
                cleaned.append(True)

        job, parts = await self.run_job(odd_part), []
        with self.assertRaisesRegex(MyelinError, "JOB_DEAD.* part cannot be stored: .*set"):
            async for part in job:
                parts.append(part)
        self.assertEqual((parts, cleaned, (await job.status()).attempt), (["good"], [True], 1))
        for result, reason in ((object(), "cannot contain object"), (bytes(17 << 20), "limit is 8 MiB")):
            job = await self.run_job(lambda _, result=result: result)
            await self.fails("JOB_DEAD", job.result(), reason)
            self.assertEqual((await job.status()).attempt, 1)
        await self.fails("JOB_INPUT", self.jobs.submit(self.queue, (1, 2)), "use a list")

    async def test_any_exception_fails_the_attempt_and_leaves_the_worker(self):
        for error in (ValueError("\ud800 odd"), SystemExit(1), StopIteration(), asyncio.CancelledError()):

            def plain(_, error=error):
                raise error

            async def coroutine(_, error=error):
                raise error

            for handler in (plain, coroutine):
                job = await self.run_job(handler, attempts=2, backoff=0)
                await self.fails("JOB_DEAD", job.result(PATIENCE), type(error).__name__)
                self.assertEqual((await job.status()).attempt, 2)

    async def test_a_closing_worker_finishes_what_it_can_and_gives_back_the_rest(self):
        go_on, reasons = asyncio.Event(), []

        async def handler(job):
            yield "began"
            try:
                await (go_on if job.input == "short" else asyncio.Event()).wait()
            finally:
                reasons.append(job.signal.reason and job.signal.reason.code)

        worker = await self.jobs.work(self.queue, handler, concurrency=2)
        short, long = [await self.jobs.submit(self.queue, input) for input in ("short", "long")]
        for job in (short, long):
            await anext(aiter(job))
        closing = asyncio.ensure_future(worker.aclose(drain=PATIENCE))
        await short.status()
        go_on.set()
        await short.result()
        self.assertFalse(closing.done())
        await asyncio.gather(worker.aclose(drain=0), closing)
        self.assertEqual(reasons, [None, "JOB_CLOSED"])
        await self.jobs.work(self.queue, lambda job: job.attempt)
        self.assertEqual(await long.result(), 2)

    async def test_a_handler_closes_its_own_worker_and_still_gives_its_result(self):
        async def handler(_):
            await worker.aclose(drain=PATIENCE)
            return "last"

        worker = await self.jobs.work(self.queue, handler)
        self.assertEqual(await (await self.jobs.submit(self.queue)).result(PATIENCE / 2), "last")

    async def test_closing_the_agent_aborts_handlers_and_waits_for_their_end(self):
        reasons = []

        def handler(job):
            yield "began"
            job.signal.wait(PATIENCE)
            reasons.append((job.signal.reason.code, self.blocking.jobs.get(job.id).queue))

        job = await self.run_job(handler)
        await anext(aiter(job))
        waiting = asyncio.ensure_future(self.fails("DOOR_CLOSED", job.result()))
        await self.agent.close()
        self.assertEqual(reasons, [("JOB_CLOSED", self.queue)])
        await waiting
