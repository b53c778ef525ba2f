"""Finds out how the caller's layers differ from those of the stages, and refuses what a stage cannot do."""

from __future__ import annotations

import copy
import hashlib
import json
from dataclasses import dataclass, field
from functools import cached_property, partial
from typing import Any

import torch
from torch import nn

from .._stage_torch import version_of
from ._checkpoint import Checkpoint, digest_of
from ._overrides import SETTINGS, Overrides, layer_of
from ._parameters import UnloadedParameter, unloaded

# Their hooks only collect the results of whole layers.
_OWN_HOOKS = "transformers."
# What the layers and their masks read from the configuration during a pass.
_CONFIGURATION = ("is_causal", "sliding_window", "layer_types", "rope_parameters")
_INTEGERS = {1: torch.int8, 2: torch.int16, 4: torch.int32, 8: torch.int64}


@dataclass(frozen=True)
class _Shape:
    kind: type
    children: dict[str, _Shape]
    parameters: tuple[str, ...]
    attributes: dict[str, Any]


class Original:
    """The layers as the checkpoint has them. It replaces their parameters with unloaded ones."""

    def __init__(self, base: Any, checkpoint: Checkpoint) -> None:
        self._checkpoint = checkpoint
        self._configuration = {
            name: copy.deepcopy(getattr(base.config, name, None)) for name in _CONFIGURATION
        }
        self._rotary: Any = copy.deepcopy(getattr(base, "rotary_emb", None))
        self.sources: dict[str, object] = {}
        """They tell its unloaded parameters from those of another model."""
        self.digests: dict[str, str] = {}
        """Of the parameters that have been loaded, until one is seen to have changed."""
        layers = getattr(base, checkpoint.family.layers)
        self.shapes = [self._prepare(layer, str(at)) for at, layer in enumerate(layers)]

    @property
    def has_fixed_positions(self) -> bool:
        """Otherwise the encoding of a position depends on the length of the text at that time."""
        kind = getattr(self._rotary, "rope_type", "")
        return "dynamic" not in kind and kind != "longrope"

    def require_configuration(self, base: Any) -> None:
        changed = [
            name for name, one in self._configuration.items() if getattr(base.config, name, None) != one
        ]
        if self._rotary is not None and not self._is_same_rotary(base.rotary_emb):
            changed.append("rotary_emb")
        if changed:
            raise ValueError(
                f"the stages cannot follow your change of {changed[0]}; "
                "save the model with that configuration, and serve that"
            )

    def _is_same_rotary(self, found: Any) -> bool:
        if type(found) is not type(self._rotary) or found.rope_type != self._rotary.rope_type:
            return False
        # Module.to() rounds the frequencies.
        return not self.has_fixed_positions or (
            found.attention_scaling == self._rotary.attention_scaling
            and torch.allclose(found.inv_freq.to(self._rotary.inv_freq), self._rotary.inv_freq, 0.01, 1e-7)
        )

    def _prepare(self, module: nn.Module, path: str) -> _Shape:
        own = dict(module.named_parameters(recurse=False))
        for name, one in own.items():
            key = f"{path}.{name}"
            setattr(module, name, unloaded(one, key, partial(self._read, key, one.dtype)))
            self.sources[key] = getattr(module, name).source
        children = {name: self._prepare(one, f"{path}.{name}") for name, one in module.named_children()}
        attributes = {
            name: value
            for name, value in vars(module).items()
            if isinstance(value, (int, float, str, type(None)))
            and not name.startswith("_")
            and name not in ("training", "gradient_checkpointing")
        }
        return _Shape(type(module), children, tuple(own), attributes)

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

    @classmethod
    def of(cls, layers: nn.ModuleList, original: Original) -> Changes:
        changes = cls(original)
        for at, (layer, shape) in enumerate(zip(layers, original.shapes, strict=True)):
            changes._visit(layer, shape, str(at), layer.training)
        return changes

    @cached_property
    def version(self) -> object:
        """Equal for two calls if the stages need nothing new, and None if they need nothing at all."""
        loaded = self._loaded
        if not (loaded.tensors or loaded.settings):
            return None
        # PyTorch does not count a change through .data.
        return loaded.outline(), [(version_of(one), _checksum(one)) for one in loaded.tensors.values()]

    @property
    def may_draw(self) -> bool:
        """Whether a layer that is not in training mode can have dropout."""
        adapters = (one for each in self._loaded.adapters.values() for one in each)
        return bool(self._loaded.settings) or any(one["dropout"] for one in adapters)

    def weights_mark(self) -> int:
        """A number that is the same for the same weights and adapters, in any process."""
        own = self.overrides()
        sums = {name: _checksum(one) for name, one in own.tensors.items()}
        scalings = {path: [one["scaling"] for one in each] for path, each in own.adapters.items()}
        text = json.dumps([list(sums.values()), scalings])
        return int(hashlib.sha256(text.encode()).hexdigest()[:15], 16)

    def within(self, layers: range) -> Changes:
        parameters = {name: one for name, one in self.parameters.items() if layer_of(name) in layers}
        return Changes(self.original, parameters, self._loaded.within(layers))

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
        return Overrides(tensors, weights, loaded.adapters, loaded.settings)

    def _visit(self, module: Any, shape: _Shape, path: str, is_training: bool) -> None:
        if type(module) is not shape.kind:
            module = self._without_lora(module, shape, path)
        _refuse_hooks(module, path)
        for name, value in (shape.attributes | {"training": is_training}).items():
            if (found := getattr(module, name)) != value:
                if name not in SETTINGS:
                    raise _unsupported(path, f"has another {name}")
                self._loaded.settings[f"{path}.{name}"] = SETTINGS[name](found)
        if "bias" not in shape.parameters and isinstance(getattr(module, "bias", None), nn.Parameter):
            raise _unsupported(path, "has got a bias")
        for name in shape.parameters:
            key = f"{path}.{name}"
            one = self.parameters[key] = getattr(module, name)
            if not (isinstance(one, UnloadedParameter) and one.source is self.original.sources[key]):
                self._loaded.tensors[key] = one
                self._loaded.weights.append(key)
        for name, child in shape.children.items():
            self._visit(getattr(module, name), child, f"{path}.{name}", is_training)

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
    # The runner has checked that of the layer itself.
    if "." in path and "forward" in vars(module):
        raise _unsupported(path, "has another forward")
    for kind in ("_forward_hooks", "_forward_pre_hooks", "_backward_hooks", "_backward_pre_hooks"):
        for hook in vars(module).get(kind, {}).values():
            if "adapter_names" in getattr(hook, "keywords", ()):
                # PEFT leaves these hooks behind when a call raises.
                raise ValueError("a split model takes no adapter_names; load it again, and use set_adapter")
            if not getattr(hook, "__module__", "").startswith(_OWN_HOOKS):
                raise _unsupported(path, "has a hook")


def _checksum(tensor: torch.Tensor) -> int:
    """The sum of its bit patterns."""
    return int(tensor.detach().view(_INTEGERS[tensor.element_size()]).sum(dtype=torch.int64))


def _unsupported(path: str, what: str) -> ValueError:
    return ValueError(
        f"the module {path} of the layers {what}, which a stage cannot run; "
        "stages take changed weights and plain LoRA adapters, and give output_hidden_states"
    )
