"""Tensors beside other values, as a safetensors file (spec/sdk-protocol.md, "Tensors").

Its metadata has the value as JSON, with null for each tensor, and the path of each tensor in it."""

from __future__ import annotations

import json
from typing import Any

from . import tensors
from ._frames import Buffer
from ._plain import plain

_VALUE, _PATHS = "myelin.value", "myelin.paths"

Path = list[str | int]


def split(value: Any) -> tuple[Any, dict[str, Any], dict[str, Path]]:
    """The value without its tensors, and the tensors and their paths by names such as ``layers.0``."""
    found: dict[str, Any] = {}
    paths: dict[str, Path] = {}

    def without(item: Any, path: Path) -> Any:
        if isinstance(item, dict):
            return {key: without(one, [*path, _key(key)]) for key, one in item.items()}
        if isinstance(item, list):
            return [without(one, [*path, at]) for at, one in enumerate(item)]
        if not hasattr(item, "__array__") or isinstance(item, (float, str)):
            return item
        name = ".".join(map(str, path))
        while name in found or name == "__metadata__":
            name += "'"
        found[name], paths[name] = item, path
        return None

    return without(plain(value, is_converted=True), []), found, paths


def encode(text: str, found: dict[str, Any], paths: dict[str, Path]) -> bytes:
    """Takes the results of ``split``, the first as JSON."""
    return b"".join(tensors._pieces(found, {_VALUE: text, _PATHS: json.dumps(paths)}))


def is_tensors(payload: Buffer) -> bool:
    """Whether the payload begins like a safetensors file, which JSON and text never do."""
    return payload[4:9] == b"\0\0\0\0{" and 8 + int.from_bytes(payload[:4], "little") <= len(payload)


def decode(payload: Buffer) -> Any:
    """Its arrays share the memory of the payload. Raises ValueError if that is malformed."""
    arrays = tensors.unpack(payload)
    try:
        about = tensors.metadata(payload)
        if _VALUE not in about:
            return arrays[""] if list(arrays) == [""] else arrays
        root = [json.loads(about[_VALUE])]
        for name, path in json.loads(about[_PATHS]).items():
            holder, place = root, 0
            for step in path:
                holder, place = holder[place], step
            holder[place] = arrays[name]
    except (AttributeError, LookupError, TypeError, RecursionError) as error:
        raise ValueError("the values beside the tensors are malformed") from error
    return root[0]


def _key(key: Any) -> str:
    """The text that JSON makes of a key."""
    return key if isinstance(key, str) else json.dumps(key)
