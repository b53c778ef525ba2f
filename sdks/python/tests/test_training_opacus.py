"""Privacy for each example with a model of PyTorch."""

import importlib.util
import itertools
import json
import logging
import tempfile
import unittest
from pathlib import Path

import myelin

HAS_OPACUS = all(map(importlib.util.find_spec, ("torch", "opacus")))
if HAS_OPACUS:
    import numpy as np
    import torch
    from opacus.utils.batch_memory_manager import BatchMemoryManager
    from torch import nn
    from torch.utils.data import DataLoader, SubsetRandomSampler, TensorDataset

    from myelin._private_task import PrivateTask
    from myelin.simulation import simulate
    from myelin.swarm import Measurement, Update
    from myelin.training import Training

    from .test_training_controls import run

PLAN = {"exampleClip": 2, "exampleNoise": 3, "exampleRate": 0.25, "exampleSteps": 4}


def data(count=400):
    inputs = torch.randn(count, 8)
    return TensorDataset(inputs, (inputs[:, 0] > 0).long())


def steps(model, optimizer, loader):
    for inputs, labels in loader:
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(inputs), labels).backward()
        optimizer.step()


@unittest.skipUnless(HAS_OPACUS, "Python lacks torch or opacus")
class OneTask(unittest.TestCase):
    def train(self, model, loop=steps, loader=None, plan=PLAN, rate=1.0):
        """Returns the change of all weights."""
        before = {name: one.numpy().copy() for name, one in model.state_dict().items()}
        self.plain = torch.optim.SGD(model.parameters(), rate)
        self.loader = loader or DataLoader(data(), 100)
        task = PrivateTask(plan, lambda: before, lambda _: None)
        try:
            loop(model, *task.begin(model, self.plain, self.loader, "mean", True))
            self.assertEqual(task.finish(model.state_dict()), len(self.loader.dataset))
        finally:
            task.close()
        return np.concatenate(
            [(one.numpy() - before[name]).ravel() for name, one in model.state_dict().items()]
        )

    def test_the_noise_is_that_of_the_plan_whatever_the_seed_of_the_program(self):
        changes = []
        for _ in range(2):
            torch.manual_seed(0)
            silent = DataLoader(TensorDataset(torch.zeros(400, 100), torch.zeros(400).long()), 7)
            changes.append(self.train(nn.Linear(100, 200, bias=False), loader=silent))
        # Four steps, each with noise of 3 times 2 on a batch of 100.
        self.assertAlmostEqual(changes[0].std() / (2 * 6 / 100), 1, delta=0.03)
        self.assertLess(abs(np.corrcoef(*changes)[0, 1]), 0.05)

    def test_one_example_moves_the_weights_by_its_clip_at_most(self):
        plan = {**PLAN, "exampleNoise": 1e-6, "exampleRate": 1, "exampleSteps": 1}
        for value, norm in ((1e6, 2), (float("inf"), 0)):
            inputs = torch.zeros(10, 8)
            inputs[0] = value
            model = nn.Linear(8, 2, bias=False)
            nn.init.zeros_(model.weight)
            change = self.train(
                model, loader=DataLoader(TensorDataset(inputs, torch.zeros(10).long())), plan=plan
            )
            self.assertAlmostEqual(10 * np.linalg.norm(change), norm, delta=1e-3)

    def test_class_weights_let_no_example_change_the_gradients_of_others(self):
        plan = {**PLAN, "exampleNoise": 1e-6, "exampleRate": 1, "exampleSteps": 1}
        loss = nn.CrossEntropyLoss(torch.tensor([1.0, 50.0]))

        def weighted(model, optimizer, loader):
            for inputs, labels in loader:
                loss(model(inputs), labels).backward()
                optimizer.step()

        sums = []
        for last_label in (0, 1):
            model, labels = nn.Linear(1, 2, bias=False), torch.tensor([0] * 99 + [last_label])
            nn.init.zeros_(model.weight)
            loader = DataLoader(TensorDataset(torch.ones(100, 1), labels))
            sums.append(100 * self.train(model, weighted, loader, plan))
        self.assertLessEqual(np.linalg.norm(sums[0] - sums[1]), 2 * plan["exampleClip"])
        self.assertAlmostEqual(float(loss(torch.zeros(1, 2), torch.tensor([1]))), np.log(2), delta=1e-6)

    def test_an_optimizer_with_momentum_from_before_is_refused(self):
        model, loader = nn.Linear(8, 2), DataLoader(data(), 100)
        for optimizer in (
            torch.optim.SGD(model.parameters(), 1, 0.9),
            torch.optim.Adagrad(model.parameters()),
        ):
            fresh = PrivateTask(PLAN, dict, print)
            fresh.begin(model, optimizer, loader, "mean", True)
            fresh.close()
            steps(model, optimizer, loader)
            with self.assertRaisesRegex(myelin.MyelinError, "make a new one for each task"):
                PrivateTask(PLAN, dict, print).begin(model, optimizer, loader, "mean", True)

    def test_a_frozen_batch_norm_keeps_its_statistics_and_the_model_can_train_again(self):
        model = nn.Sequential(nn.BatchNorm1d(8).requires_grad_(False), nn.Linear(8, 2).eval())
        for _ in range(2):
            self.train(model)
        self.assertEqual(model[0].running_mean.abs().sum(), 0)

    def test_empty_batches_and_batches_in_parts_count_as_steps(self):
        self.train(nn.Linear(8, 2), loader=DataLoader(data(1)))
        sizes = []

        def flattening(model, optimizer, loader):
            for inputs, labels in loader:
                sizes.append(len(inputs))
                steps(model, optimizer, [(inputs.view(inputs.size(0), -1), labels)])

        never = {**PLAN, "exampleNoise": 1e-6, "exampleRate": 1e-9, "exampleSteps": 4}
        task = PrivateTask(never, lambda: before, lambda _: None)
        model = nn.Linear(8, 2)
        before = {name: one.numpy().copy() for name, one in model.state_dict().items()}
        optimizer, loader = task.begin(
            model, torch.optim.SGD(model.parameters(), 1), DataLoader(data(1)), "sum", True
        )
        flattening(model, optimizer, itertools.islice(loader, 4))
        task.close()
        self.assertEqual(sizes, [2] * 4)
        np.testing.assert_allclose(model.weight.detach(), before["weight"], atol=1e-4)

        def in_parts(model, optimizer, loader):
            with BatchMemoryManager(
                data_loader=loader, max_physical_batch_size=16, optimizer=optimizer
            ) as parts:
                steps(model, optimizer, parts)

        self.train(nn.Linear(8, 2), in_parts)

    def test_a_model_trains_again_after_an_exception_in_a_pass(self):
        def failing(model, _, loader):
            model(torch.randn(7, 8))
            raise MemoryError

        model = nn.Sequential(nn.Linear(8, 8), nn.Linear(8, 2))
        with self.assertRaises(MemoryError):
            self.train(model, failing)
        self.train(model)

    def test_the_model_may_clear_the_gradients(self):
        def clearing(model, optimizer, loader):
            optimizer.zero_grad = model.zero_grad
            steps(model, optimizer, loader)

        self.train(nn.Linear(8, 2), clearing)

    def test_a_loop_that_the_account_does_not_describe_is_refused(self):
        def afterwards(model, optimizer, loader):
            steps(model, optimizer, loader)
            model.bias.data += loader.dataset[0][0][0]

        def beforehand(model, optimizer, loader):
            model.bias.data += 1
            steps(model, optimizer, loader)

        def in_between(model, optimizer, loader):
            for batch in loader:
                steps(model, optimizer, [batch])
                model.bias.data += 1

        loops = {
            "between two private steps": in_between,
            "had no noise": lambda model, _, loader: steps(model, self.plain, loader),
            "other examples": lambda model, optimizer, _: steps(model, optimizer, self.loader),
            "took more": lambda *parts: [steps(*parts), steps(*parts)],
            "took 1": lambda model, optimizer, loader: steps(model, optimizer, [next(iter(loader))]),
            "'bias' has changed outside": afterwards,
            "begin from other weights": beforehand,
        }
        for text, loop in loops.items():
            with self.subTest(text), self.assertRaisesRegex(myelin.MyelinError, text):
                self.train(nn.Linear(8, 2), loop)
        with self.assertRaisesRegex(myelin.MyelinError, "max_norm"):
            self.train(nn.Embedding(8, 2, max_norm=1))
        with self.assertRaisesRegex(myelin.MyelinError, "no sampler of its own"):
            self.train(nn.Linear(8, 2), loader=DataLoader(data(), sampler=SubsetRandomSampler([1])))
        with self.assertRaisesRegex(myelin.MyelinError, "Opacus cannot train this model: BatchNorm"):
            self.train(nn.Sequential(nn.BatchNorm1d(8), nn.Linear(8, 2)))


@unittest.skipUnless(HAS_OPACUS, "Python lacks torch or opacus")
class WholeTraining(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def model(self):
        body = nn.Linear(8, 8).requires_grad_(False)
        nn.init.eye_(body.weight)
        return nn.Sequential(body, nn.Linear(8, 2))

    def site(self, **options):
        model, examples, held_out = self.model(), data(2000), data(2000)

        def load(task):
            model.load_state_dict({name: torch.from_numpy(one) for name, one in task.tensors.items()})

        def train(task):
            load(task)
            optimizer = torch.optim.SGD(model.parameters(), 0.5)
            steps(model, *task.make_private(model, optimizer, DataLoader(examples, 40)))
            return Update(model.state_dict(), 1, loss=0.5)

        def evaluate(task):
            load(task)
            inputs, labels = held_out.tensors
            return Measurement(
                2000, {"accuracy": model(inputs).argmax(1) == labels, "one": np.ones(2000)}, {"one": 1}
            )

        return train, {"evaluate": evaluate, **options}

    async def test_sites_learn_and_measure_within_the_budget_with_and_without_masks(self):
        for private in (False, True):
            first, account = self.model(), self.folder / f"account-{private}"
            masks = {"private": True, "sum_bits": 32} if private else {}
            training = Training(first, workers=3, rounds=2, epsilon=4, per="example", **masks)
            careful = self.site(epsilon=4, per="example", account=account, private=private)
            *_, last = results = await run(training, careful, self.site(), self.site())
            self.assertGreater(last.metrics["accuracy"], 0.9)
            self.assertEqual((last.updates, last.loss, len(last.sites)), (3, None, 0 if private else 3))
            self.assertAlmostEqual(last.epsilon, 4, delta=0.01)
            self.assertTrue(all(0 < abs(result.metrics["one"] - 1) < 0.03 for result in results))
            np.testing.assert_array_equal(training.weights()["0.bias"], first[0].bias)
            uses = json.loads((account / "privacy-account.json").read_text())["uses"]
            self.assertEqual(sorted((use["rate"], use["steps"]) for use in uses), [(0.02, 100), (1, 3)])

    async def test_simulated_sites_share_one_model_and_a_sample_of_them_trains(self):
        train, options = self.site()
        plan = {"epsilon": 4, "per": "example", "private": True}
        async with Training(self.model(), workers=4, rounds=2, per_round=3, **plan) as training:
            functions = {"evaluate": lambda task, _: options["evaluate"](task)}
            await simulate(
                training.tokens, lambda task, _: train(task), **functions, **plan, account=self.folder
            )
            *_, last = [result async for result in training]
        self.assertEqual((last.round, last.updates, last.missing, last.unmeasured), (2, 3, 0, 0))
        self.assertGreater(last.metrics["accuracy"], 0.9)

    async def test_the_same_functions_train_without_a_budget(self):
        *_, last = await run(Training(self.model(), workers=1, rounds=1), self.site())
        self.assertEqual((last.metrics["one"], last.loss), (1, 0.5))
        self.assertGreater(last.metrics["accuracy"], 0.9)

    async def test_a_site_that_would_hide_less_gives_nothing(self):
        train, options = self.site()
        sites = {
            "has to call task.make_private": (lambda task: Update(task.tensors, 1), {}),
            "needs a value for each": (train, {"evaluate": lambda _: Measurement(9, {"accuracy": 0.5})}),
            "needs booleans or a bound": (
                train,
                {"evaluate": lambda _: Measurement(9, {"loss": np.ones(9)})},
            ),
            "before round 1.*for all its data": (train, {**options, "epsilon": 8, "account": self.folder}),
        }
        logging.disable(logging.WARNING)
        self.addCleanup(logging.disable, logging.NOTSET)
        for text, site in sites.items():
            with self.subTest(text), self.assertRaisesRegex(myelin.MyelinError, text):
                await run(Training(self.model(), workers=1, rounds=1, epsilon=4, per="example"), site)
