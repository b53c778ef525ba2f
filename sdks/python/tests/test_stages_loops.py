"""A loop that cannot reach the optimiser of a stage is warned before its first wrong step, and a right one
is not. These tests turn the warnings into errors."""

import tempfile
import unittest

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
        """The stage has not moved when the warning comes."""
        self.assertRaisesRegex(UserWarning, f'^STAGE_{code}: .*"part" at bob', step)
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
        self.assertRaisesRegex(UserWarning, "^STAGE_RATE_FIXED", remote.step)

    def test_a_saved_model_that_lacks_a_stage_which_learns(self):
        model, _, _ = self.start()
        loss_of(model)
        self.assert_stopped("WEIGHTS_NOT_SAVED", model.state_dict)

    def test_by_default_the_loop_is_warned_once_and_goes_on(self):
        model, _, optimizer = self.start()
        with self.assert_warns_once("STAGE_NOT_STEPPED.*local_parameters=True"):
            for _ in range(4):
                loss_of(model).backward()
                optimizer.step()

    def test_a_right_loop_beside_another_model_is_not_warned(self):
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

    def test_any_loop_may_train_around_a_stage_without_an_optimiser(self):
        self.serve(tiny()[1])
        model = self.split()
        LinearLR(optimizer := sgd(model), 0.01)
        for _ in range(2):
            loss_of(model).backward()
            nn.utils.clip_grad_norm_(model.parameters(), 0.01)
            optimizer.step()
        model.state_dict()
