"""Weights of 8 and 4 bits, by torchao. Only the linear modules of the layers are quantised, and they still
compute in the stage's type."""

from __future__ import annotations

import importlib
import math
import shlex
import sys
from typing import Any

import torch
from torch import nn

_FORMATS = {8: "int8", 4: "nf4"}
# NF4 has a scale for each block of weights, and quantises those scales in blocks too.
_NF4_BLOCK, _NF4_SCALE_BLOCK = 64, 256


def precision_name(dtype: str, bits: int | None) -> str:
    """Such as ``float32`` or ``bfloat16+int8``. A route has only stages of one precision."""
    if bits is not None and bits not in _FORMATS:
        raise ValueError(f"bits must be 8 or 4, not {bits!r}")
    return dtype if bits is None else f"{dtype}+{_FORMATS[bits]}"


def quantise(layer: nn.Module, bits: int) -> None:
    library, linears = _torchao(), _linears(layer)
    if bits == 8:
        # The settings for the compiler would lower the precision of all products in this process.
        library.quantize_(layer, library.Int8WeightOnlyConfig(set_inductor_config=False))
        return
    for linear in linears:
        blocks, rest = divmod(linear.weight.numel(), _NF4_BLOCK)
        if rest:
            raise ValueError(f"4 bits need matrices with a multiple of {_NF4_BLOCK} weights; use 8 bits")
        packed = library.to_nf4(linear.weight.data, _NF4_BLOCK, math.gcd(blocks, _NF4_SCALE_BLOCK))
        linear.weight = nn.Parameter(packed, requires_grad=False)


def estimated_bytes(layer: nn.Module, bits: int | None) -> int:
    """What a layer will take. It may be on the device ``meta``."""
    whole = sum(one.nbytes for one in layer.parameters())
    if bits is None:
        return int(whole)
    weights = [one.weight for one in _linears(layer)]
    # The scales take at most another quarter of a bit for each weight.
    return int(whole + sum(math.ceil(one.numel() * (bits + 0.25) / 8) - one.nbytes for one in weights))


def stored_bytes(tensor: torch.Tensor) -> int:
    """A quantised tensor reports the size of its original, so this adds up its parts."""
    if not is_quantised(tensor):
        return int(tensor.nbytes)
    return sum(stored_bytes(getattr(tensor, name)) for name in tensor.__tensor_flatten__()[0])


def is_quantised(tensor: torch.Tensor) -> bool:
    return hasattr(tensor, "__tensor_flatten__")


def _linears(layer: nn.Module) -> list[nn.Module]:
    found = [one for one in layer.modules() if isinstance(one, nn.Linear)]
    if not found:
        raise ValueError("torchao cannot quantise the layers of this family; leave out the bits")
    return found


def _torchao() -> Any:
    try:
        return importlib.import_module("torchao.quantization")
    except ModuleNotFoundError:
        install = shlex.join([sys.executable, "-m", "pip", "install", "torchao"])
        raise ModuleNotFoundError(f"weights of 8 or 4 bits need torchao; run: {install}") from None
