"""What an operator can see of jobs, and do with them."""

import asyncio
from unittest import mock

import myelin.sync

from .job_case import JobCase, read


def fail(job):
    raise RuntimeError("no answer") from OSError("no route")


class Operations(JobCase):
    async def test_a_paused_queue_starts_no_job_and_a_running_job_is_not_deleted(self):
        async def hold(job):
            yield "begun"
            await asyncio.Event().wait()

        await self.jobs.pause(self.queue)
        await self.jobs.work(self.queue, hold)
        job = await self.jobs.submit(self.queue)
        await self.fails("JOB_TIMEOUT", job.result(0.1), "paused")
        (queue,) = (one for one in await self.jobs.queues() if one.queue == self.queue)
        self.assertEqual((queue.is_paused, queue.waiting, (await job.status()).is_paused), (True, 1, True))
        await self.jobs.resume(self.queue)
        async for _ in job:
            await self.fails("JOB_CONFLICT", job.delete())
            await job.cancel()
        await job.delete()
        await self.fails("JOB_UNKNOWN", job.status())

    def test_jobs_are_deleted_by_id_queue_state_and_age(self):
        jobs = self.blocking.jobs
        first, second, _ = (jobs.submit(self.queue) for _ in range(3))
        jobs.pause(self.queue)
        self.assertTrue(first.status().is_paused)
        jobs.resume(self.queue)
        self.assertFalse(first.status().is_paused)
        first.delete()
        second.cancel()
        self.assertRaisesRegex(myelin.MyelinError, "JOB_INPUT.*older_than", jobs.delete)
        self.assertRaisesRegex(TypeError, "number of seconds, not str", jobs.delete, older_than="7d")
        self.assertEqual(jobs.delete(queue=self.queue, older_than=60), 0)
        self.assertEqual(jobs.delete(queue=self.queue, older_than=0), 1)
        self.assertEqual(jobs.delete(queue=self.queue, state="waiting"), 1)

    async def test_statuses_have_the_counts_the_stack_and_the_failing_worker(self):
        await self.jobs.work(self.queue, fail)
        for _ in range(3):
            job = await self.jobs.submit(self.queue, attempts=1)
            await self.fails("JOB_DEAD", job.result(), "no answer.*no route")
        status = await job.status()
        self.assertEqual((status.failures, status.losses, status.handovers), (1, 0, 0))
        self.assertIn("in fail", status.stack)
        ((worker,),) = (one.workers for one in await self.jobs.queues() if one.queue == self.queue)
        self.assertEqual((worker.is_failing, worker.is_draining), (True, False))

    def test_an_outsider_gets_only_the_message(self):
        with myelin.sync.Agent(listen="/ip4/127.0.0.1/tcp/0") as keeper, myelin.sync.Agent() as worker:
            worker.join(keeper.invite(roles=["worker"]))
            worker.jobs.work(self.queue, fail)
            job = keeper.jobs.submit(self.queue, attempts=1)
            self.assertRaisesRegex(myelin.MyelinError, "JOB_DEAD", job.result)
            self.assertEqual((job.status().error, job.status().stack), ("RuntimeError: no answer", None))

    async def test_every_wait_of_a_handler_names_its_job(self):
        child = await self.run_job(lambda job: None)
        twin = self.blocking.jobs.get(child.id)

        async def in_task(job):
            return [await child.result(), await read(child)]

        await self.jobs.work("task", in_task)
        self.blocking.jobs.work("thread", lambda job: [twin.result(), list(twin)])
        spies = [
            self.enterContext(mock.patch.object(myelin.job, name, wraps=getattr(myelin.job, name)))
            for name in ("call", "follow")
        ]
        for queue in ("task", "thread"):
            parent = await self.jobs.submit(queue)
            await parent.result()
            for spy in spies:
                waits = [one.args[2] for one in spy.call_args_list if one.args[2]["id"] == child.id]
                self.assertEqual(waits[-1]["parent"], parent.id)
