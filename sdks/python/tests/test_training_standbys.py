"""A training in PyTorch goes on when the process of its coordinator is killed."""

import asyncio
import contextlib
import copy
import unittest

import myelin

try:
    import torch

    from myelin.swarm import Task, Update, work
    from myelin.training import Training
except ImportError:
    torch = None

ROUNDS = 3


def step(model: torch.nn.Module, rows: torch.Tensor) -> None:
    optimizer = torch.optim.SGD(model.parameters(), lr=0.1)
    optimizer.zero_grad()
    (model(rows) - 1).square().mean().backward()
    optimizer.step()


@unittest.skipIf(torch is None, "PyTorch is not installed")
class Standbys(unittest.IsolatedAsyncioTestCase):
    async def test_a_standby_finishes_the_training_with_the_weights_of_an_undisturbed_one(self) -> None:
        torch.manual_seed(1)
        # Its checkpoint is too large for the log of the cluster.
        first, rows = torch.nn.Linear(600, 600), torch.randn(8, 600)
        expected, local = copy.deepcopy(first), copy.deepcopy(first)
        for _ in range(ROUNDS):
            step(expected, rows)
        trained, confirmed = [], []

        def train(task: Task) -> Update:
            trained.append(task.round)
            if task.round == 2:
                leader._process.kill()
            local.load_state_dict({name: torch.from_numpy(one) for name, one in task.tensors.items()})
            step(local, rows)
            return Update(local.state_dict(), len(rows))

        async with contextlib.AsyncExitStack() as stack:
            terms = {"workers": 1, "rounds": ROUNDS}
            leader = await stack.enter_async_context(Training(first, standbys=2, **terms))
            standbys = [
                await stack.enter_async_context(Training(first, join=token, **terms))
                for token in leader.standby_tokens
            ]
            agent = await stack.enter_async_context(myelin.Agent(name="worker"))
            tokens = [training.tokens[0] for training in (leader, *standbys)]
            await asyncio.wait_for(work(agent, tokens, train, on_receipt=confirmed.append), 240)
            with self.assertRaisesRegex(myelin.MyelinError, "ended early"):
                _ = [result async for result in leader]
            self.assertEqual(len(standbys), 2)
            for training in standbys:
                self.assertEqual([result.round async for result in training], [0, 1, 2, 3])
                weights = {name: torch.from_numpy(one) for name, one in training.weights().items()}
                torch.testing.assert_close(weights, dict(expected.state_dict()))
        self.assertEqual(trained, [1, 2, 3])
        self.assertEqual([(one.round, one.updates) for one in confirmed], [(1, 1), (2, 1), (3, 1)])
