"""Each recipe trains a tiny model, whole and with local parameters of a stage, and ends with the same
weights."""

import copy
import gc
import io
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from myelin import MyelinError

from .stage_case import HAS_TORCH, HAS_TRAINER, StageCase, assert_same_weights, loss_of, sgd, tiny

if HAS_TORCH:
    import torch
    from torch import nn
    from torch.utils.checkpoint import checkpoint

    from myelin import _stage_values
    from myelin.stages import RemoteModule


def middle():
    """It has running statistics, dropout, a tied weight, a layer that occurs twice and an unused weight."""
    first, tied, twice = nn.Linear(8, 8), nn.Linear(8, 8, bias=False), nn.Linear(8, 8)
    tied.weight = first.weight
    norm = nn.BatchNorm1d(8)
    layers = nn.Sequential(first, nn.Tanh(), norm, nn.Dropout(0.3), tied, twice, nn.Tanh(), twice)
    layers.unused = nn.Parameter(torch.ones(2))
    layers.register_buffer("unstored", torch.ones(2), persistent=False)
    return layers


def train(model, optimizer=None, loss=loss_of, before_step=lambda: None, steps=3):
    optimizer = optimizer or sgd(model, momentum=0.9)
    for seed in range(steps):
        loss(model, seed).backward()
        before_step()
        optimizer.step()
        model.zero_grad()


@unittest.skipUnless(HAS_TORCH, "Python lacks torch")
class StageTraining(StageCase):
    def compare(self, recipe, make=middle):
        whole, split = tiny(), tiny()
        whole[1] = make()
        served, before = copy.deepcopy(whole[1]), copy.deepcopy(whole[1])
        self.serve(served, weights="readable")
        split[1] = RemoteModule(self.alice, "bob", "part")
        self.assertEqual(*([name for name, _ in one.named_parameters()] for one in (whole, split)))
        for model in (whole, split):
            torch.manual_seed(5)
            recipe(model)
        assert_same_weights(split, whole)
        self.assertRaises(AssertionError, assert_same_weights, whole[1], before)
        assert_same_weights(served, before)
        self.assertEqual({one.grad for one in served.parameters()}, {None})
        self.stage.close()

    def test_optimisers(self):
        for kind in (torch.optim.SGD, torch.optim.AdamW, torch.optim.RMSprop, torch.optim.Adafactor):
            self.compare(lambda model, kind=kind: train(model, kind(model.parameters(), 0.01)))
        self.compare(lambda model: train(model, torch.optim.Adam(model.parameters(), fused=True)))

    def test_an_optimiser_with_a_closure(self):
        def recipe(model):
            def closure():
                model.zero_grad()
                (loss := loss_of(model)).backward()
                return loss

            torch.optim.LBFGS(model.parameters(), 0.1, max_iter=4).step(closure)

        self.compare(recipe)

    def test_updates_through_data(self):
        def recipe(model):
            for _ in range(3):
                gradients = torch.autograd.grad(loss_of(model), list(model.parameters()), allow_unused=True)
                for one, gradient in zip(model.parameters(), gradients, strict=True):
                    one.data.sub_(0 if gradient is None else 0.1 * gradient)

        self.compare(recipe)

    def test_a_schedule_with_clipping_and_accumulation(self):
        def recipe(model):
            optimizer = sgd(model)
            schedule = torch.optim.lr_scheduler.LinearLR(optimizer, 0.01)
            for _ in range(3):
                losses = [loss_of(model, seed) for seed in range(3)]
                for loss in reversed(losses):
                    loss.backward()
                nn.utils.clip_grad_norm_(model.parameters(), 0.5)
                optimizer.step()
                schedule.step()
                optimizer.zero_grad()

        self.compare(recipe)

    def test_batches_from_several_threads(self):
        def loss(model, seed):
            with ThreadPoolExecutor(4) as pool:
                return sum(pool.map(loss_of, [model] * 4, range(seed, seed + 4)))

        self.compare(lambda model: train(model, loss=loss), lambda: nn.Linear(8, 8))

    def test_mixed_precision_with_steps_that_overflow(self):
        def recipe(model):
            optimizer, scaler = sgd(model), torch.amp.GradScaler("cpu", 2.0**22, backoff_factor=0.125)
            for seed in range(6):
                with torch.autocast("cpu", torch.float16):
                    loss = loss_of(model, seed)
                scaler.scale(loss).backward()
                scaler.step(optimizer)
                scaler.update()
                optimizer.zero_grad()
            self.assertLess(scaler.get_scale(), 2.0**22)

        self.compare(recipe)

    def test_freezing_and_modes_of_single_layers(self):
        def recipe(model):
            model[1].get_submodule("5").requires_grad_(False)
            for part in model.train().modules():
                if isinstance(part, nn.BatchNorm1d):
                    part.eval()
            train(model)
            train(model.requires_grad_().eval())
            train(model.train())

        self.compare(recipe)

    def test_a_change_of_type(self):
        def recipe(model):
            train(model)
            train(model.double(), loss=lambda model, seed: loss_of(lambda x: model(x.double()), seed))

        self.compare(recipe)

    def test_activation_checkpointing_at_the_caller(self):
        for use_reentrant in (False, True):

            def loss(model, seed, use_reentrant=use_reentrant):
                def run(x):
                    return model[2](checkpoint(model[1], model[0](x), use_reentrant=use_reentrant))

                return loss_of(run, seed)

            self.compare(lambda model, loss=loss: train(model, loss=loss))

    def test_activation_checkpointing_at_the_stage(self):
        class Checkpointed(nn.Linear):
            def forward(self, x):
                return checkpoint(lambda x: nn.Linear.forward(self, x).tanh(), x, use_reentrant=True)

        self.compare(train, lambda: Checkpointed(8, 8))

    def test_modules_that_change_their_own_tensors(self):
        class Codebook(nn.Linear):
            def forward(self, x):
                self.bias.data.lerp_(x.mean(0).detach(), 0.1)
                return super().forward(x)

        self.compare(train, lambda: Codebook(8, 8))
        self.compare(train, lambda: nn.utils.parametrizations.spectral_norm(nn.Linear(8, 8)))
        self.compare(train, lambda: nn.Sequential(nn.utils.parametrizations.spectral_norm(nn.Linear(8, 8))))

    def test_a_weight_that_is_tied_across_the_split(self):
        def recipe(model):
            model.insert(2, nn.Linear(8, 8))
            model[1].weight = model[2].weight
            train(model)

        self.compare(recipe, lambda: nn.Linear(8, 8))

    def test_saving_and_resuming_in_a_copy(self):
        def recipe(model):
            resumed, file = copy.deepcopy(model), io.BytesIO()
            train(model, optimizer := torch.optim.Adam(model.parameters()))
            torch.save([model.state_dict(), optimizer.state_dict()], file)
            file.seek(0)
            for one, state in zip(
                (resumed, optimizer := torch.optim.Adam(resumed.parameters())), torch.load(file), strict=True
            ):
                one.load_state_dict(state)
            train(resumed, optimizer)
            model.load_state_dict(resumed.state_dict())

        self.compare(recipe)

    @unittest.skipUnless(HAS_TRAINER, "Python lacks torch")
    def test_the_trainer_of_transformers_trains_saves_and_resumes(self):
        import transformers

        transformers.logging.set_verbosity_error()
        transformers.logging.disable_progress_bar()
        config = transformers.GPT2Config(vocab_size=64, n_embd=16, n_layer=2, n_head=2, use_cache=False)
        torch.manual_seed(0)
        whole = transformers.GPT2LMHeadModel(config)
        split, resumed = copy.deepcopy(whole), copy.deepcopy(whole)
        rows = [{"input_ids": one, "labels": one} for one in torch.randint(64, (16, 8))]
        for at, block in enumerate(split.transformer.h):
            self.serve(block, f"block-{at}", weights="readable")
            for model in (split, resumed):
                model.transformer.h[at] = RemoteModule(
                    self.alice, "bob", f"block-{at}", local_parameters=True
                )
        folder = self.enterContext(tempfile.TemporaryDirectory())
        options = {"max_steps": 4, "save_steps": 2, "warmup_steps": 2, "gradient_accumulation_steps": 2}
        options |= {"per_device_train_batch_size": 2, "learning_rate": 0.01, "weight_decay": 0.1}
        for model, start in ((whole, None), (split, None), (resumed, f"{folder}/checkpoint-2")):
            arguments = transformers.TrainingArguments(folder, use_cpu=True, disable_tqdm=True, **options)
            trainer = transformers.Trainer(model, arguments, train_dataset=rows)
            trainer.remove_callback(transformers.PrinterCallback)
            trainer.train(start)
            assert_same_weights(model, whole)
        assert_same_weights(transformers.GPT2LMHeadModel.from_pretrained(f"{folder}/checkpoint-4"), whole)

    def test_others_get_a_callers_weights_only_once_it_stores_them(self):
        self.serve(tiny()[1], weights="writable")
        model, other = self.split(), self.split(self.other_caller(), local_parameters=False)
        train(model)
        x = torch.ones(8)
        torch.testing.assert_close(other[1](x), tiny()[1](x))
        model[1].store_weights()
        torch.testing.assert_close(other[1](x), model[1](x))

    def test_a_stage_gives_and_takes_weights_only_if_its_program_allows_it(self):
        self.serve(tiny()[1], weights="readable")
        model = self.split(local_parameters=True)
        self.assertRaisesRegex(MyelinError, 'weights="writable"', model[1].store_weights)
        self.assertRaisesRegex(MyelinError, "leave out step", model[1].step)
        self.stage.close()
        self.serve(tiny()[1], weights="private")
        for refused in (lambda: self.split(local_parameters=True), lambda: loss_of(model)):
            self.assertRaisesRegex(MyelinError, 'weights="readable"', refused)

    def test_training_survives_a_restart_and_sends_only_changed_weights(self):
        whole, sent = tiny(), []
        self.serve(tiny()[1], weights="readable", stateful=False)
        model = self.split(local_parameters=True)
        request = model[1]._client._request

        def record(type, payload):
            sent.extend(_stage_values.decode(payload)[0].get("own", {}).get("sent", ()))
            return request(type, payload)

        for one in (whole, model):
            one[1].get_parameter("0.weight").requires_grad_(False)
            train(one)
        model[1]._client._request = record
        train(model)
        self.assertEqual(sent, ["0.bias"] * 3)
        self.stage.close()
        self.serve(tiny()[1], weights="readable")
        for one in (whole, whole, model):
            train(one)
        assert_same_weights(model, whole)

    def test_copies_of_the_weights_are_bounded_and_freed(self):
        self.serve(tiny()[1], weights="readable", callers_max=1)
        agent = self.other_caller()
        first, second = (self.split(agent, local_parameters=True) for _ in range(2))
        train(first)
        self.assertRaisesRegex(MyelinError, "^STAGE_FULL", train, second)
        del first
        gc.collect()
        train(second)
        agent.close()
        self.assert_soon(lambda: not self.stage._inner._server.passes.weights.copies)

    def test_a_change_that_the_stage_cannot_follow_is_refused(self):
        self.serve(middle(), weights="readable")
        for change, name in (
            (lambda remote: remote.add_module("0", nn.Linear(8, 8)), "0"),
            (lambda remote: setattr(remote.get_submodule("3"), "p", 0.0), "3"),
        ):
            model = self.split(local_parameters=True)
            self.assertIn("BatchNorm1d(8", repr(model))
            change(model[1])
            self.assertRaisesRegex(MyelinError, f"cannot follow your change of '{name}'", loss_of, model)

    def test_so_is_a_change_of_any_other_module(self):
        served = nn.Sequential(nn.LeakyReLU(), nn.Tanh(), nn.Sigmoid())
        served.factor = 1
        self.serve(served, weights="readable")
        for change, name in (
            (lambda remote: setattr(remote.get_submodule("0"), "negative_slope", 0.5), "0"),
            (lambda remote: remote.add_module("1", copy.copy(remote.get_submodule("2"))), "1"),
            (lambda remote: remote.get_submodule("2").register_forward_hook(print), "2"),
            (lambda remote: setattr(remote, "factor", 2), ""),
        ):
            loss_of(model := self.split(local_parameters=True))
            change(model[1])
            self.assertRaisesRegex(MyelinError, f"cannot follow your change of '{name}'", loss_of, model)
