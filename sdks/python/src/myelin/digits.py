"""The digits of ``myelin swarm``, as its other workers see them."""

from __future__ import annotations

import gzip
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import numpy as np

_SIDE = 28
_CELL = 4
_DIRECTIONS = 8
_NORM = 5 * 255
_MASK32 = (1 << 32) - 1
_MASK64 = (1 << 64) - 1


def read_idx(path: str | Path) -> np.ndarray:
    """Reads a file of the MNIST format, which may end in ``.gz``."""
    import numpy as np

    data = Path(path).read_bytes()
    if data[:2] == b"\x1f\x8b":
        data = gzip.decompress(data)
    if data[:3] != b"\0\0\x08":
        raise ValueError(f"{path} is not an IDX file of bytes")
    shape = np.frombuffer(data, ">u4", data[3], 4)
    return np.frombuffer(data, np.uint8, offset=4 + 4 * data[3]).reshape(shape.tolist())


def describe_edges(images: np.ndarray) -> np.ndarray:
    """Describes pictures of 28 x 28 pixels by the directions of their edges: 392 bytes for each."""
    import numpy as np

    pictures = images.reshape(-1, _SIDE, _SIDE).astype(np.int16)
    right, down = np.zeros_like(pictures), np.zeros_like(pictures)
    right[:, :, 1:-1] = pictures[:, :, 2:] - pictures[:, :, :-2]
    down[:, 1:-1] = pictures[:, 2:] - pictures[:, :-2]
    at, y, x = np.nonzero(right | down)
    right, down = right[at, y, x], down[at, y, x]
    strength = np.hypot(right, down, dtype=float)
    turn = (np.arctan2(down, right, dtype=float) / (2 * np.pi) + 1) * _DIRECTIONS
    whole = turn.astype(int)
    cells = _SIDE // _CELL
    place = ((at * cells + y // _CELL) * cells + x // _CELL) * _DIRECTIONS
    size = len(pictures) * cells * cells * _DIRECTIONS
    # An edge between two directions counts for both.
    sums = np.bincount(place + whole % _DIRECTIONS, strength * (1 - (turn - whole)), size)
    sums += np.bincount(place + (whole + 1) % _DIRECTIONS, strength * (turn - whole), size)
    edges = sums.reshape(len(pictures), -1)
    total = np.sqrt(edges.sum(1, keepdims=True))
    scaled = _NORM / np.where(total == 0, 1, total) * np.sqrt(edges)
    # In one expression, mypy would try every combination of these overloads.
    rounded = np.floor(scaled + 0.5)
    capped = np.minimum(255, rounded)
    return np.asarray(capped, np.uint8)


def shard(examples: int, index: int, count: int, seed: int) -> np.ndarray:
    """The numbers of the examples that belong to one of ``count`` workers. No two workers share one."""
    import numpy as np

    order = list(range(examples))
    random = _xoshiro128(seed)
    for last in range(examples - 1, 0, -1):
        other = next(random) * (last + 1) >> 32
        order[last], order[other] = order[other], order[last]
    return np.array(order[examples * index // count : examples * (index + 1) // count])


def _xoshiro128(seed: int) -> Iterator[int]:
    """xoshiro128** 1.1 by Blackman and Vigna, started by SplitMix64."""
    low, high = _split_mix(seed, 0), _split_mix(seed, 1)
    a, b, c, d = low & _MASK32, low >> 32, high & _MASK32, high >> 32 or 1
    while True:
        product = b * 5 & _MASK32
        yield ((product << 7 | product >> 25) & _MASK32) * 9 & _MASK32
        shifted = b << 9 & _MASK32
        c ^= a
        d ^= b
        b ^= c
        a ^= d
        c ^= shifted
        d = (d << 11 | d >> 21) & _MASK32


def _split_mix(seed: int, index: int) -> int:
    value = seed + (index + 1) * 0x9E3779B97F4A7C15 & _MASK64
    value = (value ^ value >> 30) * 0xBF58476D1CE4E5B9 & _MASK64
    value = (value ^ value >> 27) * 0x94D049BB133111EB & _MASK64
    return value ^ value >> 31
