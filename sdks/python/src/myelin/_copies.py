"""The parts of a file of weights that need not travel: tensors that equal an earlier one, as tied weights do,
and those that the receiver has in its base, the weights that it holds already."""

from __future__ import annotations

import itertools
import json
import struct
from typing import Any, NamedTuple

# A smaller tensor is cheaper to send than to describe.
_COPY_BYTES_MIN = 1024
_COPIES_MAX = 16_384
_MARK_BYTES = 32
_PIECE_BYTES = 1 << 20


class Copy(NamedTuple):
    """So many bytes from ``at`` on are those from ``origin`` on, in the file itself or in the base."""

    at: int
    length: int
    origin: int
    source: str


def copies_of(file: memoryview, base: memoryview) -> list[Copy]:
    copies: list[Copy] = []
    firsts: dict[tuple[int, bytes, bytes], int] = {}
    known = _places(base)
    for name, (at, end) in sorted(_places(file).items(), key=lambda item: item[1]):
        data, length = file[at:end], end - at
        if length < _COPY_BYTES_MIN:
            continue
        mark = (length, bytes(data[:_MARK_BYTES]), bytes(data[-_MARK_BYTES:]))
        if name in known and _is_same(data, base[slice(*known[name])]):
            copies.append(Copy(at, length, known[name][0], "base"))
        elif mark in firsts and _is_same(data, file[firsts[mark] : firsts[mark] + length]):
            copies.append(Copy(at, length, firsts[mark], "file"))
        else:
            firsts[mark] = at
    return copies[:_COPIES_MAX]


def read_copies(given: Any, size: int, base_size: int) -> list[Copy]:
    """Raises ValueError unless the list of a peer is in order, and names only bytes that are there."""
    try:
        copies, end = [Copy(*one) for one in given], 0
    except TypeError as error:
        raise ValueError("its copies cannot be read") from error
    for at, length, origin, source in copies:
        are_counts = all(type(number) is int and number >= 0 for number in (at, length, origin))
        room = base_size if source == "base" else at if source == "file" else -1
        if not (are_counts and end <= at and at + length <= size and origin + length <= room):
            raise ValueError("its copies do not fit the file")
        end = at + length
    return copies


def remaining(copies: list[Copy], start: int, size: int) -> list[Copy]:
    """The copies from a place on, and an empty one at the end of the file."""
    return [*(copy for copy in copies if copy.at >= start), Copy(size, 0, 0, "base")]


def _places(file: memoryview) -> dict[str, tuple[int, int]]:
    start = 8 + struct.unpack_from("<Q", file)[0]
    header = json.loads(bytes(file[8:start]))
    header.pop("__metadata__", None)
    offsets = {name: entry["data_offsets"] for name, entry in header.items()}
    return {name: (start + begin, start + end) for name, (begin, end) in offsets.items()}


def _is_same(one: memoryview, other: memoryview) -> bool:
    """Most tensors differ in their first bytes. Views themselves compare slowly, one byte after the other."""
    starts = [0, *range(_MARK_BYTES, len(one), _PIECE_BYTES), len(one)]
    pieces = (slice(start, end) for start, end in itertools.pairwise(starts))
    return len(one) == len(other) and all(bytes(one[piece]) == bytes(other[piece]) for piece in pieces)
