"""A contract in place of the name of a queue. The submitter checks the input and the worker parses it. The
worker checks the result, and its reader parses it."""

from __future__ import annotations

import contextlib
from collections.abc import Generator
from typing import Any

from .contracts import Contract, _Misfit
from .errors import MyelinError

Queue = str | Contract[Any, Any]


def queue_parts(queue: Queue) -> tuple[str, Contract[Any, Any] | None]:
    return (queue.name, queue) if isinstance(queue, Contract) else (queue, None)


@contextlib.contextmanager
def as_input_error() -> Generator[None, None, None]:
    """Outside of a handler, a value that does not fit is a mistake of the call."""
    try:
        yield
    except _Misfit as misfit:
        raise MyelinError("JOB_INPUT", str(misfit), "usage") from None
