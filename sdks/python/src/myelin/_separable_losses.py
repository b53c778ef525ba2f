"""The mean of a weighted or padded classification loss divides by the weights of its batch, so one example
changes the gradients of all others. DP-SGD needs a divisor that the examples do not choose."""

from __future__ import annotations

from typing import Any

from torch.nn import functional
from torch.overrides import TorchFunctionMode


class SeparableLosses(TorchFunctionMode):  # type: ignore[misc]
    """Is on from a forward pass to its step, which run in the same thread."""

    is_on = False

    def start(self) -> None:
        if not self.is_on:
            self.is_on = True
            self.__enter__()

    def stop(self) -> None:
        if self.is_on:
            self.is_on = False
            self.__exit__(None, None, None)

    def __torch_function__(self, function: Any, _: Any, words: Any = (), named: Any = None) -> Any:
        named = named or {}
        is_loss = function is functional.cross_entropy or function is functional.nll_loss
        if not (self.is_on and is_loss and named.get("reduction") == "mean"):
            return function(*words, **named)
        losses, weight = function(*words, **{**named, "reduction": "none"}), named.get("weight")
        return losses.mean() / (1 if weight is None else weight.mean())
