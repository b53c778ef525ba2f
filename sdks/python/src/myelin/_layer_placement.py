"""Decides which machine serves which layers. Each machine computes the same plan from what all of them
report, and carries out its own part. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass


@dataclass(frozen=True)
class Offer:
    capacity: int
    """How many layers fit into its memory."""
    layers: range | None = None
    """What it serves or loads."""
    is_serving: bool = False


def plan(offers: Mapping[str, Offer], fixed: Sequence[range], count: int) -> dict[str, range]:
    """The layers for each offer. ``fixed`` are those of stages that do not move.

    A machine keeps its layers unless its move leaves fewer layers without a copy, or else fewer without a
    spare one. So the moves come to an end."""
    order = sorted(
        (id for id in offers if offers[id].capacity > 0), key=lambda id: (-offers[id].capacity, id)
    )
    sizes = {id: min(offers[id].capacity, count) for id in order}
    placed = {id: layers for id in order if (layers := offers[id].layers) is not None}
    for id in order:
        if id not in placed:
            placed[id] = _best_range(copies_of([*fixed, *placed.values()], count), sizes[id])

    def cost(ranges: Mapping[str, range]) -> tuple[int, ...]:
        copies = copies_of([*fixed, *ranges.values()], count)
        # A move for a spare copy relies on other copies, which have to be loaded by then.
        is_settled = all(offers[id].is_serving for id in order)
        return copies.count(0), copies.count(1) if is_settled else 0

    def moved(id: str) -> dict[str, range]:
        others = {other: layers for other, layers in placed.items() if other != id}
        return others | {id: _best_range(copies_of([*fixed, *others.values()], count), sizes[id])}

    is_first = True
    while cost(best := min(map(moved, order), key=cost, default=placed)) < cost(placed):
        # A move for a spare copy must not rely on the layers that another move has yet to load.
        if cost(best)[0] == cost(placed)[0] and not is_first:
            break
        placed, is_first = best, False
    chained = _chained(placed, fixed, count)
    return chained if cost(chained)[0] < cost(placed)[0] else placed


def copies_of(ranges: Iterable[range], count: int) -> list[int]:
    copies = [0] * count
    for layers in ranges:
        for at in layers:
            copies[at] += 1
    return copies


def _best_range(copies: list[int], size: int) -> range:
    def need(start: int) -> tuple[int, ...]:
        window = copies[start : start + size]
        return window.count(0), window.count(1), -sum(window)

    start = max(range(len(copies) - size + 1), key=need)
    return range(start, start + size)


def _chained(placed: Mapping[str, range], fixed: Sequence[range], count: int) -> dict[str, range]:
    """Each begins where those before it end. This closes gaps that no single move can close."""
    chained: dict[str, range] = {}
    for id in sorted(placed, key=lambda id: (placed[id].start, id)):
        copies, size = copies_of([*fixed, *chained.values()], count), len(placed[id])
        start = min(copies.index(0), count - size) if 0 in copies else placed[id].start
        chained[id] = range(start, start + size)
    return chained
