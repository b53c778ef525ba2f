"""``Training`` and ``work`` away from the happy path."""

import asyncio
import os
import sys
import tempfile
import unittest
from pathlib import Path

import myelin

try:
    import numpy as np

    from myelin.swarm import Measurement, Update, work
    from myelin.training import Training
except ImportError:
    np = None


async def worker(token, train, **options):
    async with myelin.Agent(name="worker") as agent:
        await asyncio.wait_for(work(agent, token, train, **options), 120)


def add_one(task):
    return Update({name: value + np.float64(1) for name, value in task.tensors.items()}, 5)


@unittest.skipIf(np is None, "NumPy is not installed")
class OwnModel(unittest.IsolatedAsyncioTestCase):
    async def test_an_error_of_the_command_is_raised_as_it_is(self):
        with self.assertRaisesRegex(myelin.MyelinError, "medain"):
            async with Training({"w": np.zeros(1)}, workers=1, epochs=3, average="medain"):
                pass

    async def test_a_refusal_ends_worker_and_training_which_then_goes_on_with_a_large_model(self):
        home = self.enterContext(tempfile.TemporaryDirectory())
        first = {"count": np.array(0), "half": np.zeros(1, "f2"), "large": np.arange(5_000_000, dtype="f4")}

        def spoil(task):
            update = add_one(task)
            return update if task.round == 1 else Update({**update.weights, "half": np.array([1e9])}, 5)

        async with Training(first, workers=1, rounds=2, home=home) as training:
            with self.assertRaisesRegex(myelin.MyelinError, 'round 2 was refused: the tensor "half"'):
                await worker(training.tokens[0], spoil)
            with self.assertRaisesRegex(myelin.MyelinError, 'LEARNING_SWARM_FAILED.*"half"'):
                _ = [result async for result in training]
        with self.assertRaisesRegex(myelin.MyelinError, "other tensors"):
            async with Training({"w": np.zeros(1)}, workers=1, rounds=2, home=home):
                pass
        async with Training(first, workers=1, rounds=2, home=home) as training:
            await worker(training.tokens[0], add_one)
            self.assertEqual([result.round async for result in training], [0, 1, 2])
        for name, value in training.weights().items():
            np.testing.assert_array_equal(value, first[name] + 2, strict=True)

    async def test_a_round_names_the_worker_that_has_failed_but_not_its_data(self):
        def fail(_task):
            raise KeyError("a patient")

        async with Training({"w": np.zeros(1)}, workers=2, rounds=1) as training:
            working = map(worker, training.tokens, (add_one, fail))
            ends = await asyncio.gather(*working, return_exceptions=True)
            last = [result async for result in training][-1]
        self.assertEqual([type(end) for end in ends], [type(None), KeyError])
        self.assertEqual((last.updates, last.missing, last.unmeasured), (1, 1, 1))
        self.assertEqual(list(last.reasons.values()), ["has failed: KeyError"])
        self.assertEqual(training.weights()["w"].tolist(), [1])

    async def test_a_private_training_gives_the_weighted_mean(self):
        first = {"count": np.array(0), "half": np.zeros(2, "f2"), "w": np.zeros(3, "f4")}

        def site(token, step, rows):
            def train(task):
                return Update({name: value + step for name, value in task.tensors.items()}, rows)

            return worker(
                token, train, evaluate=lambda _: Measurement(rows, {"loss": step}), private=step == 1
            )

        async with Training(first, workers=3, rounds=1, private=True) as training:
            await asyncio.gather(*map(site, training.tokens, (1, 2, 8), (4, 2, 2)))
            last = [result async for result in training][-1]
        self.assertEqual((last.updates, last.metrics), (3, {"loss": 3}))
        for name, value in training.weights().items():
            np.testing.assert_array_equal(value, first[name] + 3, strict=True)

    async def test_a_budget_adds_noise_and_a_worker_keeps_to_its_own_demands(self):
        account = self.enterContext(tempfile.TemporaryDirectory())
        first = {"count": np.array(0), "w": np.zeros(4000, "f4")}
        plan = {"epsilon": 8, "noise": 2, "clip": 0.5}
        async with Training(first, workers=2, rounds=2, **plan) as training:
            strict = worker(training.tokens[0], add_one, private=True)
            thrifty = worker(training.tokens[1], add_one, epsilon=2.5, account=account)
            ends = await asyncio.gather(strict, thrifty, return_exceptions=True)
            with self.assertRaisesRegex(myelin.MyelinError, "before round 1.*exceed the budget of this"):
                await anext(aiter(training))
        self.assertIn("insists on secure aggregation", str(ends[0]))
        self.assertIn("exceed the budget of this worker", str(ends[1]))
        async with Training(first, workers=1, rounds=1, **plan) as training:
            await worker(training.tokens[0], add_one, epsilon=2.5, account=account)
            rounds = [result async for result in training]
        self.assertAlmostEqual(rounds[-1].epsilon, 2, delta=0.1)
        self.assertAlmostEqual(training.weights()["w"].std(), 2, delta=0.2)
        self.assertEqual(training.weights()["count"], 0)

    async def test_noise_does_not_part_tied_weights(self):
        class Tensor(np.ndarray):
            """Has what a tensor of PyTorch says about its memory."""

            device = "cpu"

            def data_ptr(self):
                return self.ctypes.data

            def stride(self):
                return self.strides

        shared, alike = np.zeros(9, "f4").view(Tensor), np.zeros(9, "f4").view(Tensor)
        first = {"embedding": shared, "head": shared[:], "alike": alike}
        first |= dict.fromkeys(["array", "same"], np.zeros(9, "f4"))
        async with Training(first, workers=1, rounds=1, epsilon=8) as training:
            await worker(training.tokens[0], add_one)
            async for _ in training:
                pass
        weights = training.weights()
        self.assertEqual(weights["embedding"].tolist(), weights["head"].tolist())
        self.assertNotEqual(weights["embedding"].tolist(), weights["alike"].tolist())
        self.assertEqual(weights["array"].tolist(), weights["same"].tolist())

    async def test_a_round_names_a_metric_that_is_nan_and_a_used_token_gets_advice(self):
        async with Training({"w": np.zeros(1)}, workers=1, rounds=1) as training:
            async with myelin.Agent() as first:
                await first.join(training.tokens[0], roles=["coordinator"])
                with self.assertRaisesRegex(myelin.MyelinError, r"Agent\(home="):
                    await worker(training.tokens[0], add_one)
                found = Measurement(1, {"loss": float("nan"), "accuracy": 1})
                await work(first, training.tokens[0], add_one, evaluate=lambda _: found)
            last = [result async for result in training][-1]
        self.assertEqual((last.unmeasured, last.metrics), (1, {"accuracy": 1}))
        self.assertIn("no usable value for loss", str(last.reasons))

    async def test_a_training_ends_with_its_killed_program_and_says_what_differs_at_the_next_start(self):
        home = self.enterContext(tempfile.TemporaryDirectory())
        source = f"""
import asyncio, numpy
from myelin.training import Training
async def main():
    async with Training({{"w": numpy.zeros(1)}}, workers=1, epsilon=8, home={home!r}):
        print(flush=True)
        await asyncio.Event().wait()
asyncio.run(main())
"""
        folder = str(Path(myelin.__file__).parent.parent)
        paths = os.pathsep.join([folder, os.environ.get("PYTHONPATH", "")])
        pipes = {"stdout": asyncio.subprocess.PIPE, "stderr": asyncio.subprocess.PIPE}
        program = await asyncio.create_subprocess_exec(
            sys.executable, "-c", source, env={**os.environ, "PYTHONPATH": paths}, **pipes
        )
        await program.stdout.readline()
        program.kill()
        # The command has the same standard error, which closes when both have ended.
        await asyncio.wait_for(program.communicate(), 120)

        async def start():
            # A process closes its files a moment before it has ended.
            while True:
                try:
                    async with Training({"w": np.ones(1)}, workers=1, home=home):
                        return
                except myelin.MyelinError as error:
                    if error.code != "CLI_HOME":
                        raise

        with (
            self.assertLogs("myelin", "WARNING") as logs,
            self.assertRaisesRegex(myelin.MyelinError, "--epsilon was 8 and is now left out"),
        ):
            await asyncio.wait_for(start(), 120)
        self.assertIn("goes on from its stored weights", logs.output[0])


if __name__ == "__main__":
    unittest.main()
