"""The process that hides the updates of a worker."""

import asyncio
import unittest
from unittest.mock import AsyncMock, MagicMock

import myelin

try:
    import numpy as np

    from myelin import tensors
    from myelin._guard import Guard
    from myelin._swarm_worker import Worker
    from myelin.swarm import Update
except ImportError:
    np = None

_LITTLE_NOISE = {"updateClip": 1, "updateNoise": 1e-6}


def file_of(value):
    return tensors.pack({"w": np.full(300_000, value, "f4")})


def last_weight(file):
    return round(float(tensors.unpack(file)["w"][-1]))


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
        return last_weight(body)

    async def test_weights_are_passed_again_unless_they_have_the_name_of_the_last_ones(self):
        tasks = [(1, "a"), (2, "a"), (3, "b"), (4, None), (5, None), (6, "b")]
        self.assertEqual([await self.released(*task) for task in tasks], [1, 1, 3, 4, 5, 6])

    async def test_other_weights_under_the_same_hash_reach_the_guard(self):
        stream = MagicMock(write=AsyncMock(), readline=AsyncMock(return_value=b'{"copies":[]}'))
        stream.__aenter__.return_value = stream
        agent = AsyncMock(**{"stream.return_value": stream})
        worker = Worker(agent, "liar", lambda task: Update(task.tensors, 1), None, False, self.guard)
        plain = {"shardIndex": 0, "shardCount": 1, **_LITTLE_NOISE}
        named = {**plain, "modelBytes": len(file_of(1)), "modelHash": "same"}
        sent = []
        worker._send_update = AsyncMock(side_effect=lambda _, update, *__: sent.append(update.file) or "")
        for round, weights in enumerate((1, 50)):
            stream.__anext__ = AsyncMock(return_value=file_of(weights))
            task = {"kind": "train", "task_id": "a", "round": round, "body": b""}
            await worker.work_on({**task, "parameters": named})
            with self.assertRaisesRegex(myelin.MyelinError, "cannot be read"):
                await worker.work_on({**task, "parameters": plain})
        self.assertEqual([last_weight(file) for file in sent], [1, 50])

    async def test_a_guard_closes_after_a_cancelled_call_and_starts_again(self):
        call = asyncio.create_task(self.released(1, "a"))
        await asyncio.sleep(0)
        call.cancel()
        await self.guard.close()
        self.assertEqual(await self.released(2, "a"), 2)

    async def test_an_error_of_the_process_is_raised(self):
        with self.assertRaisesRegex(myelin.MyelinError, 'no task of the kind "train"'):
            await self.guard.call("update", file_of(1), examples=1)
