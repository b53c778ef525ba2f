"""Modules that other agents serve, compared with the same modules here."""

import asyncio
import collections
import copy
import gc
import importlib.util
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import myelin
from myelin import MyelinError
from myelin._kept import Kept
from myelin.sync import Agent

HAS_TORCH = importlib.util.find_spec("torch") is not None
if HAS_TORCH:
    import torch
    from torch import nn
    from torch.testing import assert_close

    from myelin import _stage_values
    from myelin.stages import RemoteModule, StageLost, serve

LOOPBACK = "/ip4/127.0.0.1/tcp/0"
POLICY = """
[roles.member]
sends = ["*"]
receives = ["*"]
capabilities = ["forward-propagation", "backpropagation"]
[roles.reader]
sends = ["*"]
receives = ["*"]
subscribes = true
capabilities = ["forward-propagation"]
[roles.nothing]
sends = ["*"]
receives = ["*"]
subscribes = true
"""


def layers():
    torch.manual_seed(1)
    return nn.Sequential(nn.ReLU(inplace=True), nn.Linear(4, 8), nn.Tanh(), nn.Linear(8, 4))


def batch(rows=3):
    return torch.randn(rows, 4, requires_grad=True)


def module_of(function):
    module = nn.Linear(4, 4)
    module.forward = lambda *args, **kwargs: function(module, *args, **kwargs)
    return module


def assert_same_gradients(one, other):
    assert_close([p.grad for p in one.parameters()], [p.grad for p in other.parameters()])


class WithoutTorch(unittest.TestCase):
    def test_the_package_loads_neither_torch_nor_numpy(self):
        program = "import sys; sys.modules.update(torch=None, numpy=None); import myelin, myelin.sync"
        subprocess.run([sys.executable, "-c", program], check=True)

    def test_the_caller_that_keeps_the_most_gives_way(self):
        kept = Kept(4, 100)
        for caller, id, size in (("a", "1", 10), ("b", "1", 40), ("b", "2", 40), ("a", "2", 20)):
            self.assertTrue(kept.put(caller, id, id, size))
        self.assertEqual([kept.get(*key) for key in ("a1", "b1", "b2", "a2")], ["1", None, "2", "2"])
        self.assertFalse(kept.put("a", "3", "3", 101))
        for id in "345":
            kept.put("a", id, id)
        self.assertEqual((kept.count, kept.bytes, kept.get("b", "2")), (4, 40, "2"))


@unittest.skipUnless(HAS_TORCH, "Python lacks torch")
class Stages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        torch.set_num_threads(1)
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.folder / "policy.toml").write_text(POLICY)
        settings = {"access.policyFile": str(cls.folder / "policy.toml")}
        cls.bob = cls.enterClassContext(Agent(name="bob", listen=LOOPBACK, settings=settings))
        cls.alice = cls.enterClassContext(Agent(cls.folder / "alice"))
        cls.alice.join(cls.bob.invite(roles=["member"]), roles=["member"])

    def served(self, module, name="part", **options):
        self.stage = self.enterContext(serve(self.bob, name, module, weights="private", **options))
        return RemoteModule(self.alice, "bob", name)

    def trained(self, module, **options):
        return self.served(module, optimizer=torch.optim.SGD(module.parameters(), 0.1), **options)

    def test_training_with_batches_in_flight_equals_that_of_a_local_model(self):
        there, here = layers(), layers()
        remote, optimizer = self.trained(there), torch.optim.SGD(here.parameters(), 0.1)
        for _ in range(2):
            inputs = [batch() for _ in range(4)]
            with ThreadPoolExecutor(4) as pool:
                outputs = list(pool.map(remote, inputs))
            self.assertEqual(self.stage.kept_batches, 4)
            for x, y in reversed(list(zip(inputs, outputs, strict=True))):
                y.relu_().square().sum().backward()
                same = x.detach().requires_grad_()
                here(same * 1).relu().square().sum().backward()
                assert_close(x.grad, same.grad)
            assert_same_gradients(there, here)
            remote.step()
            optimizer.step()
            optimizer.zero_grad()
            assert_close(there.state_dict(), here.state_dict())
        self.assertEqual((self.stage.kept_batches, self.stage.kept_bytes), (0, 0))

    def test_keywords_masks_and_nested_results_pass(self):
        pair = collections.namedtuple("pair", "left right")

        def forward(self, x, *, mask, scale=1.0, extra=None):
            y = (x @ self.weight).masked_fill(~mask, 0) * scale
            return {"pair": pair(y, y.argmax(-1)), 2: [extra, "text", x.sum()], "unused": self.bias * 2}

        there = module_of(forward)
        here, remote = nn.Linear(4, 4), self.served(there)
        here.load_state_dict(there.state_dict())
        x, options = batch(), {"mask": torch.tensor([True, False, True]).view(3, 1), "scale": 2.0}
        found, expected = remote(x, **options, extra=(1, None)), forward(here, x, **options)
        assert_close(found["pair"].left, expected["pair"].left)
        self.assertEqual(found[2][:2], [(1, None), "text"])
        self.assertFalse(found["pair"][1].requires_grad)
        for result in (found, expected):
            result["pair"].left.sum().backward()
        assert_same_gradients(there, here)

    def test_token_ids_and_bfloat16_train_an_embedding(self):
        there = nn.Embedding(5, 4).bfloat16()
        here, ids = copy.deepcopy(there), torch.tensor([1, 1, 4])
        found, expected = self.served(there)(ids), here(ids)
        assert_close(found, expected, rtol=0, atol=0)
        (found.square().sum() + expected.square().sum()).backward()
        assert_same_gradients(there, here)

    def test_activations_above_the_packet_limit_pass_in_both_directions(self):
        x = torch.randn(8, 1024, 768, requires_grad=True)
        y = self.served(nn.Tanh())(x)
        y.backward(x.detach())
        assert_close((y, x.grad), (x.tanh(), (1 - x.tanh() ** 2) * x))

    def test_nothing_is_kept_without_gradients_or_for_a_dropped_result(self):
        remote = self.served(layers())
        for mode in (torch.no_grad, torch.inference_mode):
            with mode():
                self.assertFalse(remote(batch()).requires_grad)
        self.assertEqual(self.stage.kept_batches, 0)
        for _ in range(3):
            remote(batch())
            gc.collect()
        self.assertEqual(self.stage.kept_batches, 1)

    def test_the_mode_is_that_of_the_stage_until_the_caller_sets_one(self):
        remote, x = self.served(nn.Dropout(1.0).eval()), torch.ones(2)
        self.assertEqual((remote(x).sum(), remote.training), (2, False))
        model = nn.Sequential(remote)
        self.assertEqual(model.train()(x).sum(), 0)
        self.assertEqual(RemoteModule(self.alice, "bob", "part")(x).sum(), 2)
        self.assertEqual(model.eval()(x).sum(), 2)

    def test_autograd_grad_and_retain_graph_behave_as_locally(self):
        there, here, x = layers(), layers(), batch()
        losses = self.served(there)(x).sum(), here(x * 1).sum()
        assert_close(*(torch.autograd.grad(loss, x, retain_graph=True) for loss in losses))
        self.assertIsNone(there[1].weight.grad)
        with self.assertRaisesRegex(RuntimeError, "second derivatives"):
            torch.autograd.grad(losses[0], x, create_graph=True)
        for loss in losses:
            loss.backward(retain_graph=True)
            loss.backward()
        with self.assertRaisesRegex(StageLost, "retain_graph=True"):
            losses[0].backward()
        assert_same_gradients(there, here)

    def test_kept_activations_are_bounded(self):
        remote = self.served(layers(), batches_max=2, kept_bytes_max=10_000)
        outputs = [remote(batch()) for _ in range(3)]
        self.assertEqual(self.stage.kept_batches, 2)
        with self.assertRaisesRegex(StageLost, "batches_max"):
            outputs[0].sum().backward()
        outputs += [remote(batch(80)), remote(batch(80))]
        self.assertEqual(self.stage.kept_batches, 1)
        with self.assertRaisesRegex(MyelinError, r"have [\d,]+ bytes.* 10,000; .* kept_bytes_max"):
            remote(batch(1000))

    def test_changed_weights_give_no_gradient(self):
        there = layers()
        remote = self.trained(there)
        first, second = remote(batch()), remote(batch())
        first.sum().backward()
        remote.step()
        with self.assertRaisesRegex(MyelinError, "weights have changed"):
            second.sum().backward()
        with self.assertRaisesRegex(MyelinError, "call zero_grad"):
            remote.step()
        remote.zero_grad()
        third = remote(batch())
        with torch.no_grad():
            there[1].weight.add_(1)
        with self.assertRaisesRegex(MyelinError, "changed in place"), self.assertLogs("myelin"):
            third.sum().backward()
        with self.assertRaisesRegex(MyelinError, "failed halfway"):
            RemoteModule(self.alice, "bob", "part").step()

    def test_a_restart_is_an_error_wherever_something_was_lost(self):
        def restart():
            self.stage.close()
            self.trained(layers())

        remote = self.trained(layers())
        y = remote(batch())
        restart()
        remote(batch())
        with self.assertRaisesRegex(StageLost, '"part" at bob: it has restarted'):
            y.sum().backward()
        for next_call in (remote.step, lambda: remote(batch())):
            remote.zero_grad()
            remote(batch()).sum().backward()
            restart()
            with self.assertRaisesRegex(StageLost, "restarted"):
                next_call()
        self.stage.close()
        with self.assertRaisesRegex(StageLost, "is not served"):
            remote(batch())

    def test_one_zero_grad_recovers_from_a_backward_pass_that_has_lost_its_stage(self):
        remote = self.trained(layers())
        y = remote(batch())
        self.stage.close()
        with self.assertRaises(StageLost):
            y.sum().backward()
        self.trained(layers())
        remote.zero_grad()
        remote(batch()).sum().backward()
        remote.step()

    def test_a_dead_agent_is_a_lost_stage(self):
        with Agent(name="carol", listen=LOOPBACK) as carol:
            serve(carol, "part", layers())
            self.alice.join(carol.invite(roles=["member"]), roles=["member"])
            y = RemoteModule(self.alice, "carol", "part")(batch())
            with self.assertLogs("myelin"):
                carol._inner._life.child.process.kill()
                with self.assertRaisesRegex(StageLost, '"part" at carol does not answer'):
                    y.sum().backward()

    def test_a_call_whose_answer_is_lost_runs_once(self):
        def with_norm():
            return layers().append(nn.BatchNorm1d(4))

        there, here, x = with_norm(), with_norm(), batch()
        remote, seen = self.trained(there), set()
        request = remote._client._request

        def lose_first_answer(type, payload):
            answer = request(type, payload)
            if payload not in seen:
                seen.add(payload)
                raise MyelinError("SESSION_LOST", "the connection broke", "recoverable")
            return answer

        remote._client._request = lose_first_answer
        for model in (remote, here):
            model(x * 1)[0].sum().backward(retain_graph=True)
        assert_same_gradients(there, here)
        remote.step()
        torch.optim.SGD(here.parameters(), 0.1).step()
        assert_close(there.state_dict(), here.state_dict())

    def test_each_pass_needs_its_capability(self):
        there = nn.Sequential(nn.Linear(4, 4), nn.BatchNorm1d(4))
        self.trained(there)
        before = copy.deepcopy(there.state_dict())
        with Agent() as reader, Agent() as other:
            reader.join(self.bob.invite(roles=["reader"]), roles=["member"])
            other.join(self.bob.invite(roles=["nothing"]), roles=["member"])
            remote = RemoteModule(reader, "bob", "part")
            for refused in (
                lambda: RemoteModule(other, "bob", "part").eval()(batch()),
                lambda: remote(batch()),
                lambda: remote.eval()(batch()).sum().backward(),
                RemoteModule(reader, "bob", "part").step,
                lambda: RemoteModule(reader, "bob", "part", local_parameters=True),
            ):
                with self.assertRaisesRegex(MyelinError, "^FABRIC_INCAPABLE"):
                    refused()
            self.assertEqual(remote(batch()).shape, (3, 4))
            call = {"action": "step", "id": "1", "program": "p", "run": None, "answered": [], "dropped": []}
            payload = _stage_values.encode({**call, "isTraining": False})
            answer = reader.request("bob", "module-forward-part", payload)
            self.assertEqual(_stage_values.decode(answer.buffer)[0]["fault"], "failed")
        assert_close(there.state_dict(), before)
        self.assertIsNone(there[0].weight.grad)

    def test_a_reader_does_not_change_the_buffers_of_any_module(self):
        there = nn.utils.parametrizations.spectral_norm(nn.Linear(4, 4))
        self.trained(there)
        with Agent() as reader:
            reader.join(self.bob.invite(roles=["reader"]), roles=["member"])
            with self.assertRaisesRegex(MyelinError, "^FABRIC_INCAPABLE"):
                RemoteModule(reader, "bob", "part").train()(batch())

    def test_errors_say_what_is_wrong(self):
        remote = self.served(layers())
        with self.assertRaisesRegex(MyelinError, "shapes cannot be multiplied"), self.assertLogs("myelin"):
            remote(torch.ones(2, 5))
        with self.assertRaisesRegex(TypeError, "neither take nor return Linear"):
            remote(nn.Linear(1, 1))
        with self.assertRaisesRegex(MyelinError, "no optimiser"):
            remote.step()
        with self.assertRaisesRegex(MyelinError, "only for its owners"):
            self.served(layers(), "private", owners=[self.bob.id])(batch())

    def test_a_pytorch_without_a_private_function_is_named(self):
        y = self.served(layers())(batch())
        with mock.patch.dict(vars(torch._C)):
            del torch._C._will_engine_execute_node
            with self.assertRaisesRegex(MyelinError, r"_will_engine_execute_node, which PyTorch \d.* lacks"):
                y.sum().backward()

    def test_agents_with_asyncio_serve_and_call(self):
        async def run():
            async with myelin.Agent(name="dora", listen=LOOPBACK) as dora, myelin.Agent() as emil:
                await emil.join(await dora.invite(roles=["member"]), roles=["member"])
                async with await serve(dora, "part", there):
                    remote = await asyncio.to_thread(RemoteModule, emil, "dora", "part")
                    self.assertRaisesRegex(RuntimeError, "to_thread", remote, x)
                    await asyncio.to_thread(lambda: remote(x).sum().backward())
                    return remote

        there, here, x = layers(), layers(), batch()
        here(x * 1).sum().backward()
        assert_same_gradients(asyncio.run(run()), here)
