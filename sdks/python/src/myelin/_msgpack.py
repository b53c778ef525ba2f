"""MessagePack, as far as Myelin needs it: maps, lists, text, bytes, numbers, booleans, nil and
extensions. https://github.com/msgpack/msgpack/blob/master/spec.md"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from typing import Any

_LENGTHS = {
    # The first byte of a value, with the format of the length that follows.
    0xC4: (">B", "bytes"), 0xC5: (">H", "bytes"), 0xC6: (">I", "bytes"),
    0xD9: (">B", "text"), 0xDA: (">H", "text"), 0xDB: (">I", "text"),
    0xC7: (">B", "extension"), 0xC8: (">H", "extension"), 0xC9: (">I", "extension"),
    0xDC: (">H", "list"), 0xDD: (">I", "list"),
    0xDE: (">H", "map"), 0xDF: (">I", "map"),
}  # fmt: skip
_NUMBERS = {
    0xCA: ">f", 0xCB: ">d", 0xCC: ">B", 0xCD: ">H", 0xCE: ">I", 0xCF: ">Q",
    0xD0: ">b", 0xD1: ">h", 0xD2: ">i", 0xD3: ">q",
}  # fmt: skip
_CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}


@dataclass(frozen=True)
class Extension:
    """Bytes with a MessagePack extension type from -128 to 127. Type -1 is a timestamp."""

    type: int
    data: bytes


@dataclass(frozen=True)
class Packed:
    """A value that is encoded already."""

    data: bytes


def encode(value: Any) -> bytes:
    out = bytearray()
    _write(out, value)
    return bytes(out)


def _write(out: bytearray, value: Any) -> None:
    if value is None:
        out.append(0xC0)
    elif isinstance(value, bool):
        out.append(0xC3 if value else 0xC2)
    elif isinstance(value, int):
        _write_integer(out, value)
    elif isinstance(value, float):
        out += struct.pack(">Bd", 0xCB, value)
    elif isinstance(value, str):
        text = value.encode()
        _write_length(out, len(text), (0xA0, 32), (0xD9, 0xDA, 0xDB))
        out += text
    elif isinstance(value, (bytes, bytearray, memoryview)):
        view = memoryview(value).cast("B")
        _write_length(out, len(view), (0, 0), (0xC4, 0xC5, 0xC6))
        out += view
    elif isinstance(value, dict):
        _write_length(out, len(value), (0x80, 16), (None, 0xDE, 0xDF))
        for key, item in value.items():
            _write(out, key)
            _write(out, item)
    elif isinstance(value, (list, tuple)):
        _write_length(out, len(value), (0x90, 16), (None, 0xDC, 0xDD))
        for item in value:
            _write(out, item)
    elif isinstance(value, Packed):
        out += value.data
    elif isinstance(value, Extension):
        _write_length(out, len(value.data), (0, 0), (0xC7, 0xC8, 0xC9))
        out += value.type.to_bytes(1, "big", signed=True) + value.data
    else:
        raise TypeError(f"a payload cannot contain {type(value).__name__}")


def _write_integer(out: bytearray, value: int) -> None:
    if -32 <= value < 128:
        out += struct.pack(">b", value)
        return
    unsigned, signed = (0xCC, 0xCD, 0xCE, 0xCF), (0xD0, 0xD1, 0xD2, 0xD3)
    for code, size in zip(unsigned if value >= 0 else signed, (1, 2, 4, 8), strict=True):
        try:
            out += bytes([code]) + value.to_bytes(size, "big", signed=value < 0)
            return
        except OverflowError:
            continue
    raise OverflowError("an integer in a payload has at most 64 bits")


def _write_length(
    out: bytearray, length: int, short: tuple[int, int], codes: tuple[int | None, int, int]
) -> None:
    code, limit = short
    if length < limit:
        out.append(code | length)
    elif length < 256 and codes[0] is not None:
        out += struct.pack(">BB", codes[0], length)
    elif length < 65536:
        out += struct.pack(">BH", codes[1], length)
    else:
        out += struct.pack(">BI", codes[2], length)


def decode(data: bytes) -> Any:
    """Raises ValueError for anything but one complete value."""
    try:
        value, end = _read(data, 0)
    except (struct.error, IndexError, UnicodeDecodeError, TypeError, RecursionError) as error:
        raise ValueError("malformed MessagePack") from error
    if end != len(data):
        raise ValueError("malformed MessagePack: bytes are left over")
    return value


def _read(data: bytes, at: int) -> tuple[Any, int]:
    code = data[at]
    at += 1
    if code < 0x80:
        return code, at
    if code >= 0xE0:
        return code - 256, at
    if code < 0x90:
        return _read_items(data, at, "map", code & 15)
    if code < 0xA0:
        return _read_items(data, at, "list", code & 15)
    if code < 0xC0:
        return _read_items(data, at, "text", code & 31)
    if code in _CONSTANTS:
        return _CONSTANTS[code], at
    if code in _NUMBERS:
        form = _NUMBERS[code]
        return struct.unpack_from(form, data, at)[0], at + struct.calcsize(form)
    if code in _LENGTHS:
        form, kind = _LENGTHS[code]
        return _read_items(data, at + struct.calcsize(form), kind, struct.unpack_from(form, data, at)[0])
    if 0xD4 <= code <= 0xD8:
        return _read_items(data, at, "extension", 1 << (code - 0xD4))
    raise ValueError("malformed MessagePack: a reserved byte")


def _read_items(data: bytes, at: int, kind: str, length: int) -> tuple[Any, int]:
    if kind in ("text", "bytes"):
        end = at + length
        if end > len(data):
            raise IndexError
        return (data[at:end].decode() if kind == "text" else data[at:end]), end
    if kind == "extension":
        content, end = _read_items(data, at + 1, "bytes", length)
        return Extension(struct.unpack_from(">b", data, at)[0], content), end
    if kind == "list":
        items = []
        for _ in range(length):
            item, at = _read(data, at)
            items.append(item)
        return items, at
    entries = {}
    for _ in range(length):
        key, at = _read(data, at)
        entries[key], at = _read(data, at)
    return entries, at
