"""The forward and backward passes of a served module, and the steps of its optimiser. One runs at a time."""

from __future__ import annotations

import itertools
import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import torch

from ._kept import Kept
from ._stage_torch import version_of
from ._stage_values import flatten, restore

Outcome = tuple[dict[str, Any], Sequence[Any]]
"""What an answer says, and its tensors."""


class Fault(Exception):
    """The caller reads its text."""

    def __init__(self, text: str, kind: str = "failed") -> None:
        super().__init__(text)
        self.kind = kind


@dataclass
class Batch:
    inputs: list[torch.Tensor | None]
    outputs: list[torch.Tensor | None]
    """Both have None in place of a tensor without a gradient."""
    steps: int
    mode: bool | None


class Passes:
    def __init__(
        self, module: torch.nn.Module, optimizer: torch.optim.Optimizer | None, batches: Kept[Batch]
    ) -> None:
        self.module = module
        self.batches = batches
        self._optimizer = optimizer
        self._modes = [(part, part.training) for part in module.modules()]
        stored = module.state_dict().keys() & dict(module.named_buffers()).keys()
        self._with_state = [module.get_submodule(name.rpartition(".")[0]) for name in stored]
        self._mode: bool | None = None
        self._steps = 0
        self._is_spoiled = False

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

    def forward(self, caller: str, call: dict[str, Any], given: list[torch.Tensor]) -> Outcome:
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
            value, results = flatten(self.module(*args, **kwargs))
        outputs = [one if call["isKept"] and one.requires_grad else None for one in results]
        # A call that arrives twice makes two batches, whose dropout differs.
        id = secrets.token_hex(16)
        if any(one is not None for one in outputs):
            sizes.update(_storages([*inputs, *outputs]))
            size = sum(sizes[at] for at in sizes.keys() - _storages(own).keys())
            if not self.batches.put(caller, id, Batch(inputs, outputs, self._steps, self._mode), size):
                raise Fault(
                    f"the activations of this batch have {size:,} bytes, and it keeps at most "
                    f"{self.batches.bytes_max:,}; use smaller batches or torch.no_grad(), or raise "
                    "kept_bytes_max of serve"
                )
        needs = [one is not None for one in outputs]
        return {"batch": id, "value": value, "needs": needs, "isTraining": self.module.training}, results

    def backward(self, caller: str, call: dict[str, Any], gradients: list[torch.Tensor | None]) -> Outcome:
        batch = self.batches.get(caller, call["batch"])
        if batch is None:
            raise Fault(
                "it no longer has the activations of this batch. A backward pass has used them, or they gave "
                "way to later batches; pass retain_graph=True, keep fewer batches in flight, or raise "
                "batches_max or kept_bytes_max of serve",
                "lost",
            )
        if not call["isKept"]:
            self.batches.drop(caller, call["batch"])
        if batch.steps != self._steps:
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
            was_spoiled, self._is_spoiled = self._is_spoiled, self._is_spoiled or call["accumulates"]
            only = None if call["accumulates"] else leaves
            torch.autograd.backward(*zip(*pairs, strict=True), retain_graph=call["isKept"], inputs=only)
            self._is_spoiled = was_spoiled
        return {}, [None if one is None else one.grad for one in batch.inputs]

    def step(self) -> Outcome:
        if self._optimizer is None:
            raise Fault("it has no optimiser; pass optimizer= to serve")
        if self._is_spoiled:
            raise Fault("a backward pass has failed halfway; call zero_grad(), and repeat the batches")
        self._steps += 1
        self._optimizer.step()
        return self.zero_grad()

    def zero_grad(self) -> Outcome:
        self.module.zero_grad()
        if self._optimizer is not None:
            self._optimizer.zero_grad()
        self._is_spoiled = False
        return {}, []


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
