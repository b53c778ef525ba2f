"""Finds the examples of a dataset that are most likely to change a batch: the longest and the shortest,
those with the largest and the smallest values, and one of each class."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sized
from typing import Any

import numpy as np
import torch
from torch.utils.data import DataLoader

_FIELDS_MAX = 8
_CLASSES_MAX = 16
_READ_AT_ONCE = 64

_Traits = dict[tuple[int, str], float]


def unlike_examples(loader: Any) -> tuple[int, list[int]]:
    """Returns the index of a usual example, and those of unlike ones. It reads all of the dataset once."""
    options = {name: getattr(loader, name) for name in ("num_workers", "worker_init_fn")}
    batches = DataLoader(loader.dataset, _READ_AT_ONCE, collate_fn=_traits_of_all, **options)
    extremes: dict[object, tuple[float, int]] = {}
    classes: dict[object, int] = {}
    for index, traits in enumerate(one for batch in batches for one in batch):
        for trait, value in traits.items():
            for sign in (1, -1):
                extremes[trait, sign] = min(extremes.get((trait, sign), (np.inf, 0)), (sign * value, index))
            if trait[1] == "class" and len(classes) < _CLASSES_MAX:
                classes.setdefault((trait, value), index)
    count = len(loader.dataset)
    others = {index for _, index in extremes.values()} | {*classes.values(), count - 1}
    return count // 2, sorted(others - {count // 2})


def _traits_of_all(examples: list[Any]) -> list[_Traits]:
    return [_traits(one) for one in examples]


def _traits(example: Any) -> _Traits:
    traits: _Traits = {}
    for at, field in zip(range(_FIELDS_MAX), _fields(example), strict=False):
        if isinstance(field, str | bytes):
            traits[at, "size"] = len(field)
        elif (values := _numbers(field)) is not None:
            traits[at, "size"] = values.numel()
            is_class = values.numel() == 1 and not values.is_floating_point()
            traits[at, "class" if is_class else "mean"] = float(values.double().mean().nan_to_num())
        elif isinstance(field, Sized):
            traits[at, "size"] = len(field)
    return traits


def _fields(example: Any) -> Iterator[Any]:
    is_record = isinstance(example, list) and not all(isinstance(one, int | float | str) for one in example)
    if is_record or isinstance(example, Mapping | tuple):
        for part in example.values() if isinstance(example, Mapping) else example:
            yield from _fields(part)
    else:
        yield example


def _numbers(field: Any) -> torch.Tensor | None:
    try:
        return field if isinstance(field, torch.Tensor) else torch.from_numpy(np.array(field))
    except TypeError, ValueError:
        return None
