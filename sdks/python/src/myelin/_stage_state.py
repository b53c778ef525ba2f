"""Finds out whether forward passes change a module, as those of one with a cache of its inputs do."""

from __future__ import annotations

import itertools
import logging
from collections import deque
from types import ModuleType
from typing import Any

import torch

from ._stage_torch import version_of

_DEPTH_MAX = 5
# Of a longer collection, the length and the items at its beginning count.
_ITEMS_MAX = 64
_LIBRARIES = ("torch", "transformers", "myelin")
_OF_EVERY_MODULE = frozenset(vars(torch.nn.Module()))


def is_transparent(module: torch.nn.Module) -> bool:
    """Whether it has only code of libraries whose modules keep no state that a snapshot misses."""
    return all(
        type(part).__module__.partition(".")[0] in _LIBRARIES and "forward" not in vars(part)
        for part in module.modules()
    )


class Snapshot:
    """The buffers and attributes of a module and its parts. State in globals and closures is not seen."""

    def __init__(self, module: torch.nn.Module) -> None:
        self._marks: list[object] = []
        # It keeps the objects, so that no new one gets the id of an old one.
        self._seen: dict[int, object] = {}
        for part in module.modules():
            own = [value for name, value in vars(part).items() if name not in _OF_EVERY_MODULE]
            for value in (*own, *part.parameters(recurse=False), *part.buffers(recurse=False)):
                self._add(value, 0)

    def differs_from(self, other: Snapshot) -> bool:
        return self._marks != other._marks

    def _add(self, value: Any, depth: int) -> None:
        if value is None or isinstance(value, (int, float, str, bytes)):
            self._marks.append(value)
            return
        is_new = id(value) not in self._seen
        self._seen[id(value)] = value
        if isinstance(value, torch.Tensor):
            self._marks.append((id(value), version_of(value)))
        elif not is_new or depth >= _DEPTH_MAX:
            return
        elif isinstance(value, (list, tuple, set, deque, dict)):
            self._marks.append(len(value))
            items = value.values() if isinstance(value, dict) else value
            for item in list(itertools.islice(items, _ITEMS_MAX)):
                self._add(item, depth + 1)
        elif callable(value) or isinstance(value, (ModuleType, logging.Logger)):
            return
        elif type(value).__module__.startswith("myelin."):
            # The module calls a further stage, which answers for its own state.
            return
        elif hasattr(value, "__dict__"):
            self._add(vars(value), depth)
        else:
            self._marks.append(id(value))
