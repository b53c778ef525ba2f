"""Masks and noise come from ``myelin learn guard``, a process beside the worker, so they are written once.

Each call and answer is a frame: the lengths of a header and of a body, the header as JSON, and the body."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import os
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from typing import Any

from . import _runtime
from .errors import MyelinError

log = logging.getLogger("myelin")

_LENGTHS = struct.Struct("<II")
_PIPE_BYTES = 1 << 20
_END_SECONDS = 10
# The parameters by which a task asks for masks or noise.
_HIDING = ("isMasked", "updateClip", "updateNoise")


class Guard:
    """Starts its process when a task needs it, or at once if the worker has demands of its own."""

    def __init__(
        self,
        private: bool = False,
        epsilon: float | None = None,
        fellows: Sequence[str] = (),
        account: str | os.PathLike[str] | None = None,
    ) -> None:
        self._words = ["--private"] if private else []
        self._words += [] if epsilon is None else [f"--epsilon={epsilon}"]
        self._words += [f"--fellow={fellow}" for fellow in fellows]
        self._has_demands = bool(self._words)
        self._words += [] if account is None else [f"--home={os.path.expanduser(account)}"]
        self._process: _Process | None = None
        self._keeps_weights = False
        self._weights_name: object = None

    async def prepare(self) -> None:
        """A token works once, so wrong demands or a damaged account must show before it is used."""
        if self._words:
            await self._start()

    def covers(self, parameters: Mapping[str, Any]) -> bool:
        """Whether the result of a task with these parameters may leave only through the guard."""
        return self._has_demands or any(name in parameters for name in _HIDING)

    async def call(
        self,
        call: str,
        body: bytes | bytearray | memoryview = b"",
        *,
        weights_name: object = None,
        **fields: Any,
    ) -> tuple[str, bytes]:
        """Returns the action and the body of what may be sent.

        The weights of a ``begin`` are not passed again if they have the ``weights_name`` of the last one.
        No peer may choose that name."""
        process = self._process or await self._start()
        if call == "begin":
            if self._keeps_weights and weights_name is not None and weights_name == self._weights_name:
                body, fields = b"", {**fields, "hasLastWeights": True}
            self._weights_name = weights_name
        header = json.dumps({"call": call, **fields}).encode()
        answer, result = await process.ask(_LENGTHS.pack(len(header), len(body)) + header, body)
        return answer.get("action", ""), result

    async def close(self) -> None:
        process, self._process = self._process, None
        self._weights_name = None
        if process is not None:
            await process.close()

    async def _start(self) -> _Process:
        process = self._process = _Process([*_runtime.command(), "learn", "guard", *self._words])
        greeting, _ = await process.ask()
        self._keeps_weights = greeting.get("keepsWeights", False)
        log.info("other workers can name this one as their fellow %s", greeting["agent"])
        return process


class GuardError(MyelinError):
    """Its message has no values of the worker, so the coordinator may hear it."""


class _Process:
    """A thread uses its pipes, since those of asyncio copy each byte several times."""

    def __init__(self, words: Sequence[str]) -> None:
        self._child = subprocess.Popen(
            words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=_runtime.environment()
        )
        assert self._child.stdin is not None and self._child.stdout is not None
        self._input, self._output = self._child.stdin, self._child.stdout
        self._busy = threading.Lock()
        if sys.platform == "linux":
            import fcntl

            for pipe in (self._input, self._output):
                with contextlib.suppress(OSError):
                    fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, _PIPE_BYTES)

    async def ask(self, *parts: bytes | bytearray | memoryview) -> tuple[dict[str, Any], bytes]:
        """Writes the parts of a frame, and returns the next answer."""
        return await asyncio.to_thread(self._exchange, parts)

    async def close(self) -> None:
        try:
            # A call that was cancelled still has the pipes, and its answer is not needed.
            if self._busy.locked():
                self._child.kill()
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
                header_bytes, body_bytes = _LENGTHS.unpack(self._read(_LENGTHS.size))
                header, body = json.loads(self._read(header_bytes)), self._read(body_bytes)
                if "error" in header:
                    code, message = header["error"]["code"], header["error"]["message"]
                    is_about_task = code in ("LEARNING_TASK_INVALID", "LEARNING_WEIGHTS_INVALID")
                    raise (GuardError if is_about_task else MyelinError)(code, message, "usage")
                if "note" not in header:
                    return header, body
                log.warning("%s", header["note"])

    def _read(self, length: int) -> bytes:
        read = self._output.read(length)
        if len(read) < length:
            message = "the process that hides the updates has ended; see the standard error"
            raise MyelinError("CLI_SWARM", message, "usage")
        return read
