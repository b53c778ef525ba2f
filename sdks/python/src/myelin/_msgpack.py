"""MessagePack, as far as Myelin needs it: maps, lists, text, bytes, numbers, booleans, nil and
extensions. https://github.com/msgpack/msgpack/blob/master/spec.md"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from typing import Any

_LENGTH_FORMS = {
    # The first byte of a value, with the format of the length that follows.
    0xC4: (">B", "bytes"), 0xC5: (">H", "bytes"), 0xC6: (">I", "bytes"),
    0xD9: (">B", "text"), 0xDA: (">H", "text"), 0xDB: (">I", "text"),
    0xC7: (">B", "extension"), 0xC8: (">H", "extension"), 0xC9: (">I", "extension"),
    0xDC: (">H", "list"), 0xDD: (">I", "list"),
    0xDE: (">H", "map"), 0xDF: (">I", "map"),
}  # fmt: skip
_NUMBER_FORMS = {
    0xCA: ">f", 0xCB: ">d", 0xCC: ">B", 0xCD: ">H", 0xCE: ">I", 0xCF: ">Q",
    0xD0: ">b", 0xD1: ">h", 0xD2: ">i", 0xD3: ">q",
}  # fmt: skip
_LENGTHS = {code: (struct.Struct(form), kind) for code, (form, kind) in _LENGTH_FORMS.items()}
_NUMBERS = {code: struct.Struct(form) for code, form in _NUMBER_FORMS.items()}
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
    # The most frequent kinds come first, and a short text costs no further call.
    if isinstance(value, str):
        text = value.encode()
        if len(text) < 32:
            out.append(0xA0 | len(text))
        else:
            _write_length(out, len(text), (0, 0), (0xD9, 0xDA, 0xDB))
        out += text
    elif isinstance(value, dict):
        _write_length(out, len(value), (0x80, 16), (None, 0xDE, 0xDF))
        for key, item in value.items():
            _write(out, key)
            _write(out, item)
    elif isinstance(value, bool):
        out.append(0xC3 if value else 0xC2)
    elif isinstance(value, int):
        _write_integer(out, value)
    elif isinstance(value, float):
        out += struct.pack(">Bd", 0xCB, value)
    elif value is None:
        out.append(0xC0)
    elif isinstance(value, (bytes, bytearray, memoryview)):
        view = memoryview(value).cast("B")
        _write_length(out, len(view), (0, 0), (0xC4, 0xC5, 0xC6))
        out += view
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
    bits = value.bit_length() if value >= 0 else (~value).bit_length() + 1
    if bits > 64:
        raise OverflowError("an integer in a payload has at most 64 bits")
    # The codes for 1, 2, 4 and 8 bytes follow each other.
    power = ((bits - 1) >> 3).bit_length()
    out.append((0xCC if value >= 0 else 0xD0) + power)
    out += value.to_bytes(1 << power, "big", signed=value < 0)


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
    if end > len(data):
        raise ValueError("malformed MessagePack")
    if end < len(data):
        raise ValueError("malformed MessagePack: bytes are left over")
    return value


def _read(data: bytes, at: int) -> tuple[Any, int]:
    """One call for each value, because calls are most of the time that a large one takes."""
    code = data[at]
    at += 1
    if 0xA0 <= code < 0xC0:
        kind, length = "text", code & 31
    elif code < 0x80:
        return code, at
    elif code < 0xA0:
        kind, length = "map" if code < 0x90 else "list", code & 15
    elif code in _LENGTHS:
        form, kind = _LENGTHS[code]
        length = form.unpack_from(data, at)[0]
        at += form.size
    elif code in _NUMBERS:
        form = _NUMBERS[code]
        return form.unpack_from(data, at)[0], at + form.size
    elif code in _CONSTANTS:
        return _CONSTANTS[code], at
    elif code >= 0xE0:
        return code - 256, at
    elif 0xD4 <= code <= 0xD8:
        kind, length = "extension", 1 << (code - 0xD4)
    else:
        raise ValueError("malformed MessagePack: a reserved byte")
    # A value that ends beyond the data fails at the next read, or at the end of ``decode``.
    if kind == "text":
        return data[at : at + length].decode(), at + length
    if kind == "map":
        entries = {}
        for _ in range(length):
            key, at = _read(data, at)
            entries[key], at = _read(data, at)
        return entries, at
    if kind == "list":
        items = []
        for _ in range(length):
            item, at = _read(data, at)
            items.append(item)
        return items, at
    if kind == "bytes":
        return data[at : at + length], at + length
    return Extension(struct.unpack_from(">b", data, at)[0], data[at + 1 : at + 1 + length]), at + 1 + length
