"""The process that hides the updates of a worker."""

import asyncio
import unittest

import myelin

try:
    import numpy as np

    from myelin import tensors
    from myelin._guard import Guard
except ImportError:
    np = None

_LITTLE_NOISE = {"updateClip": 1, "updateNoise": 1e-6}


def file_of(value):
    return tensors.pack({"w": np.full(300_000, value, "f4")})


@unittest.skipIf(np is None, "NumPy is not installed")
class GuardProcess(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.guard = Guard()
        self.addAsyncCleanup(self.guard.close)

    async def released(self, weights, name):
        """The update is cut off at a norm of 1, so it stays near the weights that the guard has."""
        task = {"kind": "train", "round": 1, "parameters": _LITTLE_NOISE}
        await self.guard.call("begin", file_of(weights), weights_name=name, **task)
        _, body = await self.guard.call("update", file_of(100), examples=1)
        return round(float(tensors.unpack(body)["w"][-1]))

    async def test_weights_are_passed_again_unless_they_have_the_name_of_the_last_ones(self):
        tasks = [(1, "a"), (2, "a"), (3, "b"), (4, None), (5, None), (6, "b")]
        self.assertEqual([await self.released(*task) for task in tasks], [1, 1, 3, 4, 5, 6])

    async def test_a_guard_closes_after_a_cancelled_call_and_starts_again(self):
        call = asyncio.create_task(self.released(1, "a"))
        await asyncio.sleep(0)
        call.cancel()
        await self.guard.close()
        self.assertEqual(await self.released(2, "a"), 2)

    async def test_an_error_of_the_process_is_raised(self):
        with self.assertRaisesRegex(myelin.MyelinError, 'no task of the kind "train"'):
            await self.guard.call("update", file_of(1), examples=1)
