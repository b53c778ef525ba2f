"""Workers whose handlers hang, fail, or lose their subprocesses."""

import asyncio
import logging
import subprocess
import threading
from unittest import mock

from myelin import _attempt, _child, workers

from .fake_door import PATIENCE
from .job_case import JobCase


def ask_model(_):
    error = RuntimeError("no model")
    raise error from KeyError("key")


class Troubles(JobCase):
    def setUp(self):
        logging.disable(logging.NOTSET)
        self.addCleanup(logging.disable, logging.ERROR)
        self.enterContext(mock.patch.object(logging, "lastResort", logging.NullHandler()))

    async def hang(self):
        """Returns a job whose handler ignores its signal, and the event that ends the handler."""
        release = threading.Event()
        self.addCleanup(release.set)

        def handler(job):
            yield "began"
            return job.input or release.wait()

        await self.jobs.work(self.queue, handler, grace=0)
        job = await self.jobs.submit(self.queue)
        await anext(job.parts(timeout=PATIENCE))
        return job, release

    async def without_worker(self, job):
        async with asyncio.timeout(PATIENCE):
            while (await job.status()).workers:
                await asyncio.sleep(0.02)

    async def test_a_worker_with_too_many_hung_handlers_takes_no_jobs_until_one_returns(self):
        self.enterContext(mock.patch.object(workers, "THREADS_MAX", 1))
        hung, release = await self.hang()
        with self.assertLogs("myelin", "ERROR") as logs:
            await hung.cancel()
            first = await self.jobs.submit(self.queue, "first", attempts=1)
            self.assertEqual(await first.result(PATIENCE), "first")
            second = await self.jobs.submit(self.queue, "second", attempts=1, delay=0.5)
            await self.without_worker(second)
        self.assertIn("takes no more jobs", logs.output[0])
        release.set()
        self.assertEqual(await second.result(PATIENCE), "second")

    async def test_a_job_for_which_the_system_has_no_thread_is_handed_over(self):
        refusal = RuntimeError("can't start new thread")
        with mock.patch.object(threading.Thread, "start", side_effect=refusal):
            job = await self.run_job(lambda _: "done")
            await self.without_worker(job)
            self.assertNotIn("thread", (await job.status()).error or "")
        self.assertEqual(await job.result(PATIENCE), "done")

    async def test_a_subprocess_that_dies_of_the_stop_signal_does_not_fail_its_job(self):
        signalled = asyncio.Event()

        async def handler(_):
            yield "began"
            await signalled.wait()
            raise subprocess.CalledProcessError(-15, "tool")

        job = await self.run_job(handler)
        await anext(job.parts(timeout=PATIENCE))
        signalled.set()
        await asyncio.wait_for(self.jobs.drain(3600), PATIENCE)
        self.assertNotIn("tool", (await job.status()).error or "")

    async def test_a_failure_reaches_the_agent_with_its_causes_and_traceback(self):
        with mock.patch.object(_attempt, "call", wraps=_attempt.call) as call:
            job = await self.run_job(ask_model, attempts=1)
            await self.fails("JOB_DEAD", job.result(PATIENCE))
        self.assertEqual((await job.status()).error, "RuntimeError: no model; caused by KeyError: 'key'")
        self.assertRegex(call.call_args.args[2]["error"], r"Traceback.*\n.*line \d+, in ask_model")

    async def test_a_failure_is_logged_once(self):
        with self.assertLogs("myelin", "DEBUG") as logs:
            await self.run_job(ask_model, attempts=1)
            told = f"job-attempt-failed queue={self.queue}"
            self.assertTrue(await _child.until(lambda: told in "".join(logs.output), PATIENCE))
        shown = "".join(line for line in logs.output if not line.startswith("DEBUG"))
        self.assertEqual(shown.count("no model"), 1, shown)
