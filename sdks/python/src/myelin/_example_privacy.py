"""Trains one task with Opacus, and checks that the update is what DP-SGD has made. The privacy account counts
on that, so a loop that does something else fails before anything leaves."""

from __future__ import annotations

import secrets
import warnings
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from functools import partial
from typing import Any

import torch
from opacus.grad_sample import GradSampleHooks
from opacus.optimizers import DPOptimizer
from opacus.utils.uniform_sampler import UniformWithReplacementSampler
from opacus.validators import ModuleValidator
from torch.nn.modules.batchnorm import _BatchNorm
from torch.utils.data import DataLoader, IterableDataset, RandomSampler, SequentialSampler

from ._loop_check import LoopCheck
from ._private_task import not_private
from ._separable_losses import SeparableLosses

# Where the state of PyTorch's generator for processors has the 624 words of its Mersenne Twister.
_TWISTER = slice(24, 24 + 8 * 624)
# What the loop gets for an empty sample, since few models take none. Their gradients count as zero. If the
# loop left out such a step, its schedule would depend on the samples.
_STAND_INS = (0, 0)


class PrivateSteps:
    """``parameters`` are those of the task, and ``weights`` its tensors as they came. With ``only_checks``,
    the loop gets the batches of a :class:`LoopCheck`, and its steps change nothing."""

    def __init__(
        self,
        parameters: Mapping[str, Any],
        weights: Mapping[str, Any],
        progress: Callable[[float], None],
        only_checks: bool,
    ) -> None:
        self._only_checks = only_checks
        self._parameters, self._weights, self._progress = parameters, weights, progress
        self._steps, self._taken = int(parameters["exampleSteps"]), 0
        self._trained: list[torch.Tensor] = []
        self._losses = SeparableLosses()
        self._hooks = ExitStack()
        self.examples = 0

    def begin(
        self, model: Any, optimizer: Any, loader: Any, loss_reduction: str, batch_first: bool
    ) -> tuple[Any, Any]:
        _check(model, optimizer, loader)
        self.examples, rate = len(loader.dataset), float(self._parameters["exampleRate"])
        sampler = _Sampler(num_samples=self.examples, sample_rate=rate, generator=_generator("cpu"))
        hooks = GradSampleHooks(model, loss_reduction=loss_reduction, batch_first=batch_first)
        self._hooks.callback(hooks.cleanup)
        self._hooks.callback(_forget_activations, hooks, model)
        hooks.forbid_grad_accumulation()
        # PyTorch says this of the hooks of Opacus in every training.
        warnings.filterwarnings("ignore", "Full backward hook is firing when gradients are computed")
        for layer in model.modules():
            if isinstance(layer, _BatchNorm):
                self._hooks.enter_context(layer.register_forward_pre_hook(_use_stored_statistics))
        if loss_reduction == "mean":
            begin_pass = partial(self._begin_pass, batch_first)
            self._hooks.enter_context(model.register_forward_pre_hook(begin_pass, with_kwargs=True))
        optimizer.zero_grad(set_to_none=True)
        private = _Optimizer(
            optimizer,
            noise_multiplier=float(self._parameters["exampleNoise"]),
            max_grad_norm=float(self._parameters["exampleClip"]),
            expected_batch_size=rate * self.examples,
            loss_reduction=loss_reduction,
            generator=_generator(optimizer.param_groups[0]["params"][0].device),
            secure_mode=True,
        )
        private.sizes = sampler.sizes
        self._hooks.enter_context(optimizer.register_step_pre_hook(lambda *_: self._before(private, sampler)))
        self._hooks.enter_context(optimizer.register_step_post_hook(lambda *_: self._after(private)))
        if self._only_checks:
            private.check = LoopCheck(loader, rate, private.max_grad_norm, self._losses.stop)
            self._hooks.callback(private.check.close)
            return private, private.check.loader
        kept = ("collate_fn", "num_workers", "pin_memory", "worker_init_fn")
        options = {name: getattr(loader, name) for name in kept}
        return private, DataLoader(loader.dataset, batch_sampler=sampler, **options)

    def check(self, update: Mapping[str, Any]) -> None:
        if self._only_checks:
            hint = "go through the whole loader that make_private returns, whose length varies"
            raise not_private(f"train has returned before the end of its batches; {hint}")
        if self._taken != self._steps:
            raise not_private(self._wrong_count(str(self._taken)))
        for name, given in update.items():
            known = [self._weights[name], *self._trained] if name in self._weights else self._trained
            if not _is_among(given, known):
                hint = "return the weights as the last step has left them, or freeze it"
                raise not_private(f"the tensor {name!r} has changed outside the private steps; {hint}")

    def close(self) -> None:
        self._losses.is_on = False
        self._hooks.close()

    def _begin_pass(self, batch_first: bool, _: Any, *inputs: Any) -> None:
        if self._taken < self._steps and torch.is_grad_enabled():
            self._losses.begin_pass(inputs, batch_first)

    def _before(self, private: _Optimizer, sampler: _Sampler) -> None:
        self._losses.stop()
        seen, private.examples = private.examples, None
        if seen is None:
            raise not_private("a step had no noise; use the optimizer that make_private returns")
        if self._taken == self._steps:
            raise not_private(self._wrong_count("more"))
        if not sampler.sizes or (sampler.sizes.popleft() or len(_STAND_INS)) != seen:
            hint = "take one step for each batch of the loader that make_private returns"
            raise not_private(f"a step had other examples than its sample; {hint}")
        if self._taken == 0 and not all(_is_among(one, self._weights.values()) for one in private.params):
            raise not_private("the steps begin from other weights than those of the task; load task.tensors")
        if not all(map(_is_same, private.params, self._trained)):
            raise not_private(
                "the weights have changed between two private steps; leave them to the optimizer"
            )

    def _after(self, private: _Optimizer) -> None:
        self._taken += 1
        self._progress(self._taken / self._steps)
        self._trained = [one.detach().clone() for one in private.params]
        # ``model.zero_grad()`` would leave these behind.
        for one in private.params:
            one.grad_sample = one.summed_grad = None

    def _wrong_count(self, taken: str) -> str:
        epochs = self._parameters.get("epochs", 1)
        hint = f"go through the loader of make_private once for each epoch, of which there are {epochs}"
        return f"the plan has {self._steps} private steps in a round, and train took {taken}; {hint}"


class _Sampler(UniformWithReplacementSampler):  # type: ignore[misc]
    """Notes the size of each sample. A loader with workers draws ahead of the steps."""

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self.sizes: deque[int] = deque()

    def __iter__(self) -> Iterator[list[int]]:
        for sample in super().__iter__():
            self.sizes.append(len(sample))
            yield sample or list(_STAND_INS)


class _Optimizer(DPOptimizer):  # type: ignore[misc]
    examples: int | None = None
    """How many have been clipped since the last step."""
    sizes: deque[int]
    """Those of the samples that await their step."""
    check: LoopCheck | None = None

    def pre_step(self, *words: Any) -> bool:
        if self.check is None:
            return bool(super().pre_step(*words))
        self.check.add(self.grad_samples, is_whole=not self._check_skip_next_step())
        for one in self.params:
            one.grad_sample = None
        return False

    def clip_and_accumulate(self) -> None:
        samples = self.grad_samples
        self.examples = (self.examples or 0) + len(samples[0])
        # The coordinator could choose weights that overflow for one example, which a NaN would give away.
        sums = [one.sum(tuple(range(1, one.dim()))) if one.dim() > 1 else one for one in samples]
        overflows = ~torch.stack([one.float() for one in sums]).isfinite().all(0)
        left_out = overflows | bool(self.sizes and self.sizes[0] == 0)
        if left_out.any():
            for one in samples:
                one[left_out] = 0
        super().clip_and_accumulate()


def _check(model: Any, optimizer: Any, loader: Any) -> None:
    # Its momentum may come from steps that had no noise, or that no account has counted.
    has_stepped = any(state and float(state.get("step", 1)) > 0 for state in optimizer.state.values())
    if has_stepped or isinstance(optimizer, DPOptimizer):
        raise not_private(
            "make_private needs a plain optimizer without a state; make a new one for each task"
        )
    if any(getattr(layer, "max_norm", None) is not None for layer in model.modules()):
        raise not_private("an embedding with max_norm changes the rows that the examples use; leave that out")
    is_whole = type(loader.sampler) in (RandomSampler, SequentialSampler) and loader.batch_size is not None
    if isinstance(loader.dataset, IterableDataset) or not is_whole:
        hint = "give it a Dataset or a Subset, and no sampler of its own"
        raise not_private(f"the batches are drawn from the whole dataset of the loader; {hint}")
    if len(loader.dataset) == 0:
        raise not_private("the dataset of the loader is empty")
    # Opacus passes over layers that evaluate. The others, such as dropout, stay as they are.
    for layer in model.modules():
        layer.training |= layer is model or any(one.requires_grad for one in layer.parameters(recurse=False))
    mixes = [one for one in model.modules() if isinstance(one, _BatchNorm) and one.running_mean is None]
    if mixes or not ModuleValidator.is_valid(model):
        faults = ModuleValidator.validate(model) or ["BatchNorm without statistics mixes the examples"]
        hint = "freeze that layer, or replace it with opacus.validators.ModuleValidator.fix(model)"
        raise not_private(f"Opacus cannot train this model: {str(faults[0]).split('.')[0]}; {hint}")


def _forget_activations(hooks: Any, model: Any) -> None:
    """Opacus leaves them behind if a pass has failed, and would use them in the next task."""
    for layer in hooks.iterate_submodules(model):
        for name in ("activations", "max_batch_len"):
            vars(layer).pop(name, None)


def _use_stored_statistics(layer: Any, _: Any) -> None:
    """Those of a batch would let one example change the gradients of all others."""
    layer.training = False


def _generator(device: Any) -> torch.Generator:
    """A program may seed the global one, and a seed gives the generator of processors only 32 bits."""
    generator = torch.Generator(device).manual_seed(secrets.randbits(63))
    if generator.device.type == "cpu":
        state = generator.get_state()
        words = torch.frombuffer(bytearray(secrets.token_bytes(8 * 624)), dtype=torch.int64) & 0xFFFFFFFF
        state[_TWISTER] = words.view(torch.uint8)
        generator.set_state(state)
    return generator


def _is_among(given: Any, known: Any) -> bool:
    """A program may name its tensors as it likes, so they are found by their values."""
    tensor = _tensor(given)
    alike = (_tensor(one) for one in known if tuple(one.shape) == tensor.shape)
    return any(_is_same(tensor, one.to(tensor.dtype)) for one in alike)


def _is_same(one: torch.Tensor, other: torch.Tensor) -> bool:
    return bool(torch.equal(one, other) or torch.allclose(one, other, 0, 0, equal_nan=True))


def _tensor(given: Any) -> torch.Tensor:
    return given.detach().cpu() if isinstance(given, torch.Tensor) else torch.tensor(given)
