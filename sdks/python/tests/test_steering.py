"""A program steers its training, and its workers outlive their connections and their coordinator."""

import asyncio
import dataclasses
import json
import socket
import tempfile
import threading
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


def add_step(task):
    for value in task.tensors.values():
        value += task.values.get("step", 1)
    return Update(task.tensors, 5, loss=task.round / 2)


def free_address():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return f"/ip4/127.0.0.1/tcp/{probe.getsockname()[1]}"


@unittest.skipIf(np is None, "NumPy is not installed")
class Steering(unittest.IsolatedAsyncioTestCase):
    async def test_each_result_has_its_loss_and_its_weights_however_late_it_is_read(self):
        async with Training({"w": np.zeros(1)}, workers=1, rounds=3, values={"step": [1, 10]}) as training:
            await worker(training.tokens[0], add_step)
            results = []
            async for result in training:
                self.assertEqual(training.weights()["w"], result.weights()["w"])
                results.append(result)
                if result.round == 2:
                    break
            with self.assertLogs("myelin", "WARNING"):
                while training._Training__last.round < 3:
                    await asyncio.sleep(0.01)
                self.assertEqual(training.weights()["w"], 21)
        found = [(result.loss, result.weights()["w"][0]) for result in results]
        self.assertEqual(found, [(None, 0), (0.5, 1), (1, 11)])
        self.assertEqual(json.loads(json.dumps(dataclasses.asdict(results[1])))["loss"], 0.5)

    async def test_a_function_gives_the_values_and_an_ended_training_gets_more_rounds(self):
        home = self.enterContext(tempfile.TemporaryDirectory())

        def values(round, before):
            return {"step": np.float32(round + (before.weights()["w"][0] if before else 0))}

        for rounds in (2, 3):
            async with Training(
                {"w": np.zeros(1)}, workers=1, rounds=rounds, home=home, values=values
            ) as run:
                await worker(run.tokens[0], add_step)
                results = [result async for result in run]
        self.assertEqual([result.weights()["w"][0] for result in results[2:]], [1 + 3, 4 + 7])
        with self.assertRaisesRegex(myelin.MyelinError, "round 1 is of an earlier start"):
            results[1].weights()
        with self.assertRaisesRegex(myelin.MyelinError, "give --rounds above 3"):
            async with Training({"w": np.zeros(1)}, workers=1, rounds=3, home=home):
                pass

    async def test_values_hold_only_for_their_start_and_files_of_a_killed_program_are_removed(self):
        with tempfile.TemporaryDirectory() as home:
            left = Path(home, "myelin-rounds-0-left")
            left.mkdir()
            for rounds, values in ((1, {"step": 10}), (2, None)):
                async with Training(
                    {"w": np.zeros(1)}, workers=1, rounds=rounds, home=home, values=values
                ) as run:
                    await worker(run.tokens[0], add_step)
                    _ = [result async for result in run]
            self.assertFalse(left.exists())
        self.assertEqual(run.weights()["w"], 11)

    async def test_values_arrive_as_they_were_given(self):
        given, seen = {"float": 1.0, "int": 2**63 + 1, "empty": "", "flag": True, "text": "[1]"}, []

        def train(task):
            seen.append(task.values)
            return Update(task.tensors, 1)

        for values in (given, lambda *_: given):
            async with Training({"w": np.zeros(1)}, workers=1, rounds=1, values=values) as training:
                await worker(training.tokens[0], train)
        self.assertEqual([repr(sorted(one.items())) for one in seen], [repr(sorted(given.items()))] * 2)

    async def test_a_training_that_ends_early_has_the_weights_of_its_last_result_and_frees_its_workers(self):
        async with Training({"w": np.zeros(1)}, workers=1, rounds=1000) as training:
            working, rounds = asyncio.create_task(worker(training.tokens[0], add_step)), []
            async for result in training:
                rounds.append(result.round)
                if result.round == 2:
                    while training._Training__last.round < 5:
                        await asyncio.sleep(0.01)
                    training.end()
        await working
        self.assertEqual((rounds, training.weights()["w"]), ([0, 1, 2], 2))
        self.assertLess(training._Training__last.round, 1000)

    async def test_a_training_ends_early_while_it_waits_for_workers_or_values(self):
        async with Training({"w": np.zeros(1)}, workers=1) as training:
            training.end()
        self.assertEqual(training._process.returncode, 0)

        def values(round, _):
            if round == 3:
                training.end()
            return {}

        async with Training({"w": np.zeros(1)}, workers=1, values=values) as training:
            await worker(training.tokens[0], add_step)
        self.assertEqual((training._process.returncode, training.weights()["w"]), (0, 2))

    async def test_a_worker_that_is_back_before_its_coordinator_waits(self):
        home, site = (self.enterContext(tempfile.TemporaryDirectory()) for _ in range(2))
        options = {"workers": 1, "rounds": 1, "home": home, "listen": free_address()}
        async with myelin.Agent(site) as agent:
            async with Training({"w": np.zeros(1)}, **options) as training:
                token = training.tokens[0]
                await agent.join(token, roles=["coordinator"])
            with self.assertRaisesRegex(myelin.MyelinError, "TRANSPORT_REFUSED"):
                await worker(token, add_step)
            with self.assertLogs("myelin", "WARNING") as logs:
                working = asyncio.create_task(work(agent, token, add_step))
                while not (logs.output or working.done()):
                    await asyncio.sleep(0.01)
            async with Training({"w": np.zeros(1)}, **options):
                await asyncio.wait_for(working, 100)

    async def test_what_cannot_steer_is_refused_by_name(self):
        for options, message in (
            ({"quorum": 2}, "quorum must be .* from 1 to the 1 workers"),
            ({"values": {"rate": None}}, 'the value "rate" must be'),
            ({"compress": "top-k"}, "use one of 8-bit, 4-bit, sign"),
            ({"compress": "sign", "epsilon": 8}, "--compress does not work with --epsilon"),
        ):
            with self.subTest(message), self.assertRaisesRegex(myelin.MyelinError, message):
                async with Training({"w": np.zeros(1)}, workers=1, **options):
                    pass

    async def test_an_error_of_the_function_for_values_ends_the_training(self):
        with self.assertRaises(ZeroDivisionError):
            async with Training({"w": np.zeros(1)}, workers=1, values=lambda *_: 1 / 0) as training:
                working = asyncio.create_task(worker(training.tokens[0], add_step))
                self.addCleanup(working.cancel)
                _ = [result async for result in training]

    async def test_tensors_are_a_writable_copy_at_every_size_and_ties_may_part(self):
        def evaluate(task):
            for value in task.tensors.values():
                value *= 0
            return Measurement(1, {})

        def train(task):
            task.tensors["head"] += task.round - 1
            task.progress(0.5)
            return Update(task.tensors, 1)

        for size in (3, 50_000, 1_500_000):
            tied, seen = np.arange(size, dtype="f4"), []
            first = {"embedding": tied, "head": tied, "frozen": -tied}
            async with Training(first, workers=1, rounds=3, on_progress=seen.append) as training:
                await worker(training.tokens[0], train, evaluate=evaluate)
                _ = [result async for result in training]
            for name, value in training.weights().items():
                np.testing.assert_array_equal(value, first[name] + 3 * (name == "head"), strict=True)
            self.assertIn((1, "working", 0.5), [(one.round, one.doing, one.share) for one in seen])

    async def test_compressed_changes_add_up_to_the_whole_ones(self):
        change = 0.01 * np.sin(np.arange(301 * 333, dtype="f4")).reshape(301, 333)
        first = {"w": np.ones_like(change), "mask": np.full((16, 16), -np.inf, "f4")}
        for compress, most in (("8-bit", 1e-4), ("4-bit", 2e-3), ("sign", 0.05)):
            async with Training(first, workers=1, rounds=20, compress=compress) as training:
                await worker(
                    training.tokens[0], lambda t: Update({**t.tensors, "w": t.tensors["w"] + change}, 1)
                )
                _ = [result async for result in training]
            error = abs(training.weights()["w"] - 1 - 20 * change).max()
            self.assertTrue(most / 10 < error < most, f"{compress}: {error}")

    async def test_changes_that_16_bits_lose_get_a_warning(self):
        first = {"w": np.ones(100, "f2")}
        with self.assertLogs("myelin", "WARNING") as logs:
            async with Training(first, workers=1, rounds=2) as training:
                await worker(
                    training.tokens[0], lambda task: Update({"w": task.tensors["w"] + np.ones(100) / 1e4}, 1)
                )
                _ = [result async for result in training]
        self.assertEqual(sum("too small for F16" in line for line in logs.output), 1)

    async def test_results_outlive_a_restart_of_the_coordinator(self):
        home, listen = self.enterContext(tempfile.TemporaryDirectory()), free_address()
        trained, has_begun, is_back = [], threading.Event(), threading.Event()
        self.addCleanup(is_back.set)
        has_counted = asyncio.Event()

        def site(token, is_slow):
            def train(task):
                trained.append((is_slow, task.shard))
                if is_slow:
                    has_begun.set()
                    is_back.wait(100)
                return Update({"w": task.tensors["w"] + 4 * is_slow}, 1)

            return worker(
                token, train, on_verdict=lambda verdict: verdict == "accepted" and has_counted.set()
            )

        def start():
            return Training({"w": np.zeros(2_000_000, "f4")}, workers=2, rounds=1, home=home, listen=listen)

        async with start() as training:
            sites = asyncio.gather(*map(site, training.tokens, (False, True)))
            await asyncio.wait_for(has_counted.wait(), 100)
            await asyncio.to_thread(has_begun.wait, 100)
        async with start() as training:
            is_back.set()
            last = [result async for result in training][-1]
        await sites
        self.assertEqual((last.updates, len(trained), set(last.weights()["w"])), (2, 2, {2}))


if __name__ == "__main__":
    unittest.main()
