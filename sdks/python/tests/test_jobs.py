"""What the submitter of a job sees, with a real agent."""

import asyncio
import threading

import myelin
import myelin.sync

from .fake_door import PATIENCE
from .job_case import JobCase, read


class Submitters(JobCase):
    async def test_only_its_size_limits_a_value(self):
        largest = bytes((8 << 20) - 5)
        for value in (largest, [1] * (2**21 + 1)):
            job = await self.run_job(lambda job: job.input, value)
            self.assertTrue(await job.result() == value)
        await self.fails("JOB_INPUT", self.jobs.submit(self.queue, largest + b"x"), "the limit is 8 MiB")

    async def test_many_and_large_parts_arrive_in_order(self):
        self.assertEqual(
            await read(await self.run_job(lambda _: (n for n in range(30_000)))), [*range(30_000)]
        )
        large = [bytes([n]) * 1_000_000 for n in range(20)]
        self.assertEqual(await read(await self.run_job(lambda _: (part for part in large))), large)

    async def test_a_refused_job_is_retried_and_a_cursor_goes_on_over_the_rewind(self):
        fences = []

        def handler(job):
            fences.append(job.fence)
            yield from ("same", len(fences))
            if len(fences) == 1:
                raise myelin.Refused("once")

        job = await self.run_job(handler)
        await self.fails("JOB_DEAD", job.result(), "once")
        before = job.events()
        cursor = [await anext(before), await anext(before)][1].cursor
        await job.retry()
        await job.result()
        events = await read(job.events(after=cursor))
        self.assertEqual([(e.kind, e.index, e.value) for e in events], [("rewind", 1, None), ("part", 1, 2)])
        await self.fails("JOB_CONFLICT", job.retry())
        self.assertFalse(await job.cancel())

    async def test_a_reader_learns_when_its_parts_are_replaced(self):
        is_read = threading.Semaphore(0)

        def handler(job):
            yield from ("same", job.attempt)
            if job.attempt == 1 and is_read.acquire(timeout=PATIENCE):
                raise OSError

        job = await self.run_job(handler, backoff=0)
        strict, lenient = job.parts(), job.parts(on_rewind=(rewinds := []).append)
        blocking = self.blocking.jobs.get(job.id).parts(on_rewind=rewinds.append)
        for reader in (strict, lenient):
            self.assertEqual([await anext(reader), await anext(reader)], ["same", 1])
        self.assertEqual([next(blocking), next(blocking)], ["same", 1])
        is_read.release()
        await self.fails("JOB_REWOUND", read(strict), "on_rewind")
        self.assertEqual((await read(lenient), list(blocking), rewinds), ([2], [2], [1, 1]))

    async def test_a_handler_awaits_another_job_and_stops_waiting_when_it_is_cancelled(self):
        stopped = threading.Event()

        def outer(job):
            inner = self.blocking.jobs.submit(job.input, 20)
            yield inner.id
            try:
                return inner.result() + 1
            finally:
                if job.signal.is_set() and inner.cancel():
                    stopped.set()

        await self.jobs.work("double", lambda job: job.input * 2)
        with self.blocking.jobs.work(self.queue, outer):
            self.assertEqual(await (await self.jobs.submit(self.queue, "double")).result(), 41)
            job = await self.jobs.submit(self.queue, "unserved")
            async for _ in job:
                await job.cancel()
            self.assertTrue(await asyncio.to_thread(stopped.wait, PATIENCE))

    async def test_options_are_in_seconds_and_statuses_show_them(self):
        options = {"priority": 3, "attempts": 2, "idempotency_key": "once", "affinity": "user-7"}
        job = await self.jobs.submit(self.queue, 1, delay=3600, keep=60, **options)
        self.assertEqual((await self.jobs.submit(self.queue, 1, **options)).id, job.id)
        await self.fails("JOB_CONFLICT", self.jobs.submit(self.queue, 2, **options))
        status = await job.status()
        self.assertEqual((status.state, status.priority, status.attempts), ("delayed", 3, 2))
        self.assertAlmostEqual(status.due - status.created, 3600, delta=1)
        await job.cancel()
        [status] = await self.jobs.list(self.queue, state="cancelled")
        self.assertAlmostEqual(status.expires - status.ended, 60, delta=1)

        job = await self.jobs.submit(self.queue, delay=0)
        await self.fails("JOB_TIMEOUT", job.result(0.01))
        await self.fails("JOB_TIMEOUT", read(job.parts(timeout=0.01)))
        await self.jobs.work(self.queue, lambda job: [job.keeper, job.submitter], concurrency=2)
        signed = await job.signed_result()
        self.assertEqual([*signed.value, signed.worker], [self.agent.id] * 3)
        [queue] = [one for one in self.blocking.jobs.queues() if one.queue == self.queue]
        self.assertEqual((queue.done, queue.cancelled, queue.workers[0].concurrency), (1, 1, 2))

    async def test_mistakes_are_named(self):
        await self.fails("JOB_UNKNOWN", self.jobs.get("0" * 32))
        await self.fails("JOB_INPUT", self.jobs.submit("no spaces"), "queue")
        await self.fails("JOB_INPUT", self.jobs.submit(self.queue, keep=0.5), "keep must be at least 1 s")
        await self.fails("JOB_INPUT", self.jobs.submit(self.queue, time_limit=0), "time_limit must")
        await self.fails("JOB_INPUT", self.jobs.work(self.queue, print, lease=0.1), "at least 0.2 s")
        await self.fails("JOB_INPUT", self.jobs.work(self.queue, print, concurrency=0), "concurrency")
        self.assertRaisesRegex(TypeError, "concurency", self.jobs.worker, self.queue, concurency=2)
        self.assertRaisesRegex(TypeError, "queue must be a text", self.jobs.worker, print)
        self.assertRaisesRegex(RuntimeError, "jobs.work", self.jobs.worker(self.queue), print)
