"""The arguments and results of a module, as JSON beside a safetensors file. Reading them runs no code of
the sender: there are only tensors, numbers, texts, lists, tuples and dicts."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

import torch

from . import tensors
from ._frames import Buffer

_DEPTH_MAX = 32

Outcome = tuple[dict[str, Any], Sequence[Any]]
"""What an answer says, and its tensors."""


class Fault(Exception):
    """The stage answers with its text in place of a result."""

    def __init__(self, text: str, kind: str = "failed") -> None:
        super().__init__(text)
        self.kind = kind


class Fields(dict[str, Any]):
    """Stands for a ``ModelOutput`` of Transformers: its fields are keys, attributes and positions."""

    def __getattr__(self, name: str) -> Any:
        if name not in self:
            raise AttributeError(name)
        return self[name]

    def __getitem__(self, key: Any) -> Any:
        return super().__getitem__(key) if isinstance(key, str) else self.to_tuple()[key]

    def to_tuple(self) -> tuple[Any, ...]:
        return tuple(self.values())


class Named(tuple[Any, ...]):
    """Stands for a named tuple."""

    _fields: Sequence[str] = ()

    def __getattr__(self, name: str) -> Any:
        if name not in self._fields:
            raise AttributeError(name)
        return self[self._fields.index(name)]


def flatten(value: Any) -> tuple[Any, list[torch.Tensor]]:
    """The outline of a value for JSON, and its tensors. One that occurs twice is listed once."""
    found: dict[int, tuple[int, torch.Tensor]] = {}

    def outline(item: Any, depth: int) -> Any:
        if depth > _DEPTH_MAX:
            raise TypeError(f"a value for a stage has more than {_DEPTH_MAX} levels, or contains itself")
        if item is None or isinstance(item, (bool, int, float, str)):
            return item
        if isinstance(item, torch.Tensor):
            return ["tensor", found.setdefault(id(item), (len(found), item))[0]]
        if isinstance(item, Mapping):
            pairs = [[outline(key, depth + 1), outline(one, depth + 1)] for key, one in item.items()]
            return ["fields" if hasattr(item, "to_tuple") else "dict", pairs]
        if isinstance(item, (list, tuple)):
            items = [outline(one, depth + 1) for one in item]
            if hasattr(item, "_fields"):
                return ["named", items, list(item._fields)]
            return ["list" if isinstance(item, list) else "tuple", items]
        name = type(item).__name__
        mend = "pass use_cache=False" if "Cache" in name else "use tensors, numbers, texts, lists or dicts"
        raise TypeError(f"a stage can neither take nor return {name}; {mend}")

    return outline(value, 0), [tensor for _, tensor in found.values()]


def restore(outline: Any, found: Sequence[torch.Tensor]) -> Any:
    if not isinstance(outline, list):
        return outline
    kind, content = outline[:2]
    if kind == "tensor":
        return found[content]
    if kind in ("dict", "fields"):
        pairs = {restore(key, found): restore(one, found) for key, one in content}
        return pairs if kind == "dict" else Fields(pairs)
    items = [restore(one, found) for one in content]
    if kind != "named":
        return items if kind == "list" else tuple(items)
    named = Named(items)
    named._fields = tuple(outline[2])
    return named


def encode(about: Mapping[str, Any], found: Sequence[torch.Tensor | None] = ()) -> bytes:
    for tensor in found:
        if tensor is not None and tensor.layout != torch.strided:
            raise TypeError("a stage can neither take nor return a sparse tensor; call to_dense()")
    present = {str(at): tensor for at, tensor in enumerate(found) if tensor is not None}
    # NumPy reads bfloat16 as float32, so the types are named.
    types = [None if tensor is None else str(tensor.dtype) for tensor in found]
    return b"".join(tensors._pieces(present, {"call": json.dumps({**about, "types": types})}))


def decode(payload: Buffer) -> tuple[dict[str, Any], list[Any]]:
    """The tensors have memory of their own. Raises ValueError if the payload is malformed."""
    try:
        about, arrays = json.loads(tensors.metadata(payload)["call"]), tensors.unpack(payload)
        return about, [
            kind and torch.tensor(arrays[str(at)], dtype=torch.bfloat16 if kind == "torch.bfloat16" else None)
            for at, kind in enumerate(about["types"])
        ]
    except (LookupError, TypeError, RecursionError) as error:
        raise ValueError("the payload is no call of a stage, and no answer of one") from error
