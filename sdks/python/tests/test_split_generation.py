"""What a split language model generates, compared with the whole one."""

import asyncio
import copy
import io
import json
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import myelin
from myelin import MyelinError
from myelin.sync import Agent

from .split_case import FAMILIES, HAS_LIBRARIES, LOOPBACK, THIRDS, SplitCase, prompts

if HAS_LIBRARIES:
    import peft
    import torch
    from torch.testing import assert_close
    from transformers import AutoModelForCausalLM, DynamicCache

    from myelin.language_models import StageLost, _chain, _sessions, load_model, route_of, serve_layers
    from myelin.language_models import _wire as wire


def generated(model, inputs=None, **options):
    torch.manual_seed(3)
    return model.generate(**(inputs or prompts()), **{"max_new_tokens": 12, **options})


def single():
    return {name: one[1:] for name, one in prompts().items()}


def at_token(number, act):
    """The options of ``generate`` that call a function before this token."""

    def process(ids, scores):
        if ids.shape[1] == 7 + number:
            act()
        return scores

    return {"logits_processor": [process]}


def carried(test):
    """Counts the inputs that the caller carries from one stage to the next."""
    inputs, request = [], _chain.Chain._request

    def counting(chain, at, payload, is_backward):
        if "input" in wire.decode(payload)[0]:
            inputs.append(at)
        return request(chain, at, payload, is_backward)

    test.enterContext(mock.patch.object(_chain.Chain, "_request", counting))
    return inputs


def with_adapters_of_each_size(test):
    """The commands of later stages then exceed the credit of a channel, or the window of a program."""
    whole, split = test.both(test.saved(hidden_size=256, intermediate_size=1024))
    for rank, modules in (
        (2, "all-linear"),
        (64, "all-linear"),
        (256, r".*\.[23]\..*_proj"),
        (512, "all-linear"),
    ):
        found = []
        for model in (whole, split):
            torch.manual_seed(0)
            config = peft.LoraConfig(r=rank, target_modules=modules, init_lora_weights=False)
            tuned = peft.get_peft_model(copy.deepcopy(model), config)
            (loss := tuned(**prompts(), labels=prompts()["input_ids"]).loss).backward()
            found.append([loss, *(one.grad for one in tuned.parameters() if one.requires_grad)])
        assert_close(*found, atol=1e-4, rtol=1e-4)


class Generation(SplitCase):
    def test_adapters_of_each_size_pass(self):
        with_adapters_of_each_size(self)

    def test_many_commands_that_wait_leave_room_for_their_inputs(self):
        whole, split = self.both()
        ids = torch.ones(1, 120, dtype=torch.long)
        options = {"attention_mask": torch.ones(1, 1, 120, 120, dtype=torch.bool), "use_cache": False}
        with ThreadPoolExecutor(100) as pool:
            found = list(pool.map(torch.no_grad()(lambda _: split(ids, **options).logits), range(100)))
        assert_close(found, [whole(ids, **options).logits] * 100, atol=1e-4, rtol=1e-4)

    def test_the_role_of_the_guide_may_generate(self):
        whole, _ = self.both()
        with Agent() as eve:
            for server in self.servers:
                eve.join(server.invite(roles=["least"]), roles=["member"])
            assert_close(generated(load_model(eve, self.model, wait=0)), generated(whole))

    def test_the_error_names_a_role_or_an_option_that_hides_a_stage(self):
        self.both()
        with self.assertRaisesRegex(StageLost, "layers 2-3 at carol is not among your agents"):
            load_model(self.alice, self.model, dtype="auto", agents=["bob", "karol", "dave"], wait=0)
        with Agent() as eve, self.assertRaisesRegex(StageLost, "may not send and receive mesh-services"):
            eve.join(self.servers[0].invite(roles=["mute"]))
            load_model(eve, self.model, wait=0)

    def test_each_family_generates_the_local_text_in_each_way(self):
        inputs = carried(self)
        for family in FAMILIES:
            whole, split = self.both(self.saved(family))
            helper = AutoModelForCausalLM.from_pretrained(self.saved("gpt2", num_hidden_layers=1))
            for given, options in (
                (prompts(), {}),
                (prompts(), {"use_cache": False}),
                (prompts(), {"do_sample": True, "num_return_sequences": 3}),
                (prompts(), {"num_beams": 3, "num_return_sequences": 2}),
                (single(), {"assistant_model": helper}),
                (single(), {"prompt_lookup_num_tokens": 3}),
            ):
                with self.subTest(family, options=list(options)):
                    assert_close(generated(split, given, **options), generated(whole, given, **options))
            self.assert_freed()
        self.assertEqual(inputs, [])

    def test_a_stage_computes_each_token_once(self):
        _, split = self.both()
        generated(split, num_beams=2)
        self.assertEqual([one.describe()["tokens"] for one in self.stages], [4 * (7 + 11)] * 3)
        self.assertGreater(self.stages[0].describe()["tokensPerSecond"], 0)

    def test_a_streamer_gets_each_token(self):
        whole, split = self.both()
        streamer = mock.Mock()
        generated(split, single(), streamer=streamer)
        found = torch.cat([call.args[0].flatten() for call in streamer.put.call_args_list])
        assert_close(found, generated(whole, single())[0])

    def test_a_cache_is_continued_copied_cropped_and_saved(self):
        def chat(model):
            first = generated(model, single(), return_dict_in_generate=True)
            cache, texts = first.cache, []
            stored = io.BytesIO()
            torch.save(cache, stored)
            stored.seek(0)
            for one in (copy.deepcopy(cache), cache, torch.load(stored, weights_only=False)):
                ids = torch.cat([first.sequences, torch.tensor([[4, 4]])], 1)
                texts.append(generated(model, {"input_ids": ids}, cache=one))
            cache.crop(-20)
            cache.batch_repeat_interleave(2)
            return texts, model(torch.tensor([[3], [8]]), cache=cache).logits

        assert_close(*map(chat, self.both()), atol=1e-4, rtol=1e-4)

    def test_hidden_states_and_packed_sequences_are_the_local_ones(self):
        for family in ("llama", "gpt2"):
            models, ids = copy.deepcopy(self.both(self.saved(family))), single()["input_ids"]
            for options in (
                {"output_hidden_states": True},
                {"position_ids": torch.tensor([[0, 1, 2, 0, 1, 2, 3]]), "use_cache": False},
                {"position_ids": torch.tensor([[0, 1, 2, 0, 1, 2, 3]])},
                {"attention_mask": torch.ones(1, 1, 7, 7, dtype=torch.bool), "use_cache": False},
            ):
                one, other = (model(ids, **options) for model in models)
                assert_close((one.logits, one.hidden_states), (other.logits, other.hidden_states))

    def test_callers_at_once_have_their_own_caches(self):
        whole, split = self.both()
        texts = [{"input_ids": torch.tensor([[1, at, 2 * at]])} for at in range(2, 8)]
        with ThreadPoolExecutor(6) as pool:
            found = list(pool.map(lambda one: generated(split, one), texts))
        assert_close(found, [generated(whole, one) for one in texts])

    def test_a_spare_takes_over_some_of_its_layers_and_the_text_goes_on(self):
        for dtype, options in (("float32", {"num_beams": 2}), ("bfloat16", {})):
            whole, split = self.both(self.saved(rms_norm_eps=1e-5 * len(dtype)), dtype)
            self.serve(0, self.model, range(1, 4), dtype=dtype)
            options |= {"output_logits": True, "return_dict_in_generate": True}
            with self.moving() as logs:
                found = generated(split, **options, **at_token(6, self.stages[1].close))
            expected = generated(whole, **options)
            assert_close(found.sequences, expected.sequences)
            assert_close(found.logits, expected.logits, atol=1e-3, rtol=0)
            self.assertIn("layers 2-3 at carol", logs.output[0])
            self.assertEqual([hop.name for hop in route_of(split)], ["bob", "bob", "dave"])

    def test_a_stage_that_restarts_gets_its_cache_again_unless_its_weights_differ(self):
        whole, split = self.both()
        other = self.changed(self.model, 3)

        def restart(folder):
            self.stages[1].close()
            self.stages[1] = self.serve(1, folder, THIRDS[1])

        with self.moving():
            assert_close(generated(split, **at_token(5, lambda: restart(self.model))), generated(whole))
        with self.assertRaisesRegex(StageLost, "serves the layers 2-3 .* other weights in the layer 3"):
            generated(split, **at_token(5, lambda: restart(other)))

    def changed(self, folder, layer, by=1e-6):
        model = AutoModelForCausalLM.from_pretrained(folder)
        model.model.layers[layer].mlp.up_proj.weight.data[-1, -1] += by
        model.save_pretrained(other := folder.parent / "other" / folder.name)
        return other

    def test_missing_layers_are_named_with_the_stages_that_were_left_out(self):
        folder = self.saved()
        self.serve(0, folder, range(1, 3))
        self.serve(1, self.changed(folder, 4), range(3, 5))
        self.serve(2, folder, range(5, 6), dtype="bfloat16")
        with self.assertRaises(StageLost) as raised:
            load_model(self.alice, folder, wait=0)
        for text in ("the layers 0, 3-5 of llama", "carol has other weights in the layer 4", "in bfloat16"):
            self.assertIn(text, str(raised.exception))
        self.serve(2, folder, None)
        self.assertEqual([hop.name for hop in route_of(load_model(self.alice, folder))], ["dave"])
        with self.assertRaisesRegex(StageLost, "the layers 0, 3-5"):
            load_model(self.alice, folder, agents=["bob"], wait=0)

    def test_a_stage_reads_only_the_files_of_its_layers(self):
        folder = self.saved()
        part = shutil.copytree(folder, folder.parent / "part")
        files = json.loads((folder / "model.safetensors.index.json").read_text())["weight_map"]
        for file in {*files.values()} - {file for name, file in files.items() if ".layers.0." in name}:
            (part / file).unlink()
        self.serve(0, part, range(1))
        self.serve(1, folder, range(1, 6))
        whole = AutoModelForCausalLM.from_pretrained(folder)
        assert_close(generated(load_model(self.alice, folder)), generated(whole))
        with self.assertRaisesRegex(FileNotFoundError, "has no file model-0"):
            self.serve(0, part, range(3))

    def test_what_cannot_be_split_is_refused_by_name(self):
        whole, split = self.both()
        ids = single()["input_ids"]
        for text, call in (
            ("of the family opt", lambda: self.serve(0, self.saved("opt"), None)),
            ("has the layers 0-5, not 4-6", lambda: self.serve(0, self.model, range(4, 7))),
            ("cannot use the device", lambda: self.serve(0, self.model, None, device="abacus")),
            ("no output_attentions", lambda: split(ids, output_attentions=True)),
            ("StaticCache", lambda: generated(split, cache_implementation="static")),
            ("another model", lambda: split(ids, cache=whole(ids).cache)),
            ("cannot change to torch.bfloat16", lambda: copy.deepcopy(split).bfloat16()(ids)),
        ):
            self.assertRaisesRegex(ValueError, text, call)
        with split.model.layers[2].mlp.register_forward_hook(print):
            self.assertRaisesRegex(ValueError, "2.mlp of the layers has a hook", split, ids)
        del split.model.layers[3]
        self.assertRaisesRegex(ValueError, "cannot be removed", split, ids)

    def test_a_change_that_the_stages_cannot_follow_is_refused(self):
        split, ids = self.both()[1], single()["input_ids"]
        self.assertRaisesRegex(ValueError, "no is_causal", split, ids, is_causal=False)
        bias = torch.nn.Parameter(torch.ones(48))
        for text, path, name, value in (
            ("change of is_causal", "", "config", copy.deepcopy(split.config)),
            ("change of rotary_emb", "rotary_emb", "inv_freq", split.model.rotary_emb.inv_freq / 2),
            ("has another scaling", "layers.1.self_attn", "scaling", 1.0),
            ("has another forward", "layers.1.mlp", "forward", torch.relu),
            ("has got a bias", "layers.1.mlp.up_proj", "bias", bias),
        ):
            changed = copy.deepcopy(split)
            setattr(changed.model.get_submodule(path), name, value)
            changed.model.config.is_causal = False if name == "config" else None
            self.assertRaisesRegex(ValueError, text, changed, ids)

    def test_a_module_of_another_split_model_brings_its_weights(self):
        first, other = self.both(), self.changed(self.model, 2, 1)
        self.serve(0, other, None)
        second = AutoModelForCausalLM.from_pretrained(other), load_model(self.alice, other)
        for model, donor in zip(first, second, strict=True):
            model.model.layers[2].mlp = donor.model.layers[2].mlp
        assert_close(*(model(**prompts()).logits for model in first))

    def test_a_cache_goes_on_with_changed_weights_but_is_not_rebuilt_with_them(self):
        ids, found = single()["input_ids"], []
        for model in self.both():
            weight = model.model.layers[2].mlp.up_proj.weight
            with torch.no_grad():
                weight.data.mul_(2)
                cache = model(ids).cache
                weight.data.mul_(2)
                found.append(model(ids, cache=cache).logits)
        assert_close(*found, atol=1e-4, rtol=1e-4)
        with self.assertRaisesRegex(ValueError, "weights or adapters have changed"):
            model(ids, cache=copy.deepcopy(cache))

    def test_positions_that_depend_on_the_length_are_the_same_after_a_loss(self):
        rope = {"rope_type": "dynamic", "factor": 4.0, "rope_theta": 100.0}
        whole, split = self.both(self.saved(max_position_embeddings=8, rope_parameters=rope))
        self.serve(0, self.model, THIRDS[1])
        options = {"output_logits": True, "return_dict_in_generate": True}
        with self.moving():
            found = generated(split, **options, **at_token(8, self.stages[1].close))
        assert_close(found.logits, generated(whole, **options).logits, atol=1e-3, rtol=0)

    def test_a_later_stage_without_room_for_its_input_refuses(self):
        folder = self.saved()
        self.serve(0, folder, range(3))
        self.serve(1, folder, range(3, 6), memory_bytes_max=50_000)
        with self.assertRaisesRegex(MyelinError, "^STAGE_FULL: .* at carol"):
            load_model(self.alice, folder)(torch.ones(10, 50, dtype=torch.long))

    def test_each_stage_checks_the_capability_of_the_caller(self):
        whole, _ = self.both()
        with Agent(name="erin") as erin:
            for server, role in zip(self.servers, ("member", "reader", "member"), strict=True):
                erin.join(server.invite(roles=[role]), roles=["model-server"])
            split = load_model(erin, self.model, wait=0)
            assert_close(generated(split), generated(whole))
            with self.assertRaisesRegex(MyelinError, "^FABRIC_INCAPABLE: .* at carol"):
                split(**prompts()).logits.sum().backward()

            def withdraw():
                self.servers[1].call("trust-add", agent=erin.id, roles=["nothing"])

            before = self.stages[1].describe()["tokens"]
            # The agent refuses the next step, or has already closed the connection.
            with self.assertRaisesRegex(MyelinError, "^(FABRIC_INCAPABLE|STAGE_LOST): .* at carol"):
                generated(split, single(), **at_token(3, withdraw))
            self.assertEqual(self.stages[1].describe()["tokens"] - before, 7 + 3)

    def test_owners_limit_the_callers_but_not_the_neighbours(self):
        whole, split = self.both(owners=[self.alice.id])
        inputs = carried(self)
        assert_close(generated(split), generated(whole))
        self.assertEqual(inputs, [])
        with self.assertRaisesRegex(StageLost, "only for its owners"):
            load_model(self.servers[0], self.model, wait=0)

    def test_a_session_takes_steps_only_from_its_caller_and_only_once(self):
        _, split = self.both()
        sent, request = [], _chain.Chain._request
        noting = lambda chain, *call: sent.append(call[1]) or request(chain, *call)  # noqa: E731
        with mock.patch.object(_chain.Chain, "_request", noting), torch.no_grad():
            cache = split(**single()).cache
        type, (about, given) = wire.type_of(route_of(split)[0]._stage), wire.decode(sent[0])
        for agent, payload, text in (
            (self.servers[2], wire.encode(about | {"n": 2}, given), "another caller"),
            (self.servers[2], wire.encode({"s": about["s"], "input": 2}, given), "no input from you"),
            (self.alice, sent[0], "not the next one"),
        ):
            self.assertIn(text, wire.decode(agent.request("bob", type, payload).buffer)[0]["text"])
        self.assertEqual((self.stages[0].describe()["tokens"], cache.get_seq_length()), (7, 7))

    def test_a_full_stage_refuses_until_a_cache_is_idle(self):
        whole, split = self.both(memory_bytes_max=300_000)
        ids = torch.ones(1, 60, dtype=torch.long)
        with torch.no_grad():
            with self.assertRaisesRegex(MyelinError, "^STAGE_FULL: .* at bob: .* its limit is 300,000"):
                split(ids.repeat(4, 1))
            caches = []
            with self.assertRaisesRegex(MyelinError, "^STAGE_FULL: .* others use"):
                for _ in range(20):
                    caches.append(split(ids).cache)
            self.assertLessEqual(self.stages[0].describe()["memoryBytes"], 300_000)
            with mock.patch.object(_sessions, "_IDLE_SECONDS", 0):
                split(ids)
                found = split(ids[:, :1], cache=caches[0]).logits
            assert_close(found, whole(ids[:, :1], cache=whole(ids).cache).logits, atol=1e-4, rtol=1e-4)

    def test_what_a_killed_program_has_left_is_freed(self):
        self.both()
        program = (
            "import sys, torch, myelin.sync, myelin.language_models as models\n"
            "model = models.load_model(myelin.sync.Agent(sys.argv[1]).start(), sys.argv[2])\n"
            "kept = model(torch.ones(1, 3, dtype=torch.long))\n"
            "print(flush=True); input()"
        )
        words = [sys.executable, "-c", program, self.folder / "alice", self.model]
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
            child.stdout.readline()
            self.assertEqual([one.describe()["sessions"] for one in self.stages], [1, 1, 1])
            child.kill()
        self.assert_freed()

    def test_activations_above_the_packet_limit_pass(self):
        sizes = {"hidden_size": 1024, "intermediate_size": 8, "head_dim": 2, "initializer_range": 0.02}
        whole, split = self.both(self.saved(**sizes))
        ids = torch.randint(97, (80, 64))
        with torch.no_grad():
            assert_close(split(ids, cache=DynamicCache()).logits, whole(ids).logits)

    def test_agents_with_asyncio_serve_and_call(self):
        folder = self.saved()

        async def run():
            async with myelin.Agent(listen=LOOPBACK) as server, myelin.Agent() as caller:
                await caller.join(await server.invite(roles=["member"]), roles=["member"])
                async with await serve_layers(server, folder):
                    self.assertRaisesRegex(RuntimeError, "to_thread", load_model, caller, folder)
                    return await asyncio.to_thread(lambda: generated(load_model(caller, folder)))

        assert_close(asyncio.run(run()), generated(AutoModelForCausalLM.from_pretrained(folder)))


class StagesThatCannotReachEachOther(SplitCase):
    are_linked = False

    def test_adapters_of_each_size_pass(self):
        with_adapters_of_each_size(self)

    def test_the_caller_carries_activations_and_gradients(self):
        models, inputs = self.both(), carried(self)
        assert_close(*map(generated, models))
        self.assertEqual(inputs, [1, 2] * 12)
        for model in models:
            model(**prompts()).logits.square().mean().backward()
        assert_close(*([one.grad for one in model.parameters()] for model in models))
