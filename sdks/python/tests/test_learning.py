"""What workers in Python do for the trainings of ``myelin swarm`` and ``myelin learn``."""

import asyncio
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import myelin
from myelin import _runtime

try:
    import numpy as np

    from myelin import digits, privacy, swarm, tensors
except ImportError:
    np = None

# A program in TypeScript that prints what the other workers see.
PROGRAM = """
import { describeEdges, generateDigits, partitionIid } from '@myelin/learning'
const data = generateDigits({ seed: 5, count: 40 })
const hex = (bytes) => Buffer.from(bytes).toString('hex')
const shards = partitionIid(1003, 3, 77).map((shard) => [...shard])
console.log(JSON.stringify({ images: hex(data.images), edges: hex(describeEdges(data).images), shards }))
"""


def other_implementation():
    """None if the command is not that of a checkout."""
    words = _runtime.command()
    source = next((word for word in words if word.endswith(("main.ts", "main.mjs"))), None)
    if source is None or "--conditions=@myelin/source" not in words:
        return None
    options = ["--input-type=module-typescript", "--eval", PROGRAM]
    found = subprocess.run(
        [*words[: words.index(source)], *options], cwd=Path(source).parent, capture_output=True, check=True
    )
    return json.loads(found.stdout)


class Coordinator:
    """``myelin learn start`` or ``myelin swarm coordinate``, with the events that it prints."""

    def __init__(self, case, *words):
        command = [*_runtime.command(), *words, "--json"]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, env=_runtime.environment())
        for clean in (self.process.stdout.close, self.process.wait, self.process.kill):
            case.addCleanup(clean)

    async def until(self, event):
        while True:
            line = json.loads(await asyncio.to_thread(self.process.stdout.readline))
            if event in (line["event"], line.get("swarm", {}).get("kind")):
                return line


@unittest.skipIf(np is None, "NumPy is not installed")
class Learning(unittest.IsolatedAsyncioTestCase):
    def folder(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_digits_are_described_and_divided_as_by_other_workers(self):
        found = other_implementation()
        if found is None:
            self.skipTest("the command is not that of a checkout")
        images = np.frombuffer(bytes.fromhex(found["images"]), np.uint8)
        edges = np.frombuffer(bytes.fromhex(found["edges"]), np.uint8).reshape(-1, 392)
        described = digits.describe_edges(images)
        # The last bit of a root may differ, and so decide how a number is rounded.
        self.assertLessEqual(np.abs(described.astype(int) - edges).max(), 1)
        self.assertGreater((described == edges).mean(), 0.999)
        for index, expected in enumerate(found["shards"]):
            self.assertEqual(digits.shard(1003, index, 3, 77).tolist(), expected)

    def test_noise_has_the_size_that_the_task_asks_for(self):
        values = privacy.noise(200_000, privacy.Privacy(clip=0.5, noise=4))
        self.assertAlmostEqual(values.std(), 2, delta=0.02)
        self.assertAlmostEqual(values.mean(), 0, delta=0.03)
        sizes = [len(privacy.sample(1000, 100)) for _ in range(200)]
        self.assertAlmostEqual(np.mean(sizes), 100, delta=5)
        self.assertGreater(np.std(sizes), 5)

    def test_an_example_that_overflows_counts_as_zero(self):
        faint = privacy.Privacy(clip=1, noise=1e-12)
        ordinary = [[3, 4], [0.1, 0], [0, 0]]
        for odd in ([np.nan, 1], [np.inf, 0], [-np.inf, np.inf], [3e38, 3e38], [1e200, 0]):
            with np.errstate(all="raise"):
                total = privacy.noisy_sum(np.array([odd, *ordinary]), faint)
            np.testing.assert_allclose(total, [0.7, 0.8], atol=1e-9)
        self.assertEqual(privacy.noisy_sum(np.zeros((0, 2)), faint).shape, (2,))

    async def test_a_budget_is_not_ignored(self):
        coordinator = Coordinator(
            self, "swarm", "coordinate", "--agents", "1", "--rounds", "2", "--epsilon", "8"
        )
        token = (await coordinator.until("token"))["token"]
        async with myelin.Agent(name="careless") as agent:
            with self.assertRaisesRegex(myelin.MyelinError, "hides_examples=True"):
                await asyncio.wait_for(swarm.work(agent, token, lambda task: None), 60)

    async def test_a_model_of_your_own_is_trained(self):
        """Two workers know different parts of a line, and only both together know the whole."""
        model = self.folder() / "model.safetensors"
        model.write_bytes(tensors.pack({"slope": np.zeros(1, "f4"), "height": np.zeros((), "f4")}))
        home = str(self.folder() / "training")
        words = ["--model", str(model), "--home", home, "--agents", "2", "--rounds", "30"]
        coordinator = Coordinator(self, "learn", "start", *words)
        results = []

        async def work(points, token):
            heights = 3 * points + 1

            def train(task):
                slope, height = (task.tensors[name].copy() for name in ("slope", "height"))
                for _ in range(20):
                    errors = slope * points + height - heights
                    slope -= 0.2 * (errors * points).mean()
                    height -= 0.2 * errors.mean()
                return swarm.Update({"height": height, "slope": slope}, len(points))

            def evaluate(task):
                errors = task.tensors["slope"] * points + task.tensors["height"] - heights
                return swarm.Measurement(len(points), {"loss": (errors**2).mean()})

            async with myelin.Agent(name="worker") as agent:
                await swarm.work(agent, token, train, evaluate=evaluate, on_verdict=results.append)

        tokens = [(await coordinator.until("token"))["token"] for _ in range(2)]
        parts = (np.linspace(-1, 0, 10), np.linspace(0, 1, 20))
        working = asyncio.gather(*(work(*each) for each in zip(parts, tokens, strict=True)))
        first = await coordinator.until("model-measured")
        await asyncio.wait_for(working, 60)
        self.assertEqual(set(results), {"accepted", "measured"})
        ended = await coordinator.until("ended")
        self.assertGreater(first["swarm"]["metrics"]["loss"], 1)
        self.assertLess(ended["results"][-1]["metrics"]["loss"], 0.001)
        out = Path(home).with_name("out.safetensors")
        subprocess.run([*_runtime.command(), "learn", "export", str(out), "--home", home], check=True)
        trained = tensors.unpack(out.read_bytes())
        self.assertAlmostEqual(float(trained["slope"][0]), 3, delta=0.05)


if __name__ == "__main__":
    unittest.main()
