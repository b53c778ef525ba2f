"""Many sites take part in a training from one program."""

import asyncio
import os
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import myelin
from myelin._child import until

try:
    import numpy as np

    from myelin.simulation import simulate
    from myelin.swarm import Measurement, Update, work
    from myelin.training import Training
except ImportError:
    np = None

_KILLED = """
import asyncio, sys, time
from myelin.simulation import simulate

def train(task, site):
    print("training", flush=True)
    time.sleep(120)

asyncio.run(simulate(sys.argv[1:], train))
"""


def first_weights():
    """They are too large for a message, so they travel in streams."""
    return {"w": np.linspace(0, 1, 300_000, dtype="f4"), "frozen": np.ones(1000, "f4")}


def step(tensors, index):
    return {**tensors, "w": tensors["w"] * np.float32(0.5) + np.float32(index)}


def train(task, site):
    return Update(step(task.tensors, site.index), examples=1 + site.index)


def measure(task, index):
    return Measurement(1 + index, {"last": float(task.tensors["w"][-1]) + index})


async def real_site(token, index):
    async with myelin.Agent() as agent:
        await work(
            agent,
            token,
            lambda task: Update(step(task.tensors, index), examples=1 + index),
            evaluate=lambda task: measure(task, index),
        )


async def real_sites(tokens):
    await asyncio.gather(*(real_site(token, index) for index, token in enumerate(tokens)))


async def outcome(sites, **options):
    async with Training(first_weights(), workers=3, rounds=2, **options) as training:
        await asyncio.wait_for(sites(training.tokens), 120)
        return [result async for result in training], training.weights()


def processes_with(folder):
    """The processes of simulations that have this temporary folder."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        try:
            words, variables = ((process / name).read_bytes().split(b"\0") for name in ("cmdline", "environ"))
        except OSError:
            continue
        if b"simulate" in words and f"TMPDIR={folder}".encode() in variables:
            found.append(int(process.name))
    return found


@unittest.skipIf(np is None, "NumPy is not installed")
class Simulation(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, TMPDIR=str(self.folder)))

    def leftovers(self):
        return [*self.folder.glob("myelin-sites-*"), *processes_with(self.folder)]

    async def test_sites_that_share_a_model_give_the_results_of_real_ones(self):
        model, names = first_weights(), {}

        def train_shared(task, site):
            names[site.index] = site.name
            for name, value in step(task.tensors, site.index).items():
                model[name][:] = value
            time.sleep(0.05)
            return Update(model, examples=1 + site.index)

        async def evaluate(task, site):
            return measure(task, site.index)

        for private in (False, True):
            with self.subTest(private=private):
                wanted, weights = await outcome(real_sites, private=private)
                results, found = await outcome(
                    lambda tokens, private=private: simulate(
                        tokens, train_shared, evaluate=evaluate, private=private
                    ),
                    private=private,
                )
                self.assertEqual([(one.updates, one.missing) for one in results], [(0, 0), (3, 0), (3, 0)])
                for result, real in zip(results, wanted, strict=True):
                    self.assertAlmostEqual(result.metrics["last"], real.metrics["last"], delta=1e-12)
                for name, value in weights.items():
                    np.testing.assert_array_equal(found[name], value)
                self.assertEqual(self.leftovers(), [])
        self.assertEqual(names, {0: "site-0", 1: "site-1", 2: "site-2"})

    async def test_sites_add_the_noise_of_real_ones_and_each_keeps_its_account(self):
        account = self.folder / "accounts"

        def sites(tokens):
            return simulate(tokens, train, private=True, epsilon=8, fellows="all", account=account)

        wanted, weights = await outcome(real_sites, private=True, epsilon=8, max_noise=10)
        results, found = await outcome(sites, private=True, epsilon=8, max_noise=10)
        self.assertEqual([one.epsilon for one in results], [one.epsilon for one in wanted])
        noise, real = (np.std(one["w"] - first_weights()["w"]) for one in (found, weights))
        self.assertGreater(real, 0.1)
        self.assertAlmostEqual(noise / real, 1, delta=0.02)
        self.assertEqual(sorted(one.name for one in account.iterdir()), ["site-0", "site-1", "site-2"])
        with self.assertRaisesRegex(myelin.MyelinError, "budget"):
            await outcome(sites, private=True, epsilon=8, max_noise=10)

    async def test_a_demand_refuses_a_training_that_hides_less(self):
        with self.assertRaisesRegex(myelin.MyelinError, "insists on secure aggregation"):
            await outcome(lambda tokens: simulate(tokens, train, private=True))

    async def test_no_result_is_sent_while_a_site_waits_for_its_turn(self):
        sent = []

        def slow(task, site):
            time.sleep(0.7)
            sent.append(sum("accepted" in line for line in logs.output))
            return train(task, site)

        with self.assertLogs("myelin", "INFO") as logs:
            await outcome(lambda tokens: simulate(tokens, slow))
        self.assertEqual(sent, [0, 0, 0, 3, 3, 3])

    async def test_functions_run_in_parallel_if_you_say_so(self):
        together = asyncio.Barrier(3)

        async def meet(task, site):
            await together.wait()
            return train(task, site)

        results, _ = await outcome(lambda tokens: simulate(tokens, meet, parallel=3))
        self.assertEqual(results[-1].updates, 3)

    async def test_an_exception_ends_all_sites_and_names_its_own(self):
        called = []

        def fail(task, site):
            called.append(site.name)
            raise KeyError("no data")

        with self.assertRaises(KeyError) as raised:
            await outcome(lambda tokens: simulate(tokens, fail))
        self.assertEqual(len(called), 1)
        self.assertEqual(raised.exception.__notes__, [f"in the simulated site {called[0]}"])
        self.assertEqual(self.leftovers(), [])

    async def test_mistakes_show_before_a_token_is_used(self):
        mistakes = [
            (ValueError, "list of 1 to", ("token", train), {}),
            (ValueError, "list of 1 to", ([], train), {}),
            (ValueError, "its own token", (["a", "a"], train), {}),
            (ValueError, "parallel", (["a"], train), {"parallel": 0}),
            (ValueError, "fellows", (["a"], train), {"fellows": "everyone"}),
            (TypeError, "task and site", (["a"], lambda task: None), {}),
            (myelin.MyelinError, "epsilon", (["a"], train), {"epsilon": -1, "account": self.folder}),
            (myelin.MyelinError, "needs an account", (["a"], train), {"epsilon": 8}),
        ]
        for kind, text, given, options in mistakes:
            with self.subTest(text), self.assertRaisesRegex(kind, text):
                await simulate(*given, **options)
        self.assertEqual(self.leftovers(), [])

    async def test_nothing_is_left_of_a_simulation_that_is_cancelled_as_it_starts(self):
        starting = asyncio.create_task(simulate([str(site) for site in range(1000)], train))
        self.assertTrue(await until(lambda: any(self.folder.glob("myelin-sites-*")), 60))
        starting.cancel()
        await asyncio.wait([starting])
        self.assertEqual(self.leftovers(), [])

    @unittest.skipIf(sys.platform != "linux", "it looks for processes in /proc")
    async def test_nothing_is_left_of_a_program_that_is_killed(self):
        async with Training(first_weights(), workers=2) as training:
            words = [sys.executable, "-c", _KILLED, *training.tokens]
            program = await asyncio.create_subprocess_exec(*words, stdout=asyncio.subprocess.PIPE)
            try:
                self.assertEqual(await asyncio.wait_for(program.stdout.readline(), 120), b"training\n")
                self.assertEqual(len(processes_with(self.folder)), 1)
            finally:
                program.send_signal(signal.SIGKILL)
                await program.wait()
            await until(lambda: not self.leftovers(), 30)
            self.assertEqual(self.leftovers(), [])
