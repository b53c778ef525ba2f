"""A function in NumPy trains in a swarm whose coordinator is written in TypeScript."""

import asyncio
import json
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace

import myelin
from myelin import _runtime
from myelin._swarm_worker import Worker

try:
    import numpy as np

    from myelin import swarm
except ImportError:
    np = None


def write_idx(path, array):
    path.write_bytes(struct.pack(f">HBB{array.ndim}I", 0, 8, array.ndim, *array.shape) + array.tobytes())


@unittest.skipIf(np is None, "NumPy is not installed")
class Swarm(unittest.IsolatedAsyncioTestCase):
    def data(self):
        """Pictures on which one column, that of the label, is white."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, count in (("train", 300), ("t10k", 100)):
            labels = np.arange(count, dtype=np.uint8) % 10
            images = np.zeros((count, 28, 28), np.uint8)
            images[np.arange(count), :, 2 * labels] = 255
            write_idx(folder / f"{name}-images-idx3-ubyte", images)
            write_idx(folder / f"{name}-labels-idx1-ubyte", labels)
        return folder

    def test_tasks_for_workers_in_typescript_are_refused(self):
        worker = Worker(None, "", None, None, hides_examples=True)
        for name in ("upload", "sumNoise", "hasCorrection"):
            task = swarm.Task("", 0, (), np.zeros(0), (0, 1), {name: 1})
            with self.assertRaisesRegex(myelin.MyelinError, "only TypeScript workers"):
                worker._require_able(task)

    def test_a_task_whose_noise_would_hide_nothing_is_refused(self):
        worker = Worker(None, "", None, None, hides_examples=True)
        for clip, noise in ((1, None), (None, 1), (1, 0), (1, -1), (1e-45, 1), (1e300, 1), ("1", 1)):
            task = swarm.Task("", 0, (), np.zeros(0), (0, 1), {"clip": clip, "noise": noise})
            with self.assertRaisesRegex(myelin.MyelinError, "would not hide"):
                worker._require_able(task)

    async def test_a_task_that_cannot_be_read_does_not_end_the_worker(self):
        worker = Worker(None, "", None, None, hides_examples=False)
        shard = {"shardIndex": 0, "shardCount": 1}
        for parameters in (
            {},
            {"shape": 1},
            {"shape": "x"},
            {"shape": "1-1"},
            {"shape": "1-1", **shard},
            shard,
        ):
            task = {"kind": "train", "task_id": "a", "round": 0, "parameters": parameters, "body": b"abc"}
            with self.assertRaises(myelin.MyelinError) as raised:
                await worker.work_on(task)
            self.assertEqual(raised.exception.kind, "recoverable")

    async def test_a_function_trains(self):
        folder = self.data()
        images = swarm.read_idx(folder / "train-images-idx3-ubyte").reshape(300, 784) / 255
        labels = swarm.read_idx(folder / "train-labels-idx1-ubyte")
        command = [*_runtime.command(), "swarm", "coordinate", "--data", str(folder), "--json"]
        command += ["--agents", "1", "--rounds", "2"]
        coordinator = subprocess.Popen(command, stdout=subprocess.PIPE, env=_runtime.environment())
        self.addCleanup(coordinator.stdout.close)
        self.addCleanup(coordinator.wait)
        self.addCleanup(coordinator.kill)

        def train(task):
            """Gradient descent of the last layer, on the features of the others."""
            *_, (matrix, biases) = task.layers()
            features = images
            for hidden, offsets in task.layers()[:-1]:
                features = np.maximum(features @ hidden + offsets, 0)
            for _ in range(100):
                scores = np.exp(features @ matrix + biases)
                errors = scores / scores.sum(1, keepdims=True) - np.eye(10)[labels]
                matrix -= 0.1 * features.T @ errors / len(labels)
                biases -= 0.1 * errors.mean(0)
            return swarm.Update(task.weights, len(labels), 0.5)

        lines = asyncio.Queue()
        loop = asyncio.get_running_loop()

        def read():
            for line in coordinator.stdout:
                loop.call_soon_threadsafe(lines.put_nowait, json.loads(line))

        reading = asyncio.ensure_future(asyncio.to_thread(read))
        while (line := await lines.get())["event"] != "token":
            pass
        verdicts = []
        async with myelin.Agent(name="numpy") as agent:
            working = asyncio.ensure_future(
                swarm.work(agent, line["token"], train, on_verdict=verdicts.append)
            )
            await asyncio.wait({reading, working}, timeout=60, return_when=asyncio.FIRST_COMPLETED)
            working.cancel()
            await asyncio.gather(working, return_exceptions=True)
        found = [lines.get_nowait() for _ in range(lines.qsize())]
        self.assertEqual(verdicts[0], "accepted")
        accuracies = [line["swarm"]["accuracy"] for line in found if "accuracy" in line.get("swarm", {})]
        self.assertGreater(max(accuracies), 0.8)


class Refusing:
    """An agent whose coordinator refuses the first registrations, and then ends the training."""

    def __init__(self, reasons):
        self.reasons, self.asked = iter(reasons), []

    async def join(self, token, roles):
        return {"agent": "coordinator"}

    async def request(self, to, type, payload, timeout=None):
        self.asked.append(payload["action"])
        if (reason := next(self.reasons, None)) is not None:
            raise myelin.MyelinError("FABRIC_HANDLER_REFUSED", reason[1], "recoverable", reason=reason[0])
        return SimpleNamespace(type="task-assignment", value={"kind": "end"})


@unittest.skipIf(np is None, "NumPy is not installed")
class Standby(unittest.IsolatedAsyncioTestCase):
    reason = ("standing_by", "this coordinator is standing by; ask the next one")

    async def test_a_worker_waits_until_a_standby_takes_over(self):
        agent = Refusing([self.reason])
        await swarm.work(agent, "", None)
        self.assertEqual(agent.asked, ["register", "register", "request-task"])

    async def test_the_wait_for_a_standby_ends_with_the_patience(self):
        with self.assertRaisesRegex(myelin.MyelinError, "has been away .* standing by"):
            await swarm.work(Refusing([self.reason]), "", None, patience=0)

    async def test_another_refusal_ends_the_worker_at_once(self):
        agent = Refusing([("worker_not_accepted", "upgrade this worker")])
        with self.assertRaisesRegex(myelin.MyelinError, "upgrade"):
            await swarm.work(agent, "", None)
        self.assertEqual(agent.asked, ["register"])


if __name__ == "__main__":
    unittest.main()
