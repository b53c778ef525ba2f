"""Questions and their answers, the history of a job, a retry from a step, and skipped time."""

import asyncio
import time

from .fake_door import PATIENCE
from .job_case import JobCase


class History(JobCase):
    async def test_an_answer_belongs_to_its_question(self):
        def handler(job):
            asked = ({"pay": 10.0}, {"pay": 9000})
            return [job.receive(f"ask {one['pay']}", type="ok", question=one).value for one in asked]

        job = await self.run_job(handler)
        await self.asleep(job, "ok")
        [first] = await job.waits()
        self.assertEqual((first.name, first.type, repr(first.question)), ("ask 10.0", "ok", "{'pay': 10.0}"))
        await job.answer(first, "yes")
        await self.fails("JOB_CONFLICT", job.answer(first, "again"))
        while not await job.waits():
            await asyncio.sleep(0.01)
        await asyncio.to_thread(lambda: (one := self.blocking.jobs.get(job.id)).answer(one.waits()[0], "no"))
        self.assertEqual(await job.result(PATIENCE), ["yes", "no"])

    async def test_the_history_has_steps_waits_children_and_unread_messages(self):
        def flaky(job):
            return 1.0 / (job.step_attempt - 1)

        def handler(job):
            if job.input:
                return "leaf"
            job.with_options(backoff=0).step("flaky", flaky, job)
            job.child("child", job.queue, True)
            job.receive("late", timeout=0)
            job.receive("go")

        job = await self.run_job(handler)
        await self.asleep(job, "go")
        await job.send("unwanted")
        await job.send("go", b"now")
        await job.result(PATIENCE)
        step, child, late, go, unread = await job.history(with_results=True)
        self.assertEqual((step.kind, step.state, step.value), ("step", "done", 1.0))
        self.assertIn("ZeroDivisionError", step.failures[0].error)
        self.assertAlmostEqual(step.ended, time.time(), delta=600)
        self.assertEqual((child.value, await (await self.jobs.get(child.child)).result()), ("leaf", "leaf"))
        self.assertEqual((late.state, unread.state), ("timed-out", "unread"))
        self.assertEqual((go.value, go.sender), (b"now", self.agent.id))
        entries = await asyncio.to_thread(lambda: self.blocking.jobs.get(job.id).history())
        self.assertEqual([one.value for one in entries], [None, None, None, b"now", None])

    async def test_a_retry_from_a_step_keeps_the_steps_before_it(self):
        calls = []

        def note(name):
            calls.append(name)
            return len(calls)

        def handler(job):
            job.step("a", note, "a")
            return 1 / (job.step("b", note, "b") - 2)

        job = await self.run_job(handler, attempts=1)
        await self.fails("JOB_DEAD", job.result(PATIENCE))
        await self.fails("JOB_CONFLICT", job.retry(from_step="c"))
        await job.retry(from_step="b")
        self.assertEqual((await job.result(PATIENCE), calls), (1, ["a", "b", "b"]))

    async def test_a_worker_can_skip_time(self):
        def handler(job):
            job.sleep("a day", 86_400)
            return job.receive("approval", timeout=86_400)

        self.assertIsNone(await (await self.run_with({"skips_time": True}, handler)).result(PATIENCE))
