"""Finds out how the caller's layers differ from those of the stages, and refuses what a stage cannot do."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import torch
from torch import nn

from ._checkpoint import Checkpoint, digest_of
from ._overrides import Overrides
from ._parameters import UnloadedParameter, unloaded

# Their hooks only collect the results of whole layers.
_OWN_HOOKS = "transformers."


@dataclass(frozen=True)
class _Shape:
    kind: type
    children: dict[str, _Shape]
    parameters: tuple[str, ...]
    dropout: float | None


class Original:
    """The layers as the checkpoint has them. It replaces their parameters with unloaded ones."""

    def __init__(self, layers: Iterable[nn.Module], checkpoint: Checkpoint) -> None:
        self._checkpoint = checkpoint
        self.digests: dict[str, str] = {}
        """Of the parameters that have been loaded, until one is seen to have changed."""
        self.shapes = [self._prepare(layer, str(at)) for at, layer in enumerate(layers)]

    def _prepare(self, module: nn.Module, path: str) -> _Shape:
        own = dict(module.named_parameters(recurse=False))
        for name, one in own.items():
            key = f"{path}.{name}"
            setattr(module, name, unloaded(one, key, partial(self._read, key, one.dtype)))
        children = {name: self._prepare(one, f"{path}.{name}") for name, one in module.named_children()}
        return _Shape(
            type(module), children, tuple(own), module.p if isinstance(module, nn.Dropout) else None
        )

    def _read(self, name: str, dtype: torch.dtype) -> torch.Tensor:
        values = self._checkpoint.read(f"{self._checkpoint.family.layers}.{name}", dtype)
        self.digests[name] = digest_of(values)
        return values


@dataclass
class Changes:
    """The layers at the time of one call."""

    original: Original
    parameters: dict[str, torch.Tensor] = field(default_factory=dict)
    """All that take part in it."""
    _loaded: Overrides = field(default_factory=Overrides)
    version: Any = None
    """Equal for two calls if the stages need nothing new, and None if they need nothing at all."""

    @classmethod
    def of(cls, layers: Iterable[nn.Module], original: Original) -> Changes:
        changes = cls(original)
        for at, (layer, shape) in enumerate(zip(layers, original.shapes, strict=True)):
            changes._visit(layer, shape, str(at))
        loaded = changes._loaded
        if loaded.tensors or loaded.dropouts:
            # PyTorch counts changes in place, but has no public name for the count.
            marks = [(one.data_ptr(), getattr(one, "_version", object())) for one in loaded.tensors.values()]
            changes.version = loaded.outline(), marks
        return changes

    def overrides(self) -> Overrides:
        """It leaves out the weights that were only read, for example to be saved."""
        loaded, digests = self._loaded, self.original.digests
        same = {name for name in loaded.weights if name in digests}
        for name in list(same):
            if digests.get(name) != digest_of(loaded.tensors[name]):
                same.remove(name)
                digests.pop(name, None)
        tensors = {name: one for name, one in loaded.tensors.items() if name not in same}
        weights = [name for name in loaded.weights if name not in same]
        return Overrides(tensors, weights, loaded.adapters, loaded.dropouts)

    def _visit(self, module: Any, shape: _Shape, path: str) -> None:
        if type(module) is not shape.kind:
            module = self._without_lora(module, shape, path)
        _refuse_hooks(module, path)
        if shape.dropout is not None and module.p != shape.dropout:
            self._loaded.dropouts[path] = module.p
        for name in shape.parameters:
            key = f"{path}.{name}"
            one = self.parameters[key] = getattr(module, name)
            if not (isinstance(one, UnloadedParameter) and one.source[0] == key):
                self._loaded.tensors[key] = one
                self._loaded.weights.append(key)
        for name, child in shape.children.items():
            self._visit(getattr(module, name), child, f"{path}.{name}")

    def _without_lora(self, module: Any, shape: _Shape, path: str) -> nn.Module:
        kind = type(module)
        is_lora = (kind.__module__, kind.__name__) == ("peft.tuners.lora.layer", "Linear")
        if not is_lora or type(module.base_layer) is not shape.kind:
            raise _unsupported(path, f"is a {kind.__module__}.{kind.__name__}")
        _refuse_hooks(module, path)
        if module.disable_adapters and module.merged:
            module.unmerge()
        is_off = module.disable_adapters or module.merged
        for name in () if is_off else (one for one in module.active_adapters if one in module.lora_A):
            if name in module.lora_variant:
                raise _unsupported(path, f"has {type(module.lora_variant[name]).__name__}")
            low, high, dropout = module.lora_A[name], module.lora_B[name], module.lora_dropout[name]
            adapter = {
                "scaling": module.scaling[name],
                "dropout": getattr(dropout, "p", 0) * dropout.training,
            }
            for part, one in (("a", low.weight), ("b", high.weight), ("bias", high.bias)):
                key = adapter[part] = f"{path}.{name}.{part}"
                if one is not None:
                    self.parameters[key] = self._loaded.tensors[key] = one
            self._loaded.adapters.setdefault(path, []).append(adapter)
        return module.base_layer


def _refuse_hooks(module: nn.Module, path: str) -> None:
    """The module does not run here, so they would see nothing or the wrong values."""
    for kind in ("_forward_hooks", "_forward_pre_hooks", "_backward_hooks", "_backward_pre_hooks"):
        for hook in vars(module).get(kind, {}).values():
            if not getattr(hook, "__module__", "").startswith(_OWN_HOOKS):
                raise _unsupported(path, "has a hook")


def _unsupported(path: str, what: str) -> ValueError:
    return ValueError(
        f"the module {path} of the layers {what}, which a stage cannot run; "
        "stages take changed weights and plain LoRA adapters, and give output_hidden_states"
    )
