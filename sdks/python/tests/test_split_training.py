"""Each usual recipe trains a split language model to the weights of the whole one."""

import copy
import gc
import io
import tempfile
from concurrent.futures import ThreadPoolExecutor

from myelin import MyelinError

from .split_case import FAMILIES, HAS_LIBRARIES, THIRDS, SplitCase, prompts

if HAS_LIBRARIES:
    import peft
    import torch
    from torch.testing import assert_close
    from transformers import AutoModelForCausalLM, Trainer, TrainingArguments

    from myelin.language_models import load_model
    from myelin.language_models._parameters import UnloadedParameter


def loss_of(model, seed=0):
    ids = torch.randint(1, 97, (2, 7), generator=torch.Generator().manual_seed(seed))
    return model(ids, attention_mask=prompts()["attention_mask"], labels=ids).loss


def loop(model, optimizer=None, steps=range(3), after=lambda: None):
    optimizer = optimizer or torch.optim.AdamW(model.parameters(), 1e-2)
    for step in steps:
        loss_of(model.train(), step).backward()
        optimizer.step()
        model.zero_grad()
        after()
    return model


def scheduled(model):
    optimizer = torch.optim.SGD(model.parameters(), 0.1, momentum=0.9)
    return loop(model, optimizer, after=torch.optim.lr_scheduler.LinearLR(optimizer, 0.01).step)


def scaled_clipped_and_accumulated(model):
    optimizer, scaler = torch.optim.SGD(model.parameters(), 0.1), torch.amp.GradScaler("cpu")
    for step in range(3):
        with torch.autocast("cpu", torch.bfloat16):
            losses = [loss_of(model.train(), 2 * step + part) for part in range(2)]
        for loss in losses:
            scaler.scale(loss).backward()
        scaler.unscale_(optimizer)
        torch.nn.utils.clip_grad_norm_(model.parameters(), 0.5)
        scaler.step(optimizer)
        scaler.update()
        optimizer.zero_grad()
    return model


def frozen(model):
    for name, one in model.named_parameters():
        one.requires_grad_(".3." in name)
    return loop(model)


def checkpointed(model):
    model.activation_checkpointing_enable()
    return loop(model)


def without_dropout(model):
    for module in model.modules():
        if isinstance(module, torch.nn.Dropout):
            module.p = 0
    return loop(model)


def without_attention_dropout(model):
    for module in model.modules():
        if "attention_dropout" in vars(module):
            module.attention_dropout = 0
    return loop(model)


def in_modes(is_training):
    """Some modules within the layers are in another mode than the model."""

    def recipe(model):
        model.train(is_training)
        for name, module in model.named_modules():
            if name.endswith(("self_attn", "resid_dropout")):
                module.train(not is_training)
        return as_it_is(model)

    return recipe


def as_it_is(model):
    optimizer = torch.optim.AdamW(model.parameters(), 1e-2)
    for step in range(3):
        loss_of(model, step).backward()
        optimizer.step()
        optimizer.zero_grad()
    return model


def changed_behind_autograd(model):
    for step in range(2):
        loss_of(model, step).backward()
        for one in model.parameters():
            one.data -= 0.05 * one.grad
    return model


def with_lora(model, **options):
    config = peft.LoraConfig(
        r=2, lora_dropout=0.2, target_modules="all-linear", task_type="CAUSAL_LM", **options
    )
    return peft.get_peft_model(model, config)


def by_trainer(model, folder=None, resumed=None):
    rows = torch.randint(1, 97, (16, 6), generator=torch.Generator().manual_seed(0))
    with tempfile.TemporaryDirectory() as own:
        arguments = TrainingArguments(
            folder or own,
            max_steps=4,
            save_steps=2,
            learning_rate=1e-2,
            warmup_steps=2,
            per_device_train_batch_size=2,
            gradient_accumulation_steps=2,
            report_to=[],
            disable_tqdm=True,
            use_cpu=True,
        )
        trainer = Trainer(model, arguments, train_dataset=[{"input_ids": one, "labels": one} for one in rows])
        trainer.log = lambda *_: None
        trainer.train(resumed)
    return model


RECIPES = {
    "AdamW": loop,
    "a schedule": scheduled,
    "scaling, clipping and accumulation": scaled_clipped_and_accumulated,
    "freezing": frozen,
    "activation checkpointing": checkpointed,
    "no dropout": without_dropout,
    "no dropout in attention": without_attention_dropout,
    "dropout in evaluation": in_modes(False),
    "some modules in evaluation": in_modes(True),
    "LoRA without train()": lambda model: as_it_is(with_lora(model)),
    "steps by hand": changed_behind_autograd,
    "Trainer": by_trainer,
    "LoRA": lambda model: loop(with_lora(model)),
    "LoRA with biases": lambda model: loop(with_lora(model, bias="all", use_rslora=True)),
    "LoRA with checkpointing": lambda model: checkpointed(with_lora(model)),
    "LoRA by Trainer": lambda model: by_trainer(with_lora(model)),
    "merged LoRA": lambda model: loop(with_lora(model)).merge_and_unload(),
}


def seeded(recipe, model):
    torch.manual_seed(5)
    return recipe(model)


def assert_same_weights(one, other):
    assert_close(one.state_dict(), other.state_dict(), atol=1e-5, rtol=0)


def loaded_count(model):
    layers = model.get_decoder().layers
    return sum(
        type(one) is not UnloadedParameter for name, one in layers.named_parameters() if "lora" not in name
    )


class Training(SplitCase):
    def test_each_recipe_ends_with_the_weights_of_the_whole_model(self):
        for family in FAMILIES:
            models = self.both(self.saved(family))
            for name, recipe in RECIPES.items():
                with self.subTest(family, recipe=name):
                    whole, split = (seeded(recipe, copy.deepcopy(one)).eval() for one in models)
                    texts = [one.generate(**prompts(), max_new_tokens=5) for one in (whole, split)]
                    assert_close(*texts)
                    assert_same_weights(whole, split)
                    self.assertNotAlmostEqual(loss_of(split).item(), loss_of(models[0]).item(), 2)
            assert_close(*map(loss_of, models))

    def test_a_saved_model_is_whole(self):
        for recipe in (lambda model: model, frozen):
            whole, split = (
                seeded(recipe, one) for one in self.both(self.saved(rms_norm_eps=torch.rand(()).item()))
            )
            stored = io.BytesIO()
            torch.save(copy.deepcopy(split).state_dict(), stored)
            stored.seek(0)
            assert_close(torch.load(stored), whole.state_dict())
            split.save_pretrained(self.folder / "saved")
            assert_same_weights(AutoModelForCausalLM.from_pretrained(self.folder / "saved"), whole)

    def test_trainer_resumes_in_a_new_model(self):
        whole, _ = self.both()
        for prepare in (lambda model: model, with_lora):
            folder = tempfile.mkdtemp(dir=self.folder)
            by_trainer(seeded(prepare, load_model(self.alice, self.model)), folder)
            resumed = by_trainer(
                prepare(load_model(self.alice, self.model)), folder, f"{folder}/checkpoint-2"
            )
            assert_same_weights(resumed, by_trainer(seeded(prepare, copy.deepcopy(whole))))

    def test_lora_loads_no_weight_of_the_layers(self):
        whole, split = (seeded(lambda model: by_trainer(with_lora(model)), one).eval() for one in self.both())
        split.save_pretrained(self.folder / "adapter")
        again = peft.PeftModel.from_pretrained(load_model(self.alice, self.model), self.folder / "adapter")
        assert_close(loss_of(again), loss_of(whole))
        with whole.disable_adapter(), again.disable_adapter():
            assert_close(loss_of(again), loss_of(whole))
        self.assertEqual((loaded_count(split), loaded_count(again)), (0, 0))

    def test_weights_that_were_only_read_are_not_sent(self):
        _, split = self.both()
        split.save_pretrained(self.folder / "read")
        with torch.no_grad():
            cache = split(**prompts()).cache
        # Keys and values of two layers, with 16 numbers for each of 14 tokens.
        self.assertEqual((self.stages[0].describe()["memoryBytes"], len(cache)), (2 * 2 * 16 * 14 * 4, 1))

    def test_a_change_through_the_state_dict_counts(self):
        models = self.both()
        for model in models:
            model.state_dict()["model.layers.4.mlp.up_proj.weight"].mul_(3)
        assert_close(*map(loss_of, models))

    def test_prompt_tuning_hidden_states_and_retained_graphs_have_the_local_gradients(self):
        def gradients(model):
            torch.manual_seed(0)
            tuned = peft.get_peft_model(
                model, peft.PromptTuningConfig(task_type="CAUSAL_LM", num_virtual_tokens=2)
            )
            states = tuned(**prompts(), output_hidden_states=True).hidden_states
            trained = [one for one in tuned.parameters() if one.requires_grad]
            return [
                torch.autograd.grad(states[at].square().sum(), trained, retain_graph=True) for at in (3, 4, 6)
            ]

        assert_close(*map(gradients, self.both()), atol=1e-4, rtol=1e-4)

    def test_the_gradients_pass_through_each_hidden_state(self):
        def gradients(model):
            torch.manual_seed(0)
            ids = prompts()["input_ids"]
            found = model.train()(ids, labels=ids, output_hidden_states=True)
            found.hidden_states[3].retain_grad()
            loss = found.loss + found.hidden_states[2].mean()
            (direct,) = torch.autograd.grad(loss, found.hidden_states[2], retain_graph=True)
            loss.backward()
            return direct, found.hidden_states[3].grad, [one.grad for one in model.parameters()]

        for family in ("qwen2", "gpt2"):
            assert_close(*map(gradients, self.both(self.saved(family))), atol=1e-5, rtol=1e-5)
            self.assert_freed()

    def test_a_stage_is_replaced_in_a_pass_with_hidden_states(self):
        models = self.both()
        found = [model(**prompts(), output_hidden_states=True).hidden_states[4] for model in models]
        self.stages[1].close()
        self.serve(2, self.model, THIRDS[1])
        with self.moving():
            sum(one.sum() for one in found).backward()
        assert_close(*(model.model.embed_tokens.weight.grad for model in models), atol=1e-3, rtol=1e-4)

    def test_threads_draw_different_numbers(self):
        split = self.both()[1].train()
        with ThreadPoolExecutor(4) as pool:
            losses = set(pool.map(lambda _: loss_of(split).item(), range(8)))
        self.assertEqual(len(losses), 8)

    def test_the_matrices_of_attention_with_dropout_count_as_memory(self):
        _, split = self.both(memory_bytes_max=16 << 20)
        ids = torch.ones(1, 512, dtype=torch.long)
        split(ids, labels=ids).loss.backward()
        self.assertRaisesRegex(MyelinError, "^STAGE_FULL", split.train(), ids)

    def test_a_stage_that_is_lost_between_the_passes_is_replaced(self):
        models = self.both()
        losses = [seeded(loss_of, model.train()) for model in models]
        self.stages[1].close()
        self.serve(2, self.model, THIRDS[1])
        with self.moving():
            sum(losses).backward()
        assert_close(*([one.grad for one in model.parameters()] for model in models))

    def test_what_would_give_wrong_gradients_is_refused(self):
        _, split = self.both()
        ids, loss = prompts()["input_ids"], loss_of(split)
        with torch.no_grad():
            split.model.layers[0].mlp.up_proj.weight.mul_(2)
        self.assertRaisesRegex(RuntimeError, "modified", loss.backward)
        continued = split(ids, cache=split(ids).cache).logits.sum()
        self.assertRaisesRegex(RuntimeError, "through its cache", continued.backward)
        mixed = with_lora(copy.deepcopy(split)).eval()
        self.assertRaisesRegex(ValueError, "no adapter_names", mixed, ids, adapter_names=["default"] * 2)
        self.assertRaisesRegex(ValueError, "has DoraLinearVariant", loss_of, with_lora(split, use_dora=True))
        del loss, continued
        gc.collect()
        self.assert_freed()
