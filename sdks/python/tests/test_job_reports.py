"""How the parts of a job leave, with an agent that answers only when the test says so."""

import asyncio
import unittest

from myelin import MyelinError, _msgpack
from myelin._job_values import pack
from myelin._reports import Reports


class SlowLink:
    is_open = True

    def __init__(self):
        self.loop = asyncio.get_running_loop()
        self.calls = asyncio.Queue()

    async def reached(self):
        return self

    async def call(self, op, *, payload, **_):
        answered = asyncio.Event()
        self.calls.put_nowait((_msgpack.decode(payload), answered.set))
        await answered.wait()
        return 0, ("", "", _msgpack.encode({}))

    def forget_channel(self, id):
        pass


class Batches(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.link = SlowLink()
        self.reports = Reports(self.link, 7, self.fail)

    async def test_parts_gather_behind_a_call_and_never_pass_a_checkpoint(self):
        self.reports.add(pack("part", 1))
        params, answer = await self.link.calls.get()
        self.assertEqual(params, {"run": 7, "parts": [1]})
        self.reports.add(pack("part", 2))
        self.reports.add(pack("part", 3))
        saved = self.reports.save(pack("checkpoint", "c"))
        self.reports.add(pack("part", 4))
        for expected in ({"parts": [2, 3]}, {"checkpoint": "c"}, {"parts": [4]}):
            self.assertFalse(saved.done())
            answer()
            params, answer = await self.link.calls.get()
            self.assertEqual(params, {"run": 7, **expected})
        self.assertTrue(saved.done())

    async def test_a_handler_that_is_far_ahead_waits_until_there_is_room_or_an_abort(self):
        def fill():
            return next(filter(None, (self.reports.add(pack("part", bytes(1000))) for _ in range(300))))

        room = fill()
        self.assertFalse(room.done())
        await self.link.calls.get()
        self.assertTrue(room.done())
        room, saved = fill(), self.reports.save(pack("checkpoint", 1))
        self.reports.stop(MyelinError("JOB_CANCELLED", "no more"))
        self.assertEqual((room.done(), saved.exception(0).code), (True, "JOB_CANCELLED"))
        await self.reports.flush()
