"""The forward and backward passes of a served module. One runs at a time."""

from __future__ import annotations

import contextlib
import itertools
import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import torch

from ._kept import Kept
from ._stage_callers import Caller
from ._stage_gradients import Gradients
from ._stage_state import Snapshot
from ._stage_torch import version_of
from ._stage_values import Fault, Outcome, flatten, restore


@dataclass
class Batch:
    inputs: list[torch.Tensor | None]
    outputs: list[torch.Tensor | None]
    """Both have None in place of a tensor without a gradient."""
    steps: int
    mode: bool | None


class Passes:
    def __init__(
        self, module: torch.nn.Module, gradients: Gradients, batches: Kept[Batch], has_state: bool | None
    ) -> None:
        self.module = module
        self.batches = batches
        self.gradients = gradients
        self.has_state = has_state
        """Whether forward passes change the module. None until one is seen to."""
        self._modes = [(part, part.training) for part in module.modules()]
        stored = module.state_dict().keys() & dict(module.named_buffers()).keys()
        self._with_state = [module.get_submodule(name.rpartition(".")[0]) for name in stored]
        self._mode: bool | None = None

    def set_mode(self, is_training: bool | None) -> None:
        """None restores the modes that the module had when it was served."""
        if is_training is not None:
            self.module.train(is_training)
        elif self._mode is not None:
            for part, was_training in self._modes:
                part.training = was_training
        self._mode = is_training

    @property
    def learns_in_forward(self) -> bool:
        """Whether a forward pass may change stored buffers, as the running statistics of BatchNorm."""
        return any(one.training for one in self._with_state)

    def forward(self, caller: Caller, call: dict[str, Any], given: list[torch.Tensor]) -> Outcome:
        own = list(itertools.chain(self.module.parameters(), self.module.buffers()))
        given = [tensor.to(own[0].device) for tensor in given] if own else given
        inputs = [
            one.requires_grad_() if needs else None for one, needs in zip(given, call["needs"], strict=True)
        ]
        sizes: dict[int, int] = {}

        def save(tensor: torch.Tensor) -> tuple[torch.Tensor, int]:
            sizes.update(_storages([tensor]))
            return tensor.detach(), version_of(tensor)

        with torch.set_grad_enabled(call["isKept"]), torch.autograd.graph.saved_tensors_hooks(save, _saved):
            # A module may change its input in place, which autograd forbids for a leaf.
            copies = [one.clone() if one.requires_grad else one for one in given]
            args, kwargs = restore(call["value"], copies)
            value, results = flatten(self._compute(args, kwargs))
        outputs = [one if call["isKept"] and one.requires_grad else None for one in results]
        id = secrets.token_hex(16)
        if any(one is not None for one in outputs):
            sizes.update(_storages([*inputs, *outputs]))
            size = sum(sizes[at] for at in sizes.keys() - _storages(own).keys())
            batch = Batch(inputs, outputs, self.gradients.steps, self._mode)
            if not self.batches.put(caller.agent, caller.key(id), batch, size):
                raise Fault(
                    f"the activations of this batch have {size:,} bytes, and it keeps at most "
                    f"{self.batches.bytes_max:,}; use smaller batches or torch.no_grad(), or raise "
                    "kept_bytes_max of serve"
                )
        needs = [one is not None for one in outputs]
        return {"batch": id, "value": value, "needs": needs, "isTraining": self.module.training}, results

    def backward(self, caller: Caller, call: dict[str, Any], gradients: list[torch.Tensor | None]) -> Outcome:
        batch = self.batches.get(caller.agent, caller.key(call["batch"]))
        if batch is None:
            raise Fault(
                "it no longer has the activations of this batch. A backward pass has used them, or they gave "
                "way to later batches, or you were not connected for a minute; pass retain_graph=True, "
                "keep fewer batches in flight, or raise batches_max or kept_bytes_max of serve",
                "lost",
            )
        if not call["isKept"]:
            self.batches.drop(caller.agent, caller.key(call["batch"]))
        if batch.steps != self.gradients.steps:
            raise Fault("its weights have changed since the forward pass; call step() after all backward()")
        pairs = [
            (output, gradient.to(output.device))
            for output, gradient in zip(batch.outputs, gradients, strict=True)
            if output is not None and gradient is not None
        ]
        for output, gradient in pairs:
            if (output.shape, output.dtype) != (gradient.shape, gradient.dtype):
                raise Fault("a gradient does not fit its output")
        # A module with gradient checkpoints computes its forward pass again.
        self.set_mode(batch.mode)
        leaves = [one for one in batch.inputs if one is not None]
        for leaf in leaves:
            leaf.grad = None
        if pairs and (call["accumulates"] or leaves):
            only = None if call["accumulates"] else leaves
            with self.gradients.using(caller) if call["accumulates"] else contextlib.nullcontext():
                torch.autograd.backward(*zip(*pairs, strict=True), retain_graph=call["isKept"], inputs=only)
        return {}, [None if one is None else one.grad for one in batch.inputs]

    def _compute(self, args: Any, kwargs: Any) -> Any:
        before = Snapshot(self.module) if self.has_state is None else None
        result = self.module(*args, **kwargs)
        if before is not None and Snapshot(self.module).differs_from(before):
            self.has_state = True
        return result


def _saved(saved: tuple[torch.Tensor, int]) -> torch.Tensor:
    """Autograd leaves this check to the hooks, once there are any."""
    tensor, version = saved
    if version_of(tensor) != version:
        raise RuntimeError(
            "a tensor that the gradient needs has been changed in place since the forward pass"
        )
    return tensor


def _storages(tensors: Sequence[torch.Tensor | None]) -> dict[int, int]:
    """The bytes of their memory by its address, so that views count once."""
    dense = [one for one in tensors if one is not None and one.layout == torch.strided]
    return {one.untyped_storage().data_ptr(): one.untyped_storage().nbytes() for one in dense}
