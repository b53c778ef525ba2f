"""What asyncio knows about a task and has no public call for. Each answer is False where it cannot tell."""

from __future__ import annotations

import asyncio
from typing import Any


def has_unawaited_exception(task: asyncio.Task[Any] | None) -> bool:
    return getattr(task, "_log_traceback", False)


def is_under_timeout(task: asyncio.Task[Any]) -> bool:
    """Whether ``asyncio.wait_for`` or ``asyncio.timeout`` is set to cancel this task."""
    for timer in getattr(task.get_loop(), "_scheduled", ()):
        owner = getattr(getattr(timer, "_callback", None), "__self__", None)
        if type(owner).__module__ == "asyncio.timeouts" and getattr(owner, "_task", None) is task:
            return True
    # Before Python 3.12, ``wait_for`` watches a task of its own.
    return any(
        getattr(getattr(callback, "func", None), "__name__", "") == "_release_waiter"
        for callback, _ in getattr(task, "_callbacks", None) or ()
    )
