"""The forward and backward passes of a served module. One runs at a time."""

from __future__ import annotations

import contextlib
import itertools
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

import torch

from ._kept import Kept
from ._stage_callers import Caller
from ._stage_context import CallerContext, random_states
from ._stage_gradients import Gradients
from ._stage_state import Snapshot, is_transparent
from ._stage_torch import version_of
from ._stage_values import Fault, Outcome, flatten, restore
from ._stage_weights import Substitute, Weights

__all__ = ["Fault", "Passes"]

Mode = tuple[bool | None, Mapping[str, bool]]
"""Whether the module is in training mode, and the submodules that differ."""


@dataclass
class Batch:
    inputs: list[torch.Tensor | None]
    outputs: list[torch.Tensor | None]
    """Both have None in place of a tensor without a gradient."""
    steps: int
    mode: Mode
    substitute: Substitute | None


class Passes:
    def __init__(
        self, weights: Weights, gradients: Gradients, batches: Kept[Batch], has_state: bool | None
    ) -> None:
        self.module = module = weights.module
        self.weights = weights
        self.batches = batches
        self.gradients = gradients
        self.has_state = False if has_state is None and is_transparent(module) else has_state
        """Whether forward passes change the module. None if they may do so unseen."""
        self._seeks_state = has_state is None
        self._modes = [(part, part.training) for part in module.modules()]
        stored = module.state_dict().keys() & dict(module.named_buffers()).keys()
        self._with_state = [module.get_submodule(name.rpartition(".")[0]) for name in stored]
        self._mode: Mode = None, {}

    def set_mode(self, is_training: bool | None, exceptions: Mapping[str, bool]) -> None:
        """None restores the modes that the module had when it was served."""
        if is_training is not None:
            self.module.train(is_training)
        elif self._mode != (None, {}):
            for part, was_training in self._modes:
                part.training = was_training
        self._mode = is_training, exceptions
        for name, is_part_training in exceptions.items():
            self.module.get_submodule(name).training = bool(is_part_training)

    @property
    def learns_in_forward(self) -> bool:
        """Whether a forward pass may change stored buffers, as the running statistics of BatchNorm."""
        return any(one.training for one in self._with_state)

    def forward(self, caller: Caller, call: dict[str, Any], given: list[torch.Tensor]) -> Outcome:
        served = list(itertools.chain(self.module.parameters(), self.module.buffers()))
        device = served[0].device if served else torch.device("cpu")
        id, count = secrets.token_hex(16), len(call["needs"])
        substitute = context = None
        if (own := call.get("own")) is not None:
            id = f"{own['id']}/{id}"
            copy = self.weights.update(caller, own, given[count:-1])
            substitute = Substitute(self.module, copy, own["needs"])
            context = CallerContext(given[-1], own["autocast"], device)
            served += substitute.shared
        given = [tensor.to(device) for tensor in given[:count]]
        inputs = [
            one.requires_grad_() if needs else None for one, needs in zip(given, call["needs"], strict=True)
        ]
        drawn = random_states(device)
        with context.adopted() if context else contextlib.nullcontext():
            value, results, sizes = self._compute(call, given, substitute)
        outputs = [one if call["isKept"] and one.requires_grad else None for one in results]
        if any(one is not None for one in outputs):
            sizes.update(_storages([*inputs, *outputs, *(substitute.buffers if substitute else ())]))
            size = sum(sizes[at] for at in sizes.keys() - _storages(served).keys())
            self._keep(caller, id, Batch(inputs, outputs, self.gradients.steps, self._mode, substitute), size)
        needs = [one is not None for one in outputs]
        about = {"batch": id, "value": value, "needs": needs, "isTraining": self.module.training}
        if substitute is None or context is None:
            return {**about, "hasDrawn": not all(map(torch.equal, drawn, random_states(device)))}, results
        changed = substitute.changed
        return {**about, "changed": list(changed)}, [*results, *changed.values(), context.new_random_state]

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
        if batch.substitute is None and batch.steps != self.gradients.steps:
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
        self.set_mode(*batch.mode)
        inputs = [*batch.inputs, *(batch.substitute.leaves if batch.substitute else ())]
        leaves = [one for one in inputs if one is not None]

        def propagate(only: list[torch.Tensor] | None = None) -> None:
            torch.autograd.backward(*zip(*pairs, strict=True), retain_graph=call["isKept"], inputs=only)

        about = {}
        try:
            if pairs and batch.substitute is not None:
                batch.substitute.run(propagate)
            elif pairs and call["accumulates"]:
                with self.gradients.using(caller):
                    propagate()
                if self.gradients.optimizer is not None:
                    # As text, since JSON has no infinity.
                    about["norm"] = repr(self.gradients.norm())
            elif pairs and leaves:
                propagate(leaves)
            return about, [None if one is None else one.grad for one in inputs]
        finally:
            for leaf in leaves:
                leaf.grad = None

    def drop(self, caller: Caller, id: str) -> None:
        """Frees a batch, or a copy of the weights with its batches."""
        self.batches.drop(caller.agent, caller.key(id))
        if self.weights.copies.pop((caller, id), None) is not None:
            self.batches.drop_all(caller.agent, caller.key(id, ""))

    def free(self, caller: Caller) -> None:
        self.batches.drop_all(caller.agent, caller.key(""))
        self.gradients.free(caller)
        for key in [key for key in self.weights.copies if key[0] == caller]:
            del self.weights.copies[key]

    def _compute(
        self, call: dict[str, Any], given: list[torch.Tensor], substitute: Substitute | None
    ) -> tuple[Any, list[torch.Tensor], dict[int, int]]:
        """Returns the flattened result, and the memory that autograd has saved."""
        sizes: dict[int, int] = {}

        def save(tensor: torch.Tensor) -> tuple[torch.Tensor, int]:
            sizes.update(_storages([tensor]))
            return tensor.detach(), version_of(tensor)

        before = Snapshot(self.module) if self._seeks_state else None
        with torch.set_grad_enabled(call["isKept"]), torch.autograd.graph.saved_tensors_hooks(save, _saved):
            # A module may change its input in place, which autograd forbids for a leaf.
            copies = [one.clone() if one.requires_grad else one for one in given]
            args, kwargs = restore(call["value"], copies)
            run = partial(self.module, *args, **kwargs)
            value, results = flatten(substitute.forward(run) if substitute else run())
        if before is not None and Snapshot(self.module).differs_from(before):
            self.has_state, self._seeks_state = True, False
        return value, results, sizes

    def _keep(self, caller: Caller, id: str, batch: Batch, size: int) -> None:
        if not self.batches.put(caller.agent, caller.key(id), batch, size):
            raise Fault(
                f"the activations of this batch have {size:,} bytes, and it keeps at most "
                f"{self.batches.bytes_max:,}; use smaller batches or torch.no_grad(), or raise "
                "kept_bytes_max of serve"
            )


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
