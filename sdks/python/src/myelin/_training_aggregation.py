"""Answers a training that lets its program make the next weights."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import tensors
from ._training_files import WeightsFile

if TYPE_CHECKING:
    import numpy as np


@dataclass(frozen=True)
class SiteUpdate:
    """What a worker has trained. A private training has only one, the mean of all, without a name."""

    name: str | None
    id: str | None
    examples: int
    loss: float | None
    _file: WeightsFile = field(repr=False)

    def weights(self) -> dict[str, np.ndarray]:
        """Reads them from disk, so that many updates need not be in memory at once."""
        return self._file.read()


_Weights = Mapping[str, Any]
Aggregate = Callable[[int, "dict[str, np.ndarray]", list[SiteUpdate]], _Weights | Awaitable[_Weights]]


async def answer(question: dict[str, Any], aggregate: Aggregate, types: Mapping[str, Any]) -> None:
    def file(path: str) -> WeightsFile:
        return WeightsFile(Path(path), types)

    updates = [
        SiteUpdate(one.get("name"), one.get("agent"), one["examples"], one.get("loss"), file(one["file"]))
        for one in question["updates"]
    ]
    before = await asyncio.to_thread(file(question["weights"]).read)
    # A coroutine function only makes its coroutine there.
    made = await asyncio.to_thread(aggregate, question["round"], before, updates)
    weights = await made if inspect.isawaitable(made) else made
    if not isinstance(weights, Mapping):
        raise TypeError(f"aggregate has to return the weights by their names, not {type(weights).__name__}")
    with open(question["result"], "wb") as result:
        result.writelines(tensors._pieces(weights))
