"""What one caller has changed in the layers of a stage: weights, LoRA adapters, modes and dropout. They
apply during its passes only."""

from __future__ import annotations

import contextlib
import hashlib
import json
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import torch
from torch import nn
from torch.nn import functional

from ._checkpoint import digest_of
from ._precision import is_quantised
from ._wire import Tensors

SETTINGS: dict[str, type] = {"training": bool, "p": float, "attention_dropout": float}
"""The attributes of a module that a caller may set."""


@dataclass
class Overrides:
    """Each name begins with the number of its layer, as ``3.mlp.up_proj.weight``."""

    tensors: Tensors = field(default_factory=dict)
    weights: list[str] = field(default_factory=list)
    """The tensors that replace weights of the stage. The others belong to adapters."""
    adapters: dict[str, list[dict[str, Any]]] = field(default_factory=dict)
    """By module. Each has the names of its tensors ``a``, ``b`` and ``bias``, ``scaling`` and ``dropout``."""
    settings: dict[str, float] = field(default_factory=dict)
    """For example ``3.mlp.dropout.p``."""

    def outline(self) -> dict[str, Any]:
        return {"weights": self.weights, "adapters": self.adapters, "settings": self.settings}

    def digest(self) -> str:
        tensors = {name: digest_of(one) for name, one in self.tensors.items()}
        return hashlib.sha256(json.dumps([self.outline(), tensors], sort_keys=True).encode()).hexdigest()[:32]

    def within(self, layers: range) -> Overrides:
        def kept(entries: Mapping[str, Any]) -> dict[str, Any]:
            return {name: one for name, one in entries.items() if layer_of(name) in layers}

        weights = [name for name in self.weights if layer_of(name) in layers]
        return Overrides(kept(self.tensors), weights, kept(self.adapters), kept(self.settings))

    @contextlib.contextmanager
    def applied(self, layers: Mapping[int, nn.Module], wanted: Collection[str]) -> Iterator[Tensors]:
        """Gives the tensors for the gradients with the names in ``wanted``."""
        if not (self.tensors or self.settings or wanted):
            yield {}
            return

        def module(name: str) -> nn.Module:
            return layers[layer_of(name)].get_submodule(name.partition(".")[2])

        def replace(owner: nn.Module, name: str, value: Any) -> None:
            stack.callback(setattr, owner, name, getattr(owner, name))
            setattr(owner, name, value)

        with contextlib.ExitStack() as stack:
            device = next(next(iter(layers.values())).parameters()).device
            self.tensors = {name: one.to(device) for name, one in self.tensors.items()}
            used = {name: nn.Parameter(one, name in wanted) for name, one in self.tensors.items()}
            for name in {*self.weights, *(set(wanted) - used.keys())}:
                path, _, own = name.rpartition(".")
                served = module(path).get_parameter(own)
                if name not in used and is_quantised(served):
                    raise ValueError("quantised weights have no gradients; freeze them, and train an adapter")
                if used.setdefault(name, nn.Parameter(served.detach())).shape != served.shape:
                    raise ValueError(f"the weight {name} has the shape {list(served.shape)}")
                replace(module(path), own, used[name])
            for path, adapters in self.adapters.items():
                stack.enter_context(module(path).register_forward_hook(partial(_add_lora, adapters, used)))
            for name, value in self.settings.items():
                path, _, own = name.rpartition(".")
                replace(module(path), own, SETTINGS[own](value))
            yield {name: used[name] for name in wanted}


def layer_of(name: str) -> int:
    return int(name.partition(".")[0])


def _add_lora(
    adapters: list[dict[str, Any]], used: Tensors, _: nn.Module, inputs: tuple[Any, ...], output: Any
) -> torch.Tensor:
    """The operations are in the order of PEFT, so that the result is the same to the bit."""
    result, x = output, inputs[0]
    for adapter in adapters:
        x = x.to(used[adapter["a"]].dtype)
        low = functional.linear(functional.dropout(x, adapter["dropout"]), used[adapter["a"]])
        high = functional.linear(low, used[adapter["b"]], used.get(adapter["bias"]))
        result = result + high * adapter["scaling"]
    return result.to(output.dtype)
