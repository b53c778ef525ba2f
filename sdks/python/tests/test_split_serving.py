"""Stages that get their layers by their memory, quantise their weights, and keep adapters."""

import importlib.util
import logging
import unittest
from unittest import mock

from myelin import MyelinError
from myelin.sync import Agent

from .split_case import HAS_LIBRARIES, THIRDS, SplitCase, prompts

if HAS_LIBRARIES:
    import peft
    import torch
    from transformers import AutoModelForCausalLM

    from myelin.language_models import StageLost, _offer, _wire, load_model, route_of

GREEDY = {"max_new_tokens": 6, "do_sample": False}
# Of the tiny Llama in 32 bits.
LAYER_BYTES = 4 * (2 * 32 * 32 + 2 * 16 * 32 + 3 * 32 * 48 + 2 * 32)


class Placing(SplitCase):
    def setUp(self):
        self.enterContext(mock.patch.object(_offer, "_ROUND_SECONDS", 0.05))
        self.model = self.saved()

    def offer(self, at, layers, **options):
        return self.serve(at, self.model, None, weight_bytes_max=layers * LAYER_BYTES, **options)

    def layers(self, *stages):
        return sorted((one.describe()["first"], one.describe()["last"]) for one in stages)

    def test_a_spare_machine_takes_over_the_layers_of_one_that_leaves(self):
        with self.assertLogs("myelin", logging.WARNING) as logged:
            first = self.offer(0, 3)
        self.assertIn("no machine has room for the layers 3-5", logged.output[0])
        second, spare = self.offer(1, 3), self.offer(2, 3)
        self.assertEqual(self.layers(first, second, spare), [(0, 2), (0, 2), (3, 5)])
        self.eventually(lambda: first.describe()["problem"] is None)
        expected = AutoModelForCausalLM.from_pretrained(self.model).generate(**prompts(), **GREEDY)
        split = load_model(self.alice, self.model)
        self.assertTrue(torch.equal(split.generate(**prompts(), **GREEDY), expected))
        second.close()
        with self.moving():
            self.assertTrue(torch.equal(split.generate(**prompts(), **GREEDY), expected))
        self.assertEqual(self.layers(first, spare), [(0, 2), (3, 5)])

    def test_it_fills_the_gap_between_stages_with_named_layers(self):
        for at in (0, 2):
            self.serve(at, self.model, THIRDS[at])
        self.assertEqual(self.layers(self.offer(1, 2)), [(2, 3)])

    def test_stages_of_another_precision_or_without_the_right_to_see_text_do_not_count(self):
        self.serve(0, self.model, range(3), dtype="bfloat16")
        self.serve(1, self.model, range(3))
        self.servers[2].call("trust-add", agent=self.servers[1].id, roles=["reader"])
        self.addCleanup(self.servers[2].call, "trust-add", agent=self.servers[1].id, roles=["member"])
        with self.assertLogs("myelin", logging.WARNING):
            self.assertEqual(self.layers(stage := self.offer(2, 3)), [(0, 2)])
        self.assertIn("that do not compute llama in float32 are left out", stage.describe()["problem"])

    def test_a_stage_for_some_callers_is_a_copy_only_for_those(self):
        with self.assertLogs("myelin", logging.WARNING):
            first = self.offer(0, 3, owners=[self.alice.id])
            self.assertEqual(self.layers(first, self.offer(1, 3, owners=[self.alice.id])), [(0, 2), (3, 5)])
        with self.assertLogs("myelin", logging.WARNING) as logged:
            self.offer(2, 3)
        self.assertIn("no machine has room for the layers 3-5", logged.output[0])

    def test_all_layers_are_served_if_they_fit_and_too_little_memory_is_named(self):
        self.assertEqual(self.layers(self.offer(0, 100)), [(0, 5)])
        self.assertEqual(self.layers(self.serve(1, self.model, None, _free_bytes=9 * LAYER_BYTES)), [(0, 5)])
        self.assertEqual(self.layers(self.serve(2, self.model, None, _free_bytes=4 * LAYER_BYTES)), [(0, 2)])
        with self.assertRaisesRegex(ValueError, "one layer needs"):
            self.serve(0, self.model, None, weight_bytes_max=LAYER_BYTES - 1)


@unittest.skipUnless(importlib.util.find_spec("torchao"), "torchao is missing")
class Quantised(SplitCase):
    def whole(self, folder, bits):
        from torchao.quantization import Int8WeightOnlyConfig, quantize_, to_nf4

        model = AutoModelForCausalLM.from_pretrained(folder).requires_grad_(False)
        for module in model.model.layers.modules():
            if isinstance(module, torch.nn.Linear) and bits == 8:
                quantize_(module, Int8WeightOnlyConfig(set_inductor_config=False))
            elif isinstance(module, torch.nn.Linear):
                module.weight = torch.nn.Parameter(to_nf4(module.weight.data), False)
        return model

    def test_logits_and_the_gradients_of_an_adapter_are_those_of_the_quantised_whole_model(self):
        for bits, share in ((8, 0.27), (4, 0.14)):
            folder = self.saved(hidden_size=256, intermediate_size=512)
            with self.subTest(bits), self.serve(0, folder, None, bits=bits) as stage:
                whole, split = self.whole(folder, bits), load_model(self.alice, folder, bits=bits, wait=0)
                exact = sum(one.numel() * 4 for one in whole.model.layers.parameters())
                self.assertLess(stage.describe()["weightBytes"], share * exact)
                with torch.no_grad():
                    self.assertTrue(torch.equal(split(**prompts()).logits, whole(**prompts()).logits))
                with self.assertRaisesRegex(MyelinError, "quantised weights have no gradients"):
                    split(**prompts()).logits.sum().backward()
                split.requires_grad_(False)
                gradients = []
                for model in (whole, split):
                    embeddings = model.get_input_embeddings().weight.requires_grad_()
                    model(**prompts()).logits.sum().backward()
                    gradients.append(embeddings.grad)
                torch.testing.assert_close(*gradients)

    def test_a_caller_gets_quantised_stages_only_if_it_asks_for_them(self):
        self.serve(0, folder := self.saved(), None, bits=8)
        with self.assertRaisesRegex(StageLost, r"computes in float32\+int8, not in float32"):
            load_model(self.alice, folder, wait=0)
        self.serve(1, folder, None)
        self.assertEqual([hop.name for hop in route_of(load_model(self.alice, folder, bits=8))], ["bob"])
        with self.assertRaisesRegex(ValueError, "cannot quantise"):
            self.serve(2, self.saved("gpt2"), None, bits=8)


class KeptAdapters(SplitCase):
    def adapted(self, model, seed=0):
        torch.manual_seed(seed)
        config = peft.LoraConfig(task_type="CAUSAL_LM", target_modules="all-linear", init_lora_weights=False)
        return peft.get_peft_model(model, config).eval()

    def answer(self, model):
        """Its tokens, and whether the adapter has travelled."""
        with mock.patch.object(_wire, "encode", wraps=_wire.encode) as encode:
            tokens = model.generate(**prompts(), **GREEDY).tolist()
        return tokens, any(isinstance(call.args[0].get("overrides"), dict) for call in encode.call_args_list)

    def test_an_adapter_travels_once_for_each_caller_and_again_after_a_change(self):
        whole, split = map(self.adapted, self.both())
        expected, _ = self.answer(whole)
        self.assertEqual([self.answer(split), self.answer(split)], [(expected, True), (expected, False)])
        self.assertEqual(self.answer(self.adapted(load_model(self.alice, self.model))), (expected, False))
        other = self.enterContext(Agent())
        for server in self.servers:
            other.join(server.invite(roles=["member"]), roles=["member"])
        self.assertEqual(self.answer(self.adapted(load_model(other, self.model))), (expected, True))
        for model in (whole, split):
            for name, one in model.named_parameters():
                if "lora_B" in name:
                    one.data = one.data.flip(0)
        changed, _ = self.answer(whole)
        self.assertNotEqual(changed, expected)
        self.assertEqual(self.answer(split), (changed, True))

    def test_kept_adapters_give_way_to_sessions_and_a_training_leaves_none(self):
        _, split = self.both(memory_bytes_max=150_000)
        trained = self.adapted(split)
        trained(**prompts(), use_cache=False).logits[0, 0, 0].backward()
        self.assertEqual(self.stages[0].describe()["keptBytes"], 0)
        for seed in range(6):
            self.answer(self.adapted(load_model(self.alice, self.model), seed))
        self.assertTrue(0 < self.stages[0].describe()["keptBytes"] < 150_000)
        self.assertTrue(self.answer(trained)[1])
