"""What a site's home records, and the controls of an experiment."""

import asyncio
import csv
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import myelin
from myelin import _runtime

try:
    import numpy as np

    from myelin.swarm import Measurement, Update, work
    from myelin.training import Training
except ImportError:
    np = None


def adding(step, examples=1):
    return lambda task: Update({name: one + step for name, one in task.tensors.items()}, examples, step)


async def run(training, *sites):
    """Each site is a function to train with, and further options."""

    async def site(at, token, train, options):
        options = dict(options)
        async with myelin.Agent(options.pop("home", None), name=f"site-{at}") as agent:
            await work(agent, token, train, **options)

    async with training:
        all_sites = zip(training.tokens, sites, strict=True)
        working = [site(at, token, *one) for at, (token, one) in enumerate(all_sites)]
        ends = asyncio.gather(*working, return_exceptions=True)
        try:
            results = [result async for result in training]
        finally:
            errors = [error for error in await ends if error is not None]
    assert not errors, errors
    return results


@unittest.skipIf(np is None, "NumPy is not installed")
class Controls(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.first = Path(folder.name), {"w": np.zeros(4, "f4")}

    def command(self, *words):
        words = [*_runtime.command(), "learn", *words, "--home", str(self.folder / "training")]
        return subprocess.run(words, env=_runtime.environment(), capture_output=True, text=True).stdout

    async def test_a_budget_holds_for_all_trainings_of_a_home(self):
        home = self.folder / "site"

        def once(**options):
            training = Training(self.first, workers=1, rounds=2, epsilon=8)
            return run(training, (adding(0), {"home": home, "epsilon": 8, **options}))

        with self.assertNoLogs("myelin", "WARNING"):
            await once()
        before = (home / "privacy-account.json").read_bytes()
        for options in ({}, {"account": home}):
            with self.assertRaisesRegex(myelin.MyelinError, r"before round 1.*8\.00 of 8 is spent.*site-0"):
                await once(**options)
        self.assertEqual((home / "privacy-account.json").read_bytes(), before)
        async with myelin.Agent() as agent:
            with self.assertRaisesRegex(myelin.MyelinError, "epsilon needs an account"):
                await work(agent, "token", adding(0), epsilon=8)

    async def test_a_tracker_that_is_down_gets_its_rounds_later(self):
        class Writer:
            def __init__(self):
                self.failures, self.rounds = 2, []

            def add_scalar(self, name, _, step):
                self.failures -= 1
                if self.failures >= 0:
                    raise OSError("503")
                self.rounds += [step] if name == "updates" else []

            def flush(self):
                pass

        with self.assertLogs("myelin", "WARNING") as logs:
            await run(Training(self.first, workers=1, rounds=2, log_to=(writer := Writer())), (adding(1), {}))
        self.assertEqual((writer.rounds, len(logs.output)), ([0, 1, 2], 1))

    async def test_the_figures_of_each_site_reach_results_status_export_and_logs(self):
        class Writer:
            def __init__(self):
                self.scalars = {}

            def add_scalar(self, name, value, step):
                self.scalars[name, step] = value

            def flush(self):
                pass

        def site(right):
            def train(task):
                return Update(task.tensors, 5, 0.5, {"accuracy": 0.75})

            return train, {"evaluate": lambda _: Measurement(8, {"accuracy": np.arange(8) < right})}

        writer = Writer()
        training = Training(self.first, workers=2, rounds=1, home=self.folder / "training", log_to=writer)
        last = (await run(training, site(8), site(1)))[-1]
        weak = last.sites[1]
        self.assertEqual((weak.name, weak.metrics, weak.examples), ("site-1", {"accuracy": 0.125}, 8))
        self.assertEqual((weak.loss, weak.train_metrics, weak.train_examples), (0.5, {"accuracy": 0.75}, 5))
        self.assertEqual(writer.scalars["evaluate/accuracy", 1], 0.5625)
        self.assertEqual(writer.scalars["evaluate-accuracy/site-1", 1], 0.125)
        self.assertRegex(self.command("status"), r"site-1 .* 12\.5 %")
        self.assertEqual(len(json.loads(self.command("status", "--json"))["results"][1]["sites"]), 2)
        self.command("export", str(self.folder / "sites.csv"), "--by-site")
        rows = list(csv.reader((self.folder / "sites.csv").read_text().splitlines()))
        self.assertIn(["1", "site-1", weak.id, "evaluate", "8", "accuracy", "0.125"], rows)
        self.command("export", str(self.folder / "model.safetensors"))
        self.assertNotRegex((self.folder / "model.safetensors").read_bytes(), rb"site-1|0\.125")
        await run(Training(self.first, workers=2, rounds=2, home=self.folder / "training"), site(8), site(2))
        results = json.loads(self.command("status", "--json"))["results"]
        self.assertEqual([len(result["sites"]) for result in results], [2, 2, 2])

    async def test_a_function_replaces_the_mean(self):
        seen = []

        def largest(round, before, updates):
            seen.append((round, float(before["w"][0]), {(one.name, one.examples) for one in updates}))
            return {"w": np.max([one.weights()["w"] for one in updates], axis=0)}

        home = self.folder / "training"
        training = Training(self.first, workers=2, rounds=2, aggregate=largest, home=home)
        await run(training, (adding(1, 100), {}), (adding(5, 1), {}))
        sites = {("site-0", 100), ("site-1", 1)}
        self.assertEqual((training.weights()["w"][0], seen), (10, [(1, 0, sites), (2, 5, sites)]))
        self.assertFalse((home / "aggregation").exists())
        with self.assertRaisesRegex(myelin.MyelinError, "--aggregate was set"):
            await run(Training(self.first, workers=2, rounds=3, home=home))

    async def test_such_a_function_gets_only_the_mean_of_a_private_training(self):
        async def doubled(_round, _before, updates):
            self.assertEqual([(one.name, one.examples) for one in updates], [(None, 6)])
            return {"w": 2 * updates[0].weights()["w"]}

        training = Training(self.first, workers=3, rounds=1, aggregate=doubled, private=True)
        results = await run(training, *((adding(step, 2), {}) for step in (1, 2, 6)))
        self.assertEqual((training.weights()["w"][0], results[-1].sites), (6, []))

    async def test_unusable_weights_of_such_a_function_end_the_training(self):
        broken = {"w": np.full(4, np.nan, "f4")}
        with self.assertRaisesRegex(myelin.MyelinError, 'aggregation of round 1.*"w" contains NaN'):
            await run(Training(self.first, workers=1, aggregate=lambda *_: broken), (adding(1), {}))

    async def test_an_exception_of_such_a_function_is_raised(self):
        training = Training(self.first, workers=1, aggregate=lambda *_: 1 / 0)
        with self.assertRaises(ZeroDivisionError):
            async with training, myelin.Agent() as agent:
                working = asyncio.create_task(work(agent, training.tokens[0], adding(1)))
                self.addCleanup(working.cancel)
                await asyncio.wait_for(anext(result async for result in training if result.round), 20)

    async def test_a_training_can_end_while_it_aggregates(self):
        async def ending(_round, before, _updates):
            training.end()
            await asyncio.sleep(0.5)
            return before

        training = Training(self.first, workers=1, aggregate=ending)
        await run(training, (adding(1), {}))
        self.assertEqual(training.weights()["w"][0], 0)

    async def test_frozen_weights_stay_whatever_a_site_returns(self):
        first = {"body.0": np.ones(4, "f4"), "body.1": np.ones(4, "f4"), "head": np.zeros(4, "f4")}

        def mean(_round, before, updates):
            return {name: np.mean([one.weights()[name] for one in updates], axis=0) for name in before}

        def only_head(task):
            return Update({"head": task.tensors["head"] + 4}, 1)

        training = Training(first, workers=2, rounds=1, frozen=["body.*"], server_rate=0.5, aggregate=mean)
        with self.assertLogs("myelin", "WARNING") as logs:
            await run(training, (adding(2), {}), (only_head, {}))
        self.assertEqual([line.count("body.0") for line in logs.output], [1, 1])
        found = {name: one[0] for name, one in training.weights().items()}
        self.assertEqual(found, {"body.0": 1, "body.1": 1, "head": 1.5})
        with self.assertRaisesRegex(myelin.MyelinError, "names no tensor"):
            await run(Training(first, workers=1, frozen=["bodi.*"]))
