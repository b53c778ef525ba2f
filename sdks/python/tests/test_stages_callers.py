"""What a stage keeps belongs to one calling program, and ends with it."""

import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

from myelin import MyelinError
from myelin.sync import Agent

from .stage_case import HAS_TORCH, StageCase, assert_same_weights, loss_of, sgd, tiny

if HAS_TORCH:
    import torch
    from torch import nn

    from myelin import _stage_callers, _stage_program
    from myelin.stages import RemoteModule, StageLost

KILLED_CALLER = """
import time, torch
from myelin.stages import RemoteModule
from myelin.sync import Agent
agent = Agent().start()
agent.join(input(), roles=["member"])
remote = RemoteModule(agent, "bob", "part")
remote(torch.ones(8)).sum().backward()
kept = remote(torch.ones(8))
print(flush=True)
time.sleep(60)
"""


def remembering():
    class Remembering(nn.Module):
        def __init__(self):
            super().__init__()
            self.cache = {"tokens": []}

        def forward(self, token):
            self.cache["tokens"].append(token)
            return list(self.cache["tokens"])

    return Remembering()


@unittest.skipUnless(HAS_TORCH, "Python lacks torch")
class StageCallers(StageCase):
    def trained(self, **options):
        self.there = tiny()[1]
        self.serve(self.there, optimizer=sgd(self.there), **options)

    def assert_stepped_with(self, *seeds):
        whole = tiny()
        for seed in seeds:
            loss_of(whole, seed).backward()
        sgd(whole).step()
        assert_same_weights(self.there, whole[1])

    def test_two_programs_of_one_agent_have_gradients_of_their_own(self):
        self.trained()
        home = self.enterContext(tempfile.TemporaryDirectory())
        with Agent(home) as one, Agent(home) as other:
            one.join(self.bob.invite(roles=["member"]), roles=["member"])
            first, second = self.split(one), self.split(other)
            for model, seed in ((first, 1), (second, 2), (first, 3), (second, 4)):
                loss_of(model, seed).backward()
            first[1].step()
            self.assert_stepped_with(1, 3)
            first[1].zero_grad()
            second[1].step()
            self.assert_stepped_with(1, 2, 3, 4)

    def test_a_step_leaves_out_the_gradients_of_an_ended_caller(self):
        self.trained()
        with Agent() as other:
            other.join(self.bob.invite(roles=["member"]), roles=["member"])
            loss_of(self.split(other), 1).backward()
        self.assert_soon(lambda: self.there[0].weight.grad is None)
        loss_of(model := self.split(), 2).backward()
        model[1].step()
        self.assert_stepped_with(2)

    def test_a_step_of_the_stages_own_program_for_several_callers_is_refused(self):
        module = nn.Linear(1, 1)
        self.serve(module, "own", optimizer=(optimizer := sgd(module)))
        for agent in (self.alice, self.other_caller()):
            optimizer.step()
            RemoteModule(agent, self.bob.id, "own")(torch.ones(1)).backward()
        self.assertRaisesRegex(MyelinError, "shared_gradients=True", optimizer.step)

    def test_weights_that_do_not_fit_one_call_are_named(self):
        self.serve(nn.Linear(8, 8))
        with mock.patch.object(self.alice._inner, "_tensor_bytes_max", 100):
            self.assertRaisesRegex(MyelinError, "local_parameters=False", self.split)

    def test_gradients_are_shared_on_request(self):
        self.trained(shared_gradients=True)
        with Agent() as other:
            other.join(self.bob.invite(roles=["member"]), roles=["member"])
            loss_of(self.split(other), 1).backward()
        loss_of(model := self.split(), 2).backward()
        model[1].step()
        self.assert_stepped_with(1, 2)

    def test_two_modules_of_one_program_share_their_gradients(self):
        self.trained()
        for seed in (1, 2):
            loss_of(self.split(), seed).backward()
        RemoteModule(self.alice, self.bob.id, "part").step()
        self.assert_stepped_with(1, 2)

    def test_a_killed_program_leaves_nothing(self):
        self.trained()
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        with subprocess.Popen([sys.executable, "-c", KILLED_CALLER], **pipes) as caller:
            try:
                print(self.bob.invite(roles=["member"]), file=caller.stdin, flush=True)
                caller.stdout.readline()
                self.assertEqual(self.stage.kept_batches, 1)
                self.assertIsNotNone(self.there[0].weight.grad)
            finally:
                caller.kill()
        self.assert_soon(lambda: self.there[0].weight.grad is None and self.stage.kept_batches == 0)
        self.split()[1].step()

    def test_state_outlasts_a_short_disconnect_and_its_loss_is_an_error(self):
        self.enterContext(mock.patch.object(_stage_callers, "GRACE_SECONDS", 2))
        self.enterContext(mock.patch.object(_stage_callers, "HOLD_SECONDS", 0.5))
        self.trained()
        agent = self.other_caller()
        loss_of(model := self.split(agent)).backward()
        agent.disconnect("bob")
        time.sleep(3)
        model[1].step()
        self.assert_stepped_with(0)
        with mock.patch.object(_stage_program, "_RETRY_SECONDS", (30,)):
            agent = self.other_caller()
            loss_of(model := self.split(agent)).backward()
            agent.disconnect("bob")
            self.assert_soon(lambda: self.there[0].weight.grad is None)
        with self.assertRaisesRegex(StageLost, "has freed your gradients"):
            model[1].step()
        model[1].zero_grad()
        model[1].step()

    def test_a_full_stage_refuses_until_a_caller_makes_room(self):
        self.trained(callers_max=1)
        first, second = self.split(), self.split(self.other_caller())
        loss_of(first).backward()
        with self.assertRaisesRegex(MyelinError, "^STAGE_FULL.*callers_max=1"):
            loss_of(second).backward()
        first[1].step()
        self.assert_stepped_with(0)
        second[1].zero_grad()
        loss_of(second).backward()

    def test_a_repeated_forward_pass_runs_once(self):
        self.serve(remembering())
        remote = RemoteModule(self.alice, "bob", "part")
        request = remote._client._request
        remote._client._request = lambda *call: request(*call) and request(*call)
        with torch.no_grad():
            self.assertEqual([remote(token) for token in range(3)][-1], [0, 1, 2])

    def restarted(self, make, **options):
        self.serve(make(), **options)
        remote = RemoteModule(self.alice, "bob", "part")
        remote(torch.ones(1))
        self.stage.close()
        self.serve(make(), **options)
        self.addCleanup(self.stage.close)
        return lambda: (remote(torch.ones(1)), remote(torch.ones(1)))

    def test_the_restart_of_a_stage_with_state_is_an_error(self):
        def counting():
            module = nn.Tanh()
            module.register_buffer("calls", torch.zeros(1))
            module.register_forward_hook(lambda module, _, y: y + module.calls.add_(1))
            return module

        for make, options in (
            (remembering, {}),
            (counting, {"weights": "private"}),
            (nn.Tanh, {"stateful": True}),
        ):
            call = self.restarted(make, **options)
            self.assertRaisesRegex(StageLost, "restarted", call)
            call()
            self.stage.close()

    def test_the_restart_of_another_stage_is_an_error_unless_it_is_declared_stateless(self):
        class Own(nn.Tanh):
            pass

        self.restarted(remembering, stateful=False)()
        self.stage.close()
        with self.assertRaisesRegex(StageLost, "restarted.*stateful=False"):
            self.restarted(Own)()

    def test_layers_of_pytorch_and_calls_of_further_stages_restart_without_a_word(self):
        self.serve(nn.Tanh(), "further")
        self.restarted(lambda: nn.Sequential(nn.Linear(1, 1), RemoteModule(self.alice, "bob", "further")))()
