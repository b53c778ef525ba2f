"""The process of a private agent. A thread reads its log, so it depends on no event loop, and nothing
but ``end`` sends it a signal."""

from __future__ import annotations

import asyncio
import json
import logging
import re
import subprocess
import threading
import time
from collections import deque
from collections.abc import Callable
from typing import BinaryIO

from .errors import MyelinError

log = logging.getLogger("myelin.agent")

# Time to finish open work, for which an agent takes up to 10 s by default, and to obey a signal.
_END_SECONDS = 15
_SIGNAL_SECONDS = 5
# An agent that still sends its last messages says so, and waits out an outage of up to 27 s.
_SENDING_SECONDS = 40
_POLL_SECONDS = 0.005

_REASON_CHARACTERS = 60
_logged_failures: deque[tuple[str, str]] = deque(maxlen=1024)


def mark_logged(job: str, reason: str) -> None:
    """This program has logged the failure of a job, so the lines of its agent need not repeat it."""
    _logged_failures.append((job, reason[:_REASON_CHARACTERS]))


class Child:
    def __init__(self, process: subprocess.Popen[bytes], errors: BinaryIO) -> None:
        self.process = process
        self._stays = False
        self._sending_until = 0.0
        self._last_lines: deque[str] = deque(maxlen=5)
        self._reading = threading.Thread(target=self._read, args=(errors,), name="myelin-log", daemon=True)
        self._reading.start()

    def _read(self, errors: BinaryIO) -> None:
        rest = b""
        with errors:
            while data := errors.read(65536):
                *lines, rest = (rest + data).split(b"\n")
                for line in lines:
                    level, text = _read_line(line.decode(errors="replace").rstrip())
                    self._stays |= text == "door-stays"
                    if text == "door-sending":
                        self._sending_until = time.monotonic() + _SENDING_SECONDS
                        continue
                    self._last_lines.append(text)
                    log.log(level, "%s", text)
        self.process.wait()

    async def end(self, *, is_frozen: bool = False) -> None:
        """Waits until the agent has finished its work, or stays for other programs. Its input has been
        closed."""
        seconds: float = 0 if is_frozen else _END_SECONDS
        while seconds > 0:
            if await until(self._is_done, seconds):
                return
            seconds = self._sending_until - time.monotonic()
        log.warning("the agent does not end, and is stopped; messages that it had taken may be lost")
        for stop in [self.process.kill] if is_frozen else [self.process.terminate, self.process.kill]:
            stop()
            if await until(self._is_done, _SIGNAL_SECONDS):
                return

    def _is_done(self) -> bool:
        return self._stays or self.process.poll() is not None

    async def error(self) -> MyelinError:
        """Why the agent did not start. It has ended."""
        await until(lambda: not self._reading.is_alive(), 1)
        reason = " ".join(self._last_lines) or f"it ended with code {self.process.returncode}"
        # The command prints the code of its error in front of the message.
        printed = re.search(r"\berror: ([A-Z_]+): ", reason)
        data = {"code": printed[1]} if printed else {}
        message = f"the agent did not start: {reason}"
        return MyelinError("DOOR_CLOSED", message, "usage", reason="start_failed", data=data)


async def until(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        await asyncio.sleep(_POLL_SECONDS)
    return True


def _read_line(line: str) -> tuple[int, str]:
    """The level and text of a line in the agent's log. Errors before its start are plain text."""
    try:
        entry = json.loads(line)
        level = {"warn": "WARNING"}.get(entry["level"], entry["level"].upper())
        if (entry.get("job"), str(entry.get("reason"))[:_REASON_CHARACTERS]) in _logged_failures.copy():
            del entry["reason"]
            if entry["event"] in ("job-attempt-failed", "job-handler-failed"):
                level = "DEBUG"
        about = {key: value for key, value in entry.items() if key not in ("time", "level", "event")}
        text = " ".join([entry["event"], *(f"{key}={value}" for key, value in about.items())])
        return getattr(logging, level, logging.DEBUG), text
    except ValueError, KeyError, TypeError, AttributeError:
        return logging.WARNING, line
