"""The process of a guard. Each call and answer is a frame: the lengths of a header and of a body, the header
as JSON, and the body."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from typing import Any, Protocol

from . import _runtime
from .errors import MyelinError

log = logging.getLogger("myelin")

LENGTHS = struct.Struct("<II")
_PIPE_BYTES = 1 << 20
_END_SECONDS = 10


class GuardLink(Protocol):
    async def ask(self, *parts: bytes | bytearray | memoryview) -> tuple[dict[str, Any], bytes]: ...

    async def close(self) -> None: ...


class GuardError(MyelinError):
    """Its message has no values of the worker, so the coordinator may hear it."""


class GuardProcess:
    """A thread uses its pipes, since those of asyncio copy each byte several times."""

    def __init__(self, words: Sequence[str], *, name: str = "guard") -> None:
        command = [*_runtime.command(), "learn", name, *words]
        self._child = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=_runtime.environment()
        )
        assert self._child.stdin is not None and self._child.stdout is not None
        self._input, self._output = self._child.stdin, self._child.stdout
        self._busy = threading.Lock()
        # All simulated sites would say the same.
        self._is_shared, self._last_note = name == "simulate", None
        if sys.platform == "linux":
            import fcntl

            for pipe in (self._input, self._output):
                with contextlib.suppress(OSError):
                    fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, _PIPE_BYTES)

    async def ask(self, *parts: bytes | bytearray | memoryview) -> tuple[dict[str, Any], bytes]:
        """Writes the parts of a frame, and returns the next answer."""
        return await asyncio.to_thread(self._exchange, parts)

    async def close(self, *, is_patient: bool = False) -> None:
        """With ``is_patient``, a process that is busy still gets the time to remove its files."""
        try:
            # A call that was cancelled still has the pipes, and its answer is not needed.
            if self._busy.locked():
                (self._child.terminate if is_patient else self._child.kill)()
            else:
                self._close_input()
            deadline = time.monotonic() + _END_SECONDS
            while self._child.poll() is None and time.monotonic() < deadline:
                await asyncio.sleep(0.01)
        finally:
            self._child.kill()
            self._child.wait()
            with self._busy:
                self._close_input()
                self._output.close()

    def _close_input(self) -> None:
        with contextlib.suppress(OSError):
            self._input.close()

    def _exchange(self, parts: Sequence[bytes | bytearray | memoryview]) -> tuple[dict[str, Any], bytes]:
        with self._busy:
            # A process that has ended may have said why.
            with contextlib.suppress(OSError):
                self._input.writelines(parts)
                self._input.flush()
            while True:
                header_bytes, body_bytes = LENGTHS.unpack(self._read(LENGTHS.size))
                header, body = json.loads(self._read(header_bytes)), self._read(body_bytes)
                if "error" in header:
                    code, message = header["error"]["code"], header["error"]["message"]
                    is_about_task = code in ("LEARNING_TASK_INVALID", "LEARNING_WEIGHTS_INVALID")
                    raise (GuardError if is_about_task else MyelinError)(code, message, "usage")
                if "note" not in header:
                    return header, body
                if header["note"] != self._last_note:
                    log.warning("%s", header["note"])
                self._last_note = header["note"] if self._is_shared else None

    def _read(self, length: int) -> bytes:
        read = self._output.read(length)
        if len(read) < length:
            message = "the process that hides the updates has ended; see the standard error"
            raise MyelinError("CLI_SWARM", message, "usage")
        return read
