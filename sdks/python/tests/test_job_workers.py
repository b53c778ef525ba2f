"""Workers in processes of their own: signals, kills and restarts."""

import asyncio
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

import myelin
from myelin import AgentGone, _interrupts, _life
from myelin.sync import Agent

from .fake_door import PATIENCE

WORKER = """
import asyncio, os, sys, myelin.sync
mode, home, lease = sys.argv[1:]
agent = (myelin.sync if mode == "sync" else myelin).Agent(home)

@agent.jobs.worker("held", lease=float(lease))
def held(job):
    try:
        yield "began"
        while not os.path.exists(job.input) and not job.signal.wait(0.01):
            pass
        return mode
    finally:
        print(job.signal.reason and job.signal.reason.code, flush=True)

agent.jobs.serve(drain=600) if mode == "sync" else asyncio.run(agent.jobs.serve(drain=600))
"""


@unittest.skipUnless(os.name == "posix", "there are no signals")
class Signals(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.agent = cls.enterClassContext(Agent(cls.home))

    def begin(self, mode, lease=PATIENCE):
        """A worker, the job that it runs, and the file that ends the job."""
        words = [sys.executable, "-c", WORKER, mode, self.home, str(lease)]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        # A test that runs in the background inherits an ignored SIGINT.
        heed = lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)  # noqa: E731
        worker = self.enterContext(subprocess.Popen(words, preexec_fn=heed, **pipes))
        self.addCleanup(worker.kill)
        gate = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "gate")
        job = self.agent.jobs.submit("held", gate, attempts=100)
        self.assertEqual(next(job.parts(timeout=PATIENCE)), "began")
        return worker, job, gate

    def take_over(self, job):
        with self.agent.jobs.work("held", lambda job: job.attempt):
            self.assertGreater(job.result(PATIENCE), 1)

    def test_the_first_signal_lets_a_running_job_finish(self):
        for mode, number in (("sync", signal.SIGTERM), ("async", signal.SIGINT)):
            worker, job, gate = self.begin(mode)
            worker.send_signal(number)
            self.assertIn("waiting up to 600 s", worker.stderr.readline())
            os.mkdir(gate)
            self.assertEqual(job.result(PATIENCE), mode)
            self.assertEqual((worker.communicate(timeout=PATIENCE), worker.returncode), (("None\n", ""), 0))

    def test_a_copy_of_the_first_signal_is_not_a_second_one(self):
        seconds = []
        before = signal.signal(signal.SIGTERM, lambda *_: seconds.append(now))
        self.addCleanup(signal.signal, signal.SIGTERM, before)
        with mock.patch.object(_interrupts, "time", create=True) as clock, _interrupts.interrupts():
            for now in (0, 0.1, 1):
                clock.monotonic.return_value = now
                signal.raise_signal(signal.SIGTERM)
        self.assertEqual(seconds, [1])

    def test_a_second_ctrl_c_aborts_the_job_and_gives_it_back(self):
        for mode in ("sync", "async"):
            worker, job, _ = self.begin(mode)
            worker.send_signal(signal.SIGINT)
            worker.stderr.readline()
            time.sleep(_interrupts._COPY_SECONDS)
            worker.send_signal(signal.SIGINT)
            self.assertEqual(worker.communicate(timeout=PATIENCE)[0], "JOB_CLOSED\n")
            self.take_over(job)

    def test_the_job_of_a_killed_worker_runs_elsewhere(self):
        worker, job, _ = self.begin("sync")
        worker.kill()
        self.take_over(job)

    def test_the_job_of_a_frozen_worker_runs_elsewhere(self):
        worker, job, _ = self.begin("sync", lease=1)
        worker.send_signal(signal.SIGSTOP)
        self.take_over(job)
        worker.send_signal(signal.SIGCONT)
        self.assertEqual(worker.stdout.readline(), "JOB_LOST\n")
        # Its next heartbeat brings it back.
        self.assertEqual(self.agent.jobs.submit("held", self.home).result(PATIENCE), "sync")


class Restarts(unittest.IsolatedAsyncioTestCase):
    async def test_workers_and_handles_go_on_after_the_agent_was_killed(self):
        asyncio.get_running_loop().set_debug(False)
        self.enterContext(mock.patch.object(_life, "RETURN_SECONDS", 0))
        agent, reasons = myelin.Agent(self.enterContext(tempfile.TemporaryDirectory())), []

        @agent.jobs.worker("count")
        async def count(job):
            yield job.checkpoint
            try:
                if job.checkpoint is None:
                    await job.save("saved")
                    yield "waiting"
                    await asyncio.Event().wait()
            finally:
                reasons.append(job.signal.reason and job.signal.reason.code)

        await self.enterAsyncContext(agent)
        await agent.jobs.work("kept", lambda _: "here")
        await (await agent.jobs.work("closed", print)).aclose()
        serving = asyncio.ensure_future(agent.jobs.serve())
        job = await agent.jobs.submit("count")
        with self.assertLogs("myelin", "WARNING"):
            with self.assertRaises(AgentGone):
                async for part in job:
                    if part == "waiting":
                        os.kill((await agent.status())["pid"], signal.SIGKILL)
            await agent.start()
        self.assertEqual(await (await agent.jobs.submit("kept")).result(PATIENCE), "here")
        self.assertEqual((await (await agent.jobs.submit("closed")).status()).workers, 0)
        await job.result(PATIENCE)
        self.assertEqual(([part async for part in job], reasons), ([None, "saved"], ["JOB_CLOSED", None]))
        await agent.close()
        await asyncio.wait_for(serving, PATIENCE)
