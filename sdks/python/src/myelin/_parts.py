"""Reads the parts of a plain generator, which is a handler or a step, in the thread that runs it."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Generator
from concurrent.futures import Future
from typing import Any


def pump(
    parts: Generator[Any, Any, Any],
    add: Callable[[Any], Future[None] | None],
    is_stopped: Callable[[], bool] = lambda: False,
) -> Any:
    """Returns what the generator returns, or None if it is stopped. ``add`` gives a future if there is no
    room for the next part."""
    with contextlib.closing(parts):
        while not is_stopped():
            try:
                part = next(parts)
            except StopIteration as end:
                return end.value
            if (room := add(part)) is not None:
                room.result()
    return None
