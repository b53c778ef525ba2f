"""The mean of a weighted or padded classification loss divides by the targets of its whole batch, so one
example changes the gradients of all others. In DP-SGD, the loss of an example may depend on no other."""

from __future__ import annotations

from typing import Any

import torch
from torch.nn import functional
from torch.overrides import TorchFunctionMode
from torch.utils._pytree import tree_leaves

from ._private_task import not_private
from ._thread_mode import ThreadMode


class SeparableLosses(ThreadMode, TorchFunctionMode):  # type: ignore[misc]
    """Takes the mean over the targets of each example first. It is on from a forward pass to its step,
    which run in the same thread."""

    _examples, _batch_first = 0, True

    def begin_pass(self, inputs: Any, batch_first: bool) -> None:
        axis = 0 if batch_first else 1
        tensors = (one for one in tree_leaves(inputs) if isinstance(one, torch.Tensor) and one.dim() > axis)
        if (first := next(tensors, None)) is None:
            return
        self._examples, self._batch_first = first.shape[axis], batch_first
        self.start()

    def __torch_function__(self, function: Any, _: Any, words: Any = (), named: Any = None) -> Any:
        named = named or {}
        is_loss = function is functional.cross_entropy or function is functional.nll_loss
        if not (self.is_on and is_loss and named.get("reduction") == "mean") or words[1].is_floating_point():
            return function(*words, **named)
        losses, weight = function(*words, **{**named, "reduction": "none"}), named.get("weight")
        counts = self._by_example(words[1] != named["ignore_index"]).sum(1).clamp(min=1)
        return (self._by_example(losses).sum(1) / counts).mean() / (1 if weight is None else weight.mean())

    def _by_example(self, values: torch.Tensor) -> torch.Tensor:
        if values.numel() % self._examples:
            hint = "pass the targets of all positions, with ignore_index for those that do not count"
            raise not_private(f"the targets of the loss are not as many for each example; {hint}")
        if self._batch_first:
            return values.reshape(self._examples, -1)
        return values.reshape(-1, self._examples).T
