"""The submodules, parameters and buffers of a served module, and their reconstruction at a caller."""

from __future__ import annotations

import functools
import itertools
from typing import Any

import torch

# Recipes for weight decay, freezing and initialisation look for these classes. None needs more than plain
# attributes to be saved, loaded and moved.
_LAYERS = {
    *("Sequential", "ModuleList", "ModuleDict", "Linear", "Embedding", "Dropout"),
    *("LayerNorm", "GroupNorm", "RMSNorm"),
    *(f"{name}{n}d" for name in ("Conv", "ConvTranspose", "BatchNorm", "InstanceNorm") for n in (1, 2, 3)),
}
_OPTIONAL_TENSORS = ("weight", "bias", "running_mean", "running_var", "num_batches_tracked")
_SERVED_NAME = "_myelin_name"


class Placeholder(torch.nn.Module):  # type: ignore[misc]
    """Holds the parameters and buffers of a submodule that the stage computes."""

    def __init__(self) -> None:
        # The constructor of the layer would make weights of its own.
        torch.nn.Module.__init__(self)

    def forward(self, *_: Any, **__: Any) -> Any:
        raise RuntimeError("a submodule of a stage cannot be called alone; call its RemoteModule")


def tensors_of(module: torch.nn.Module) -> dict[str, torch.Tensor]:
    """A tied weight has each of its names, but a submodule that occurs twice has only its first."""
    return {
        name: tensor
        for prefix, part in module.named_modules()
        for name, tensor in itertools.chain(
            part.named_parameters(prefix, recurse=False, remove_duplicate=False),
            part.named_buffers(prefix, recurse=False, remove_duplicate=False),
        )
    }


def describe(module: torch.nn.Module) -> dict[str, Any]:
    first = {id(part): name for name, part in module.named_modules()}
    parts = []
    for name, part in module.named_modules(remove_duplicate=False):
        layer = next((one for one in sorted(_LAYERS) if isinstance(part, getattr(torch.nn, one))), None)
        parts.append((name, first[id(part)], layer, _settings_of(part), part.training))
    parameters = dict(module.named_parameters(remove_duplicate=False))
    return {
        "parts": parts,
        "tensors": tensors_of(module),
        "parameters": {name: one.requires_grad for name, one in parameters.items()},
        "stored": list(module.state_dict()),
    }


def build(root: torch.nn.Module, layout: dict[str, Any]) -> None:
    """Gives ``root`` the submodules, parameters and buffers that ``describe`` has listed."""
    parts = {"": root}
    for name, first, layer, settings, is_training in layout["parts"]:
        if first not in parts:
            parts[first] = _placeholder_class(layer if layer in _LAYERS else None)()
            vars(parts[first]).update({key: one for key, one in settings.items() if _is_setting(key, one)})
            vars(parts[first])[_SERVED_NAME] = first
        parts[name] = parts[first]
        parts[name].training = is_training
        if name:
            parent, _, child = name.rpartition(".")
            parts[parent].add_module(child, parts[name])
    parameters: dict[int, torch.nn.Parameter] = {}
    stored = set(layout["stored"])
    for name, tensor in layout["tensors"].items():
        owner, _, own = name.rpartition(".")
        if name in layout["parameters"]:
            parameter = torch.nn.Parameter(tensor, layout["parameters"][name])
            parts[owner].register_parameter(own, parameters.setdefault(id(tensor), parameter))
        else:
            parts[owner].register_buffer(own, tensor, persistent=name in stored)


def structure_of(root: torch.nn.Module, layout: dict[str, Any]) -> dict[str, Any]:
    """What the stage cannot follow if the caller changes it."""
    settings = {name: list(own) for name, _, _, own, _ in layout["parts"]}
    structure: dict[str, Any] = dict.fromkeys(tensors_of(root))
    for name, part in root.named_modules():
        own = vars(part)
        # The hooks of the root run, around the call to the stage.
        has_hooks = bool(name) and any(map(own.get, ("forward", "_forward_hooks", "_forward_pre_hooks")))
        structure[name] = own.get(_SERVED_NAME), has_hooks, [own.get(key) for key in settings.get(name, ())]
    return structure


@functools.cache
def _placeholder_class(layer: str | None) -> Any:
    return Placeholder if layer is None else type(layer, (Placeholder, getattr(torch.nn, layer)), {})


def _settings_of(part: torch.nn.Module) -> dict[str, Any]:
    # Reading a parametrised weight can change the module, as spectral normalisation does.
    stored = (name for name in _OPTIONAL_TENSORS if not hasattr(type(part), name))
    absent = {name: None for name in stored if getattr(part, name, True) is None}
    return absent | {name: value for name, value in vars(part).items() if _is_setting(name, value)}


def _is_setting(name: str, value: Any) -> bool:
    items = value if isinstance(value, tuple) else (value,)
    is_plain = all(one is None or isinstance(one, (int, float, str)) for one in items)
    return is_plain and name != "training" and not name.startswith("_") and not hasattr(Placeholder, name)
