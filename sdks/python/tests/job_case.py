"""What the tests of jobs share."""

import asyncio
import logging
import tempfile
import unittest

import myelin
import myelin.sync
from myelin import MyelinError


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

    async def fails(self, code, waiting, text=""):
        with self.assertRaisesRegex(MyelinError, f"^{code}: .*{text}"):
            await waiting


async def read(parts):
    return [part async for part in parts]
