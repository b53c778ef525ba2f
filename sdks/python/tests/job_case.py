"""What the tests of jobs share."""

import asyncio
import logging
import tempfile
import unittest

import myelin
import myelin.sync
from myelin import MyelinError

from .fake_door import PATIENCE


class JobCase(unittest.IsolatedAsyncioTestCase):
    """Each test connects to one agent, and has a queue with its own name."""

    @classmethod
    def setUpClass(cls):
        cls.home = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.blocking = cls.enterClassContext(myelin.sync.Agent(cls.home))
        logging.disable(logging.ERROR)
        cls.addClassCleanup(logging.disable, logging.NOTSET)

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.agent = await self.enterAsyncContext(myelin.Agent(self.home))
        self.jobs, self.queue = self.agent.jobs, self._testMethodName

    async def run_job(self, handler, input=None, **options):
        """Each handler gets a further queue."""
        self.queue += "_"
        await self.jobs.work(self.queue, handler)
        return await self.jobs.submit(self.queue, input, **options)

    async def run_with(self, options, handler, input=None, **job_options):
        """The same with options for the worker."""
        self.queue += "_"
        await self.jobs.work(self.queue, handler, **options)
        return await self.jobs.submit(self.queue, input, **job_options)

    async def asleep(self, job, *types):
        """Returns when the job sleeps, and waits for these messages."""
        async with asyncio.timeout(PATIENCE):
            while (status := await job.status()).sleep is None or status.sleep.messages != types:
                self.assertIsNone(status.ended, status.error)
                await asyncio.sleep(0.01)

    async def until(self, holds):
        async with asyncio.timeout(PATIENCE):
            while not holds():
                await asyncio.sleep(0.01)

    async def fails(self, code, waiting, text=""):
        with self.assertRaisesRegex(MyelinError, f"^{code}: .*{text}"):
            await waiting


async def read(parts):
    return [part async for part in parts]


def both(steps):
    """A plain and an async handler from a generator that yields its calls, and gets their results."""

    def plain(job):
        calls, result = steps(job), None
        try:
            while True:
                result = calls.send(result)
        except StopIteration as end:
            return end.value

    async def in_task(job):
        calls = steps(job)
        try:
            call = next(calls)
            while True:
                try:
                    result = await call
                except BaseException as error:
                    call = calls.throw(error)
                else:
                    call = calls.send(result)
        except StopIteration as end:
            return end.value

    return plain, in_task
