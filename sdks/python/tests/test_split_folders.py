"""A split model reads each layout of a folder as Transformers does, and sends text only where it may go."""

import json
import shutil
from unittest import mock

from myelin.sync import Agent

from .split_case import HAS_LIBRARIES, LOOPBACK, SplitCase, prompts

if HAS_LIBRARIES:
    import huggingface_hub
    import peft
    import torch
    from safetensors.torch import save_file
    from torch.testing import assert_close
    from transformers import AutoModelForCausalLM

    from myelin.language_models import StageLost, load_model, route_of, serve_layers


def weights_of(folder, scale=1):
    state = AutoModelForCausalLM.from_pretrained(folder).state_dict()
    return {name: one * scale for name, one in state.items()}


def remove(folder, *patterns):
    for file in [file for pattern in patterns for file in folder.glob(pattern)]:
        file.unlink()


def configure(folder, **values):
    config = json.loads((folder / "config.json").read_text()) | values
    (folder / "config.json").write_text(json.dumps({key: one for key, one in config.items() if one != ()}))


def only_file(folder, change, name="model.safetensors"):
    state = change(weights_of(folder))
    remove(folder, "model*")
    (save_file if name.endswith(".safetensors") else torch.save)(state, folder / name)


def new_file_beside_old_shards(folder):
    save_file(weights_of(folder, 1.5), folder / "model.safetensors")


def one_file_with_a_stale_index(folder):
    new_file_beside_old_shards(folder)
    remove(folder, "model-*")


def a_file_that_the_configuration_names(folder):
    save_file(weights_of(folder, 1.5), folder / "tuned.safetensors")
    configure(folder, transformers_weights="tuned.safetensors")


def one_pickle(folder):
    only_file(folder, dict, "pytorch_model.bin")


def pickled_shards(folder):
    state = weights_of(folder)
    files = {name: f"pytorch_model-{at % 2}.bin" for at, name in enumerate(state)}
    remove(folder, "model*")
    for file in set(files.values()):
        torch.save({name: one for name, one in state.items() if files[name] == file}, folder / file)
    (folder / "pytorch_model.bin.index.json").write_text(json.dumps({"metadata": {}, "weight_map": files}))


def a_pickle_beside_shards(folder):
    torch.save(weights_of(folder, 1.5), folder / "pytorch_model.bin")


def only_the_head_of_tied_weights(folder):
    only_file(folder, lambda state: {name: one for name, one in state.items() if "embed" not in name})


def only_the_base_model(folder):
    only_file(
        folder, lambda state: {name[6:]: one for name, one in state.items() if name.startswith("model.")}
    )


def a_type_that_only_the_weights_have(folder):
    only_file(folder, lambda state: {name: one.bfloat16() for name, one in state.items()})
    configure(folder, dtype=())


def settings_of_generation_in_the_configuration(folder):
    remove(folder, "generation_config.json")
    configure(folder, repetition_penalty=3.0)


def an_adapter_beside_the_model(folder, target=None):
    config = peft.LoraConfig(task_type="CAUSAL_LM", init_lora_weights=False)
    peft.get_peft_model(AutoModelForCausalLM.from_pretrained(folder), config).save_pretrained(
        target or folder
    )
    return target


def only_an_adapter(folder):
    return an_adapter_beside_the_model(folder, folder.parent / "adapter")


LAYOUTS = (
    lambda folder: None,
    new_file_beside_old_shards,
    one_file_with_a_stale_index,
    a_file_that_the_configuration_names,
    one_pickle,
    pickled_shards,
    a_pickle_beside_shards,
    only_the_head_of_tied_weights,
    only_the_base_model,
    a_type_that_only_the_weights_have,
    settings_of_generation_in_the_configuration,
    an_adapter_beside_the_model,
    only_an_adapter,
)


class Folders(SplitCase):
    are_linked = False

    def test_each_layout_gives_the_logits_and_the_settings_of_from_pretrained(self):
        for layout in LAYOUTS:
            with self.subTest(layout.__name__):
                folder = self.saved("qwen3")
                folder = layout(folder) or folder
                whole = AutoModelForCausalLM.from_pretrained(folder)
                with self.serve(0, folder, None), torch.no_grad():
                    split = load_model(self.alice, folder, wait=0)
                    assert_close(split(**prompts()).logits, whole(**prompts()).logits, atol=1e-4, rtol=1e-4)
                self.assertEqual(split.generation_config, whole.generation_config)

    def test_a_folder_without_usable_weights_is_refused_by_name(self):
        remove(folder := self.saved(), "model*")
        with self.assertRaisesRegex(FileNotFoundError, "has no file model.safetensors"):
            self.serve(0, folder, None)
        for name in ("pytorch_model.bin", "model.safetensors"):
            (folder / name).write_text("version https://git-lfs.github.com/spec/v1")
            with self.assertRaisesRegex(OSError, name):
                self.serve(0, folder, None)

    def test_a_new_commit_parts_callers_from_stages_only_if_its_weights_differ(self):
        cache = self.folder / "hub"
        snapshots = cache / "models--some--model" / "snapshots"
        for name, value in (("HF_HUB_CACHE", str(cache)), ("HF_HUB_OFFLINE", True)):
            self.enterContext(mock.patch.object(huggingface_hub.constants, name, value))
        first, same, other = (shutil.copytree(self.saved(), snapshots / (digit * 40)) for digit in "123")
        new_file_beside_old_shards(other)
        self.serve(0, "some/model", None, revision=first.name)
        self.assertEqual(len(route_of(load_model(self.alice, "some/model", revision=same.name, wait=0))), 1)
        with self.assertRaisesRegex(StageLost, "the weights of some/model@1+, not of some/model@3+"):
            load_model(self.alice, "some/model", revision=other.name, wait=0)

    def test_text_goes_only_to_agents_that_may_serve_or_are_named(self):
        folder, (bob, carol, _) = self.saved(), self.servers
        halves = [self.serve(0, folder, one) for one in (range(3), range(3, 6))]
        hers = self.serve(1, folder, None)
        with Agent() as erin, torch.no_grad():
            erin.join(bob.invite(roles=["member"]), roles=["model-server"])
            erin.join(carol.invite(roles=["member"]), roles=["model-trainer"])
            split = load_model(erin, folder, wait=0)
            split(**prompts())
            halves[1].close()
            with self.assertRaisesRegex(
                StageLost, f"name it in agents, .* {carol.id} --add-role model-server"
            ):
                split(**prompts())
            self.assertEqual(hers.describe()["tokens"], 0)
            load_model(erin, folder, agents=[carol.id], wait=0)(**prompts())
            self.assertGreater(hers.describe()["tokens"], 0)

    def test_an_agent_that_may_serve_may_not_ask(self):
        folder = self.saved()
        with Agent(listen=LOOPBACK) as erin, Agent() as frank, serve_layers(erin, folder):
            frank.join(erin.invite(roles=["peer", "model-server"]), roles=["member"])
            self.assertRaisesRegex(StageLost, "no stage serves", load_model, frank, folder, wait=0)
