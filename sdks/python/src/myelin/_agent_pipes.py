"""The standard streams of a process that an agent starts: its terms come as one line of JSON, its reports
leave on the output, and it ends with its input."""

from __future__ import annotations

import json
import os
import threading
from typing import Any, TextIO

# An agent starts its stored processes before it opens its door.
DOOR_SECONDS = 60


def open_reports() -> TextIO:
    reports = os.fdopen(os.dup(1), "w", encoding="utf-8")
    # What libraries and programs print must not pass for a report.
    os.dup2(2, 1)
    return reports


def read_terms() -> dict[str, Any]:
    """From then on, the process ends when its input does."""
    line = b""
    while not line.endswith(b"\n"):
        line += os.read(0, 1 << 16) or os._exit(0)
    threading.Thread(target=_end_with_input, args=[os.dup(0)], daemon=True).start()
    terms: dict[str, Any] = json.loads(line)
    return terms


def _end_with_input(descriptor: int) -> None:
    """The agent holds the other end, which the system closes even if the agent is killed."""
    while os.read(descriptor, 1 << 16):
        pass
    os._exit(0)
