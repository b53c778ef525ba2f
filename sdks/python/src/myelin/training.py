"""Starts a training of a model of your own, in which other agents take part with data that stays with them.

::

    async with Training(weights, workers=3, rounds=10) as training:
        print(training.tokens)
        async for result in training:
            print(result.round, result.metrics)
        weights = training.weights()

Each token is for one worker, which passes it to :func:`myelin.swarm.work`."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import tempfile
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import _runtime, tensors
from .errors import MyelinError

if TYPE_CHECKING:
    import numpy as np

log = logging.getLogger("myelin")

_MODEL = "model.safetensors"
_FIRST = "first.safetensors"
# The last line has the results of all rounds.
_LINE_BYTES_MAX = 1 << 28
_END_SECONDS = 10


@dataclass(frozen=True)
class Round:
    """What the workers have measured after a round. Round 0 is before the first one."""

    round: int
    updates: int
    """How many workers have contributed."""
    metrics: dict[str, float]
    missing: int = 0
    """How many workers have given no update."""
    unmeasured: int = 0
    """How many workers have given no measurement, or one with a metric such as NaN."""
    reasons: dict[str, str] = field(default_factory=dict)
    """Why, by the id of the agent, for each of them that has ever joined."""
    epsilon: float | None = None
    """What has been spent of the privacy budget, if there is one."""


class Training:
    """A training that runs as ``myelin learn start``.

    ``weights`` are NumPy arrays or PyTorch tensors by name. With ``home``, the training is kept in that
    folder, and goes on from there after a stop; it then gives the earlier rounds first. ``options`` are those
    of the command, such as ``average="median"``, ``private=True`` or ``epsilon=8``.

    An error of the training is raised as :class:`MyelinError` by the loop over its rounds, or else at the end
    of the block."""

    def __init__(
        self,
        weights: Mapping[str, Any],
        *,
        workers: int,
        rounds: int = 10,
        home: str | Path | None = None,
        listen: str | None = None,
        **options: str | float | bool | None,
    ) -> None:
        self.tokens: list[str] = []
        packed = tensors.pack(weights, _ties(weights))
        self._shapes = _shapes(packed)
        # NumPy knows bfloat16 only through another package, whose type the caller then has.
        self._types = {name: one.dtype for name, one in weights.items() if hasattr(one, "astype")}
        self._scratch = tempfile.TemporaryDirectory(prefix="myelin-training-")
        self._home = Path(home or Path(self._scratch.name) / "training")
        self._first = Path(self._scratch.name) / _FIRST
        self._first.write_bytes(packed)
        self._options = {"agents": workers, "rounds": rounds, "tokens": workers, "listen": listen, **options}
        self._process: asyncio.subprocess.Process | None = None
        self._reader: asyncio.Task[None] | None = None
        self._rounds: list[Round] = []
        self._given = 0
        self._news = asyncio.Event()
        self._error: Exception | None = None
        self._is_error_raised = False
        self._result: bytes | None = None

    async def __aenter__(self) -> Training:
        try:
            self._process = await asyncio.create_subprocess_exec(
                *_runtime.command(),
                *self._words(),
                stdin=asyncio.subprocess.PIPE,
                stdout=asyncio.subprocess.PIPE,
                env=_runtime.environment(),
                limit=_LINE_BYTES_MAX,
            )
            self._reader = asyncio.create_task(self._read(self._process))
            self._reader.add_done_callback(lambda _: self._news.set())
            while len(self.tokens) < int(self._options["tokens"] or 0) and await self._wait():
                pass
        except BaseException:
            await self._close()
            raise
        return self

    async def __aexit__(self, kind: object = None, *_: object) -> None:
        unheard = None if self._is_error_raised else self._error
        await self._close()
        if unheard is not None and kind is None:
            raise unheard

    async def __aiter__(self) -> AsyncIterator[Round]:
        while self._given < len(self._rounds) or await self._wait():
            if self._given < len(self._rounds):
                self._given += 1
                yield self._rounds[self._given - 1]

    def weights(self) -> dict[str, np.ndarray]:
        """The weights after the last finished round, also after the block. A bfloat16 of PyTorch, which NumPy
        lacks, comes as a 32-bit float with the same value."""
        file = self._result or self._checkpoint()
        if file is None:
            raise MyelinError("CLI_INPUT", "no round has ended yet; wait for the first result", "usage")
        arrays = tensors.unpack(file)
        return {name: array.astype(self._types.get(name, array.dtype)) for name, array in arrays.items()}

    def _checkpoint(self) -> bytes | None:
        path = self._home / _MODEL
        return path.read_bytes() if path.exists() else None

    def _words(self) -> list[str]:
        words = ["learn", "start", "--json", "--attached"]
        words += ["--home", str(self._home), "--model", self._model()]
        for name, value in self._options.items():
            if value is not None and value is not False:
                words += [f"--{name.replace('_', '-')}", *([] if value is True else [str(value)])]
        return words

    def _model(self) -> str:
        """A training goes on under the name of its first file, of which its folder has a copy."""
        copy = self._home / _FIRST
        if not copy.exists():
            return str(self._first)
        if _shapes(copy.read_bytes()) != self._shapes:
            message = f"the training in {self._home} has other tensors; name another folder as home"
            raise MyelinError("CLI_HOME", message, "usage")
        if copy.read_bytes() != self._first.read_bytes():
            log.warning(
                "the training in %s goes on from its stored weights, not from the given ones; "
                "to begin with these, name another folder as home",
                self._home,
            )
        try:
            return str(json.loads((self._home / "training.json").read_bytes())["options"]["model"])
        except (OSError, KeyError, ValueError):
            return str(self._first)

    async def _wait(self) -> bool:
        """Waits for news. False if the training has ended."""
        assert self._reader is not None, "use the training in an async with block"
        if not self._reader.done():
            self._news.clear()
            await self._news.wait()
            return True
        if self._error is not None:
            self._is_error_raised = True
            raise self._error
        return False

    async def _read(self, process: asyncio.subprocess.Process) -> None:
        """Reads all the time, since the command would stand still at a full pipe."""
        assert process.stdout is not None
        text = b""
        async for part in process.stdout:
            text += part
            # An error has several lines.
            with contextlib.suppress(ValueError):
                self._hear(json.loads(text))
                text = b""
        if await process.wait() != 0 and self._error is None:
            message = "the training has ended early; see the standard error"
            self._error = MyelinError("CLI_SWARM", message, "usage")

    def _hear(self, line: dict[str, Any]) -> None:
        event = line.get("swarm", {})
        if "error" in line:
            self._error = MyelinError(line["error"]["code"], line["error"]["message"], "usage")
        elif line.get("event") == "token":
            self.tokens.append(line["token"])
        elif event.get("kind") == "model-measured":
            gaps = event.get("missing", {"updates": 0, "measurements": 0, "reasons": {}})
            lacks = gaps["updates"], gaps["measurements"], gaps["reasons"], event.get("epsilon")
            self._rounds.append(Round(event["round"], event["updates"], event["metrics"], *lacks))
        self._news.set()

    async def _close(self) -> None:
        process = self._process
        try:
            if process is not None and self._reader is not None:
                with contextlib.suppress(ProcessLookupError):
                    process.terminate()
                await asyncio.wait([self._reader], timeout=_END_SECONDS)
                with contextlib.suppress(ProcessLookupError):
                    process.kill()
                await process.wait()
                self._result = self._checkpoint()
        finally:
            self._scratch.cleanup()


def _ties(weights: Mapping[str, Any]) -> dict[str, str]:
    """The metadata that names the tensors which are one weight, so that noise does not part them."""
    names: dict[object, list[str]] = {}
    for name, one in weights.items():
        if hasattr(one, "data_ptr"):
            place = (one.device, one.data_ptr(), one.dtype, tuple(one.shape), one.stride())
            names.setdefault(place, []).append(name)
        elif getattr(one, "ndim", 0) > 0 and hasattr(one, "ctypes"):
            names.setdefault((one.ctypes.data, one.dtype, one.shape, one.strides), []).append(name)
    ties = [tied for tied in names.values() if len(tied) > 1]
    return {"myelin.ties": json.dumps(ties)} if ties else {}


def _shapes(file: bytes | bytearray) -> dict[str, tuple[int, ...]]:
    return {name: array.shape for name, array in tensors.unpack(file).items()}
