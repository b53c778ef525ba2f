"""Trains one task with Opacus, and checks that the update is what DP-SGD has made. The privacy account counts
on that, so a loop that does something else fails before anything leaves."""

from __future__ import annotations

import secrets
import warnings
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from typing import Any

import torch
from opacus.data_loader import wrap_collate_with_empty
from opacus.grad_sample import GradSampleHooks
from opacus.optimizers import DPOptimizer
from opacus.utils.uniform_sampler import UniformWithReplacementSampler
from opacus.validators import ModuleValidator
from torch.nn.modules.batchnorm import _BatchNorm
from torch.utils.data import DataLoader, IterableDataset, RandomSampler, SequentialSampler

from ._private_task import not_private
from ._separable_losses import SeparableLosses

# Where the state of PyTorch's generator for processors has the 624 words of its Mersenne Twister.
_TWISTER = slice(24, 24 + 8 * 624)


class PrivateSteps:
    """``parameters`` are those of the task, and ``weights`` its tensors as they came."""

    def __init__(
        self, parameters: Mapping[str, Any], weights: Mapping[str, Any], progress: Callable[[float], None]
    ) -> None:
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
        collate = wrap_collate_with_empty(collate_fn=loader.collate_fn, batch_first=batch_first)
        # An empty batch gets its form from an earlier one.
        collate([loader.dataset[0]])
        options = {name: getattr(loader, name) for name in ("num_workers", "pin_memory", "worker_init_fn")}
        hooks = GradSampleHooks(model, loss_reduction=loss_reduction, batch_first=batch_first)
        self._hooks.callback(hooks.cleanup)
        hooks.forbid_grad_accumulation()
        # PyTorch says this of the hooks of Opacus in every training.
        warnings.filterwarnings("ignore", "Full backward hook is firing when gradients are computed")
        for layer in model.modules():
            if isinstance(layer, _BatchNorm):
                self._hooks.enter_context(layer.register_forward_pre_hook(_use_stored_statistics))
        if loss_reduction == "mean":
            self._hooks.enter_context(model.register_forward_pre_hook(self._begin_pass))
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
        self._hooks.enter_context(optimizer.register_step_pre_hook(lambda *_: self._before(private, sampler)))
        self._hooks.enter_context(optimizer.register_step_post_hook(lambda *_: self._after(private)))
        return private, DataLoader(loader.dataset, batch_sampler=sampler, collate_fn=collate, **options)

    def check(self, update: Mapping[str, Any]) -> None:
        if self._taken != self._steps:
            raise not_private(self._wrong_count(str(self._taken)))
        for name, given in update.items():
            known = [self._weights[name], *self._trained] if name in self._weights else self._trained
            if not _is_among(given, known):
                hint = "return the weights as the last step has left them, or freeze it"
                raise not_private(f"the tensor {name!r} has changed outside the private steps; {hint}")

    def close(self) -> None:
        # After an exception, it stays in the thread of the function, and has no effect there.
        self._losses.is_on = False
        self._hooks.close()

    def _begin_pass(self, *_: Any) -> None:
        if self._taken < self._steps and torch.is_grad_enabled():
            self._losses.start()

    def _before(self, private: _Optimizer, sampler: _Sampler) -> None:
        self._losses.stop()
        seen, private.examples = private.examples, None
        if seen is None:
            raise not_private("a step had no noise; use the optimizer that make_private returns")
        if self._taken == self._steps:
            raise not_private(self._wrong_count("more"))
        if not sampler.sizes or sampler.sizes.popleft() != seen:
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
            yield sample


class _Optimizer(DPOptimizer):  # type: ignore[misc]
    examples: int | None = None
    """How many have been clipped since the last step."""

    def clip_and_accumulate(self) -> None:
        samples = self.grad_samples
        self.examples = (self.examples or 0) + len(samples[0])
        # The coordinator could choose weights that overflow for one example, which a NaN would give away.
        sums = [one.sum(tuple(range(1, one.dim()))) if one.dim() > 1 else one for one in samples]
        overflows = ~torch.stack([one.float() for one in sums]).isfinite().all(0)
        if overflows.any():
            for one in samples:
                one[overflows] = 0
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
