"""Masks and noise come from ``myelin learn guard``, a process beside the worker, so they are written once.

Each call and answer is a frame: the lengths of a header and of a body, the header as JSON, and the body."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import os
import struct
from collections.abc import Mapping, Sequence
from typing import Any

from . import _runtime
from .errors import MyelinError

log = logging.getLogger("myelin")

_LENGTHS = struct.Struct("<II")
_BUFFER_BYTES = 1 << 20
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
        self._process: asyncio.subprocess.Process | None = None

    async def prepare(self) -> None:
        """A token works once, so wrong demands or a damaged account must show before it is used."""
        if self._words:
            await self._start()

    def covers(self, parameters: Mapping[str, Any]) -> bool:
        """Whether the result of a task with these parameters may leave only through the guard."""
        return self._has_demands or any(name in parameters for name in _HIDING)

    async def call(self, call: str, body: bytes | bytearray = b"", **fields: Any) -> tuple[str, bytes]:
        """Returns the action and the body of what may be sent."""
        process = self._process or await self._start()
        assert process.stdin is not None
        header = json.dumps({"call": call, **fields}).encode()
        process.stdin.write(_LENGTHS.pack(len(header), len(body)) + header)
        # A pipe copies what it cannot take at once.
        with contextlib.suppress(ConnectionError):
            for at in range(0, len(body), _BUFFER_BYTES):
                process.stdin.write(body[at : at + _BUFFER_BYTES])
                await process.stdin.drain()
        answer, result = await _read(process)
        return answer.get("action", ""), result

    async def close(self) -> None:
        process, self._process = self._process, None
        if process is None or process.stdin is None:
            return
        process.stdin.close()
        try:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(process.communicate(), _END_SECONDS)
        finally:
            if process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    process.kill()
                await process.wait()

    async def _start(self) -> asyncio.subprocess.Process:
        self._process = await asyncio.create_subprocess_exec(
            *_runtime.command(),
            *["learn", "guard", *self._words],
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            env=_runtime.environment(),
            limit=_BUFFER_BYTES,
        )
        greeting, _ = await _read(self._process)
        log.info("other workers can name this one as their fellow %s", greeting["agent"])
        return self._process


class GuardError(MyelinError):
    """Its message has no values of the worker, so the coordinator may hear it."""


async def _read(process: asyncio.subprocess.Process) -> tuple[dict[str, Any], bytes]:
    assert process.stdout is not None
    while True:
        try:
            header_bytes, body_bytes = _LENGTHS.unpack(await process.stdout.readexactly(_LENGTHS.size))
            header = json.loads(await process.stdout.readexactly(header_bytes))
            body = await process.stdout.readexactly(body_bytes)
        except asyncio.IncompleteReadError as error:
            message = "the process that hides the updates has ended; see the standard error"
            raise MyelinError("CLI_SWARM", message, "usage") from error
        if "error" in header:
            code = header["error"]["code"]
            is_about_task = code in ("LEARNING_TASK_INVALID", "LEARNING_WEIGHTS_INVALID")
            raise (GuardError if is_about_task else MyelinError)(code, header["error"]["message"], "usage")
        if "note" not in header:
            return header, body
        log.warning("%s", header["note"])
