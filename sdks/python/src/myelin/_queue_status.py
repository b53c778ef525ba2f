"""The status of a queue and of its workers."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class QueueWorker:
    """A worker that serves a queue."""

    agent: str
    concurrency: int
    running: int
    is_failing: bool = False
    """Whether it has failed three or more different jobs since its last success."""
    is_draining: bool = False
    """Whether it only finishes its running jobs."""
    version: int = 1
    """That of its workflow."""


@dataclass(frozen=True)
class QueueStatus:
    """The jobs of a queue by their states, and who serves it."""

    queue: str
    waiting: int
    delayed: int
    running: int
    done: int
    dead: int
    cancelled: int
    workers: list[QueueWorker]
    is_paused: bool = False
    """A paused queue accepts jobs and starts none."""
    rate_limit: tuple[int, float] | None = None
    """At most so many runs start in any period of so many seconds."""


def queue_from(received: dict[str, Any]) -> QueueStatus:
    counts = {
        state: received[state] for state in ("waiting", "delayed", "running", "done", "dead", "cancelled")
    }
    workers = [_worker_from(one) for one in received["workers"]]
    is_paused, limit = received.get("isPaused", False), received.get("rateLimit")
    rate_limit = (limit["starts"], limit["periodMs"] / 1000) if limit else None
    return QueueStatus(
        received["queue"], workers=workers, is_paused=is_paused, rate_limit=rate_limit, **counts
    )


def _worker_from(received: dict[str, Any]) -> QueueWorker:
    is_failing, is_draining = received.get("isFailing", False), received.get("isDraining", False)
    slots = received["concurrency"], received["running"]
    return QueueWorker(received["agent"], *slots, is_failing, is_draining, received.get("version") or 1)
