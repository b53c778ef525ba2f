"""The journal of a job, as ``job.history()`` and ``job.waits()`` give it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Literal


@dataclass(frozen=True)
class FailedAttempt:
    """One attempt of a step."""

    time: float
    error: str


@dataclass(frozen=True)
class HistoryEntry:
    """A step, wait or child of a job, or a message that no wait has taken. Times are in seconds since 1970,
    by the clock of the keeper."""

    kind: Literal["step", "sleep", "wait", "child", "message"]
    name: str
    """For a message, its type."""
    state: Literal["open", "done", "failed", "timed-out", "cancelled", "unfinished", "unread"]
    """``unfinished`` is what was open when the job ended."""
    started: float
    ended: float | None
    due: float | None
    """The deadline of an open wait, or the next attempt of a step."""
    error: str | None
    failures: tuple[FailedAttempt, ...]
    value: Any
    """The value of a message. That of a step or child is there with ``with_results``."""
    sender: str | None
    """The agent whose signature the message has."""
    type: str | None
    """The type of message that a wait takes."""
    question: Any
    digest: str | None
    """The digest of the question, which an answer signs."""
    child: str | None
    """The id of a child."""
    choices: tuple[str, ...] | None = None
    """The only values that a wait takes."""
    by: str | None = None
    """The person whom the sender has named with its answer."""


def entry_from(received: dict[str, Any]) -> HistoryEntry:
    names = ("kind", "name", "state", "error", "value", "type", "question", "digest", "child", "by")
    fields: dict[str, Any] = {name: received.get(name) for name in names}
    for name in ("started", "ended", "due"):
        ms = received.get(f"{name}Ms")
        fields[name] = None if ms is None else ms / 1000
    failures = tuple(
        FailedAttempt(one["atMs"] / 1000, one["error"]) for one in received.get("failures") or ()
    )
    choices = received.get("choices")
    fields["choices"] = None if choices is None else tuple(choices)
    return HistoryEntry(**fields, failures=failures, sender=received.get("from"))
