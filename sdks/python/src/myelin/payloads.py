"""How values become the payloads of messages, and back."""

from __future__ import annotations

import contextlib
import json
import re
from typing import Any

from . import _msgpack, _tensor_values, tensors
from ._exact_json import require_exact, to_json
from ._frames import Buffer
from ._plain import converted, naming_field, plain

BUILT_IN = frozenset(
    (
        "ping",
        "pong",
        "heartbeat",
        "task-assignment",
        "status-update",
        "neural-update",
        "forward-data",
        "backward-data",
        "hebbian-data",
        "weight-sync",
        "coordination",
        "discovery",
    )
)
"""Message types whose payload is a MessagePack map with the fields of spec/session-protocol.md."""

# Text that could be taken for JSON ends with a mark (spec/sdk-protocol.md, "Text").
_TEXT_MARK = " \t\t \t  \t\t\t \t   \t"
_JSON_START = re.compile(r'[ \t\r\n\ufeff]*(?:["[{]|\Z)')
_JSON_WORD = re.compile(r"[ \t\r\n\ufeff]*(?:-?[0-9][0-9.eE+-]*|true|false|null|NaN|-?Infinity)[ \t\r\n]*")
_OF_BYTES = ("data", "echo")

Text = str
"""A ``str`` always arrives as text, also if it looks like JSON."""

# Only Python reads it, so it may have NaN.
_beside_tensors = json.JSONEncoder(separators=(",", ":"), default=converted).encode


def type_name(name: str) -> str:
    """Message types have names in kebab-case. Python names, such as ``task_assignment``, stand for them."""
    return name.replace("_", "-")


def encode(type: str, value: Any, *, marks_text: bool = True) -> Buffer:
    """Bytes stay as they are, and text becomes UTF-8. A value with arrays becomes safetensors. Everything
    else becomes MessagePack for a built-in type, and JSON for any other. A refusal names the field."""
    if isinstance(value, (bytes, bytearray)):
        return value
    if isinstance(value, memoryview):
        return value.cast("B")
    if value is None and type != "json":
        return b""
    if type in BUILT_IN:
        return naming_field(_to_msgpack, value)
    if isinstance(value, str) and type != "json":
        is_marked = marks_text and type not in _OF_BYTES and _needs_mark(value)
        return (value + _TEXT_MARK if is_marked else value).encode()
    if hasattr(value, "__array__"):
        return _to_safetensors({"": value})
    if isinstance(value, dict) and _has_only_arrays(value):
        require_exact(value)
        return _to_safetensors(value)
    try:
        return naming_field(to_json, value).encode()
    except TypeError, ValueError:
        naming_field(require_exact, value)
        rest, found, paths = naming_field(_tensor_values.split, value)
        # A number of NumPy must not turn JSON into a file that its receiver does not expect.
        if type == "json" or all(map(_is_number, found.values())):
            raise
    return _tensor_values.encode(naming_field(_beside_tensors, rest), found, paths)


def decode(type: str, payload: bytes) -> Any:
    """The value of a payload of a built-in type, of JSON or of text. Raises ValueError for anything else."""
    if type in BUILT_IN:
        return _msgpack.decode(payload)
    try:
        return json.loads(payload)
    except ValueError:
        text = payload.decode()
        if type == "json" or _JSON_START.match(text):
            raise
        return text


def text_of(type: str, payload: bytes) -> str:
    """A sender whose type is JSON has put its text in quotes."""
    text = payload.decode()
    if text.startswith('"') and text.endswith('"') and type not in _OF_BYTES:
        with contextlib.suppress(ValueError):
            return str(json.loads(text))
    return text


def _has_only_arrays(value: dict[Any, Any]) -> bool:
    for item in value.values():
        if not hasattr(item, "__array__"):
            return False
    return bool(value)


def _is_number(item: Any) -> bool:
    return any(kind.__name__ == "generic" for kind in item.__class__.__mro__)


def _needs_mark(text: str) -> bool:
    return bool(_JSON_START.match(text) or _JSON_WORD.fullmatch(text)) or text.endswith(_TEXT_MARK)


def _to_safetensors(arrays: dict[str, Any]) -> bytes:
    # Unlike the result of ``tensors.pack``, bytes can wait for the agent without another copy.
    return b"".join(tensors._pieces(arrays))


def _to_msgpack(value: Any) -> bytes:
    try:
        return _msgpack.encode(value)
    except TypeError:
        return _msgpack.encode(plain(value, is_converted=True))
