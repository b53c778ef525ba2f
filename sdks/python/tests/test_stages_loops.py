"""A loop that cannot reach the optimiser of a stage raises before its first wrong step."""

import tempfile
import unittest

from myelin import MyelinError

from .stage_case import HAS_TORCH, HAS_TRAINER, StageCase, assert_same_weights, loss_of, sgd, tiny

if HAS_TORCH:
    import torch
    from torch import nn
    from torch.optim.lr_scheduler import LinearLR, StepLR
    from torch.utils.checkpoint import checkpoint


@unittest.skipUnless(HAS_TORCH, "Python lacks torch")
class StageLoops(StageCase):
    def start(self, prepare=lambda optimizer: None, **options):
        if hasattr(self, "stage"):
            self.stage.close()
        self.there = tiny()[1]
        prepare(optimizer := sgd(self.there))
        self.serve(self.there, optimizer=optimizer, **options)
        model = self.split()
        return model, model[1], sgd(model)

    def assert_stopped(self, code, step):
        """The stage has not moved when the error comes."""
        self.assertRaisesRegex(MyelinError, f'^STAGE_{code}: .*"part" at bob', step)
        assert_same_weights(self.there, tiny()[1])

    def test_a_loop_that_never_steps_the_stage(self):
        def checkpointed(model):
            return lambda x: model[2](checkpoint(model[1], model[0](x), use_reentrant=True))

        for wrap in (lambda model: model, checkpointed):
            model, _, optimizer = self.start()
            loss_of(wrap(model)).backward()
            optimizer.step()
            model.zero_grad()
            self.assert_stopped("NOT_STEPPED", loss_of(wrap(model)).backward)

    @unittest.skipUnless(HAS_TRAINER, "Python lacks torch")
    def test_the_trainer_of_transformers(self):
        import transformers

        class Model(nn.Sequential):
            def forward(self, x):
                return {"loss": super().forward(x).square().mean()}

        folder = self.enterContext(tempfile.TemporaryDirectory())
        for bound, code in ((0, "NOT_STEPPED"), (0.01, "GRADIENTS_UNCLIPPED")):
            options = {"use_cpu": True, "disable_tqdm": True, "max_steps": 2, "max_grad_norm": bound}
            arguments = transformers.TrainingArguments(folder, **options)
            rows = [{"x": torch.ones(4)}] * 8
            trainer = transformers.Trainer(Model(*self.start()[0]), arguments, train_dataset=rows)
            self.assert_stopped(code, trainer.train)

    def test_a_scaler_in_any_order_and_after_an_overflow(self):
        for scale, fused, is_first in (
            (256.0, False, True),
            (256.0, False, False),
            (256.0, True, False),
            (float("inf"), False, False),
        ):
            model, remote, _ = self.start()
            optimizer, scaler = sgd(model, fused=fused), torch.amp.GradScaler("cpu", scale)
            scaler.scale(loss_of(model)).backward()
            if not is_first:
                scaler.step(optimizer)
            self.assert_stopped("GRADIENTS_SCALED", remote.step)

    def test_clipping_in_any_order(self):
        for clip in (nn.utils.clip_grad_norm_, nn.utils.clip_grad_value_):
            model, remote, optimizer = self.start()
            loss_of(model).backward()
            clip(model.parameters(), 0.1)
            for step in (remote.step, optimizer.step, remote.step):
                self.assert_stopped("GRADIENTS_UNCLIPPED", step)
            assert_same_weights(model[0], tiny()[0])

    def test_a_warm_up_in_any_order(self):
        model, remote, optimizer = self.start()
        schedule = LinearLR(optimizer, 0.01, total_iters=1)
        loss_of(model).backward()
        self.assert_stopped("RATE_FIXED", remote.step)
        optimizer.step()
        schedule.step()
        self.assert_stopped("RATE_FIXED", remote.step)

    def test_a_rate_that_is_changed_later(self):
        model, remote, optimizer = self.start()
        loss_of(model).backward()
        optimizer.step()
        optimizer.param_groups[0]["lr"] /= 2
        remote.step()
        loss_of(model).backward()
        self.assertRaisesRegex(MyelinError, "^STAGE_RATE_FIXED", remote.step)

    def test_a_saved_model_that_lacks_a_stage_which_learns(self):
        model, _, _ = self.start()
        loss_of(model)
        self.assert_stopped("WEIGHTS_NOT_SAVED", model.state_dict)

    def test_clipping_at_a_bound_that_only_the_whole_model_reaches(self):
        model, _, optimizer = self.start()
        loss_of(whole := tiny()).backward()
        total = nn.utils.get_total_norm([one.grad for one in whole.parameters()])
        loss_of(model).backward()
        torch.testing.assert_close(nn.utils.clip_grad_norm_(model.parameters(), 0.99 * total), total)
        self.assert_stopped("GRADIENTS_UNCLIPPED", optimizer.step)

    def test_a_frozen_stage_stays_and_passes_its_gradients_on(self):
        def each(module):
            for one in module.parameters():
                one.requires_grad = False

        def all_but_the_first(model):
            model.requires_grad_(False)[0].requires_grad_()

        for freeze in (lambda model: each(model[1]), all_but_the_first):
            model, remote, optimizer = self.start()
            whole = tiny()
            for one, its_optimizer in ((model, optimizer), (whole, sgd(whole))):
                freeze(one)
                loss_of(one).backward()
                its_optimizer.step()
            remote.step()
            assert_same_weights(self.there, tiny()[1])
            assert_same_weights(model[0], whole[0])

    def test_a_checkpoint_around_a_stage_that_draws_random_numbers(self):
        for is_reentrant in (True, False):
            model, _, _ = self.start()
            x = torch.ones(2, 4, requires_grad=True)
            checkpoint(model, x, use_reentrant=is_reentrant).sum().backward()
            self.there.append(nn.Dropout())
            loss = checkpoint(model, x, use_reentrant=is_reentrant).sum()
            self.assert_stopped("DRAWS_AGAIN", loss.backward)

    def test_the_saved_model_has_only_real_parameters(self):
        self.serve(tiny()[1], weights="private")
        loss_of(model := self.split())
        self.assertEqual(list(model.state_dict()), ["0.weight", "0.bias", "2.weight", "2.bias"])
        model.load_state_dict(model.state_dict())

    def test_a_right_loop_beside_another_model_goes_on(self):
        """It accumulates, has a second loss, masks a gradient, and clips at a bound that it never reaches."""
        model, remote, optimizer = self.start()
        whole, other = tiny(), tiny()
        scaler, of_other = torch.amp.GradScaler("cpu"), sgd(other)
        LinearLR(of_other, 0.01)
        for one, its_optimizer in ((model, optimizer), (whole, sgd(whole))):
            for _ in range(3):
                for seed in range(2):
                    loss_of(one, seed).backward()
                    scaler.scale(loss_of(other)).backward()
                    scaler.step(of_other)
                    scaler.update()
                    of_other.zero_grad()
                one[0].weight.square().sum().backward()
                one[2].bias.grad.zero_()
                nn.utils.clip_grad_norm_(one.parameters(), 1000)
                its_optimizer.step()
                its_optimizer.zero_grad()
                if one is model:
                    remote.step()
        assert_same_weights(self.there, whole[1])

    def test_a_loop_may_discard_gradients_and_step_the_stage_less_often(self):
        model, remote, optimizer = self.start()
        for after in (remote.zero_grad, remote.step, optimizer.zero_grad, remote.step):
            loss_of(model).backward()
            optimizer.step()
            after()

    def test_a_stage_may_have_its_own_schedule_or_be_stepped_by_another_program(self):
        model, remote, optimizer = self.start(lambda own: StepLR(own, 1), shared_gradients=True)
        LinearLR(optimizer, 0.01)
        for _ in range(2):
            loss_of(model).backward()
            optimizer.step()
        remote.step()

    def test_by_default_any_loop_gives_the_result_of_the_whole_model(self):
        self.serve(tiny()[1].append(nn.Dropout()))
        model, whole = self.split(), tiny()
        whole[1].append(nn.Dropout())
        for one in (model, whole):
            torch.manual_seed(0)
            one[1].get_submodule("0").bias.requires_grad_(False)
            schedule, scaler = LinearLR(optimizer := sgd(one), 0.01), torch.amp.GradScaler("cpu")
            for _ in range(3):
                optimizer.zero_grad()
                scaler.scale(loss_of(lambda x, one=one: checkpoint(one, x, use_reentrant=False))).backward()
                scaler.unscale_(optimizer)
                nn.utils.clip_grad_norm_(one.parameters(), 0.5)
                scaler.step(optimizer)
                scaler.update()
                schedule.step()
        assert_same_weights(model, whole)
