"""Asks the ``myelin`` command which running agent it means, so that programs and commands follow one rule."""

from __future__ import annotations

import asyncio
import json
import math
import subprocess
import tempfile
import time
from pathlib import Path

from . import _runtime
from .errors import AgentGone, MyelinError

# One command waits no longer, so that it does not outlive a program that is killed by much.
_COMMAND_WAIT_SECONDS = 30
_POLL_SECONDS = 0.05
_ABSENT = ("CLI_HOME", "NODE_DAEMON_ABSENT")


async def find_door(home: Path | None, deadline: float) -> Path:
    """Returns the socket of the agent. Raises ``AgentGone`` if none is running at the deadline."""
    while True:
        seconds = min(max(0.0, deadline - time.monotonic()), _COMMAND_WAIT_SECONDS)
        words = ["door", "--find", "--json", *([] if home is None else ["--home", str(home)])]
        printed, errors = await _run([*words, f"--wait-ms={math.ceil(seconds * 1000)}"])
        try:
            told = json.loads(printed)
        except ValueError:
            told = {"error": {"code": "", "message": errors}}
        if "socket" in told:
            return Path(told["socket"])
        code, message = told["error"]["code"], told["error"]["message"]
        if code not in _ABSENT:
            reason = f"{message}; if the command is too old, upgrade it" if code == "CLI_USAGE" else message
            raise MyelinError("NODE_CONFIGURATION", f'"myelin door --find" has failed: {reason}', "usage")
        if time.monotonic() >= deadline:
            raise AgentGone(message)


async def _run(words: list[str]) -> tuple[str, str]:
    """Returns both outputs. It needs no child watcher, so it works in any event loop and thread."""
    with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
        command, env = [*_runtime.command(), *words], _runtime.environment()
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=errors, env=env)
        with process:
            try:
                while process.poll() is None:
                    await asyncio.sleep(_POLL_SECONDS)
            except asyncio.CancelledError:
                process.kill()
                raise
        out.seek(0)
        errors.seek(0)
        return out.read().decode(errors="replace"), errors.read().decode(errors="replace").strip()
