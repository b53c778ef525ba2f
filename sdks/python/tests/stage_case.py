"""What the tests of stages share: two agents, and a tiny model."""

import importlib.util
import time
import unittest

from myelin.sync import Agent

HAS_TORCH = importlib.util.find_spec("torch") is not None
HAS_TRAINER = all(map(importlib.util.find_spec, ("torch", "transformers", "accelerate")))
if HAS_TORCH:
    import torch
    from torch import nn

    from myelin.stages import RemoteModule, serve

LOOPBACK = "/ip4/127.0.0.1/tcp/0"


def tiny():
    """Its middle is what a stage serves."""
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(4, 8), nn.Sequential(nn.Linear(8, 8), nn.Tanh()), nn.Linear(8, 1))


def loss_of(model, seed=0):
    x = torch.randn(16, 4, generator=torch.Generator().manual_seed(seed))
    return nn.functional.mse_loss(model(x).float(), x[:, :1])


def sgd(module, **options):
    return torch.optim.SGD(module.parameters(), 0.1, **options)


def assert_same_weights(one, other):
    torch.testing.assert_close(one.state_dict(), other.state_dict(), rtol=0, atol=1e-5)


class StageCase(unittest.TestCase):
    """Bob serves, and Alice calls."""

    @classmethod
    def setUpClass(cls):
        torch.set_num_threads(1)
        cls.bob = cls.enterClassContext(Agent(name="bob", listen=LOOPBACK))
        cls.alice = cls.enterClassContext(Agent())
        cls.alice.join(cls.bob.invite(roles=["member"]), roles=["member"])

    def serve(self, module, name="part", **options):
        self.stage = self.enterContext(serve(self.bob, name, module, **options))

    def split(self, agent=None, **options):
        """The tiny model, with the stage in its middle."""
        model = tiny()
        model[1] = RemoteModule(agent or self.alice, "bob", "part", **options)
        return model

    def other_caller(self):
        agent = self.enterContext(Agent())
        agent.join(self.bob.invite(roles=["member"]), roles=["member"])
        return agent

    def assert_soon(self, condition):
        deadline = time.monotonic() + 10
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)
