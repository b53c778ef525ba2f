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
import filecmp
import inspect
import json
import logging
import tempfile
import weakref
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import _runtime
from ._pieces import printable
from ._training_aggregation import Aggregate, SiteUpdate, answer
from ._training_files import RoundFiles, WeightsFile, frozen_of, shapes_of, weights_of, write_first
from ._training_logs import Tracker
from ._training_results import Progress, Round, SiteResult, progress_of, round_of
from .errors import MyelinError

if TYPE_CHECKING:
    import numpy as np

__all__ = ["Progress", "Round", "SiteResult", "SiteUpdate", "Training"]

log = logging.getLogger("myelin")

_MODEL = "model.safetensors"
_FIRST = "first.safetensors"
_USUAL_SITE_STATES = ("ready", "joining", "running", "finished")
# The last line has the results of all rounds.
_LINE_BYTES_MAX = 1 << 28
_END_SECONDS = 10

_Values = Mapping[str, Any]
_ValuesFor = Callable[[int, Round | None], _Values | Awaitable[_Values]]


class Training:
    """A training that runs as ``myelin learn start``.

    ``weights`` are NumPy arrays or PyTorch tensors by name, or a module of PyTorch, whose parameters are
    frozen if they need no gradient. With ``home``, the training is kept in that folder, and goes on from
    there after a stop; it then gives the earlier rounds first. ``options`` are those of the command, such as
    ``average="median"``, ``private=True``, ``epsilon=8`` or ``frozen=["encoder.*"]``. It needs a number of
    ``workers``, who get tokens, or the names of standing ``sites`` and a ``program``.

    A round counts with ``quorum`` updates or more, and its workers have ``deadline`` seconds for a task. Each
    task carries ``values``, in which a list has one value for each round. A function in their place gets the
    number of a round and the result before it, and the round waits for what it returns.

    ``aggregate`` replaces the mean: it gets the number of a round, the weights before it and the updates, and
    returns the next weights. ``log_to`` is a ``SummaryWriter`` of TensorBoard or the module ``mlflow``.

    With ``standbys=2``, ``standby_tokens`` has a token for each of two further coordinators, of which one
    takes over if this one fails. They are trainings with the same arguments, and with that token as ``join``.
    A worker needs one of the ``tokens`` of each. The loop of a standby gives the rounds when it takes over,
    or at the end.

    An error of the training is raised as :class:`MyelinError` by the loop over its rounds, or else at the end
    of the block."""

    def __init__(
        self,
        weights: Mapping[str, Any] | Any,
        *,
        workers: int | None = None,
        sites: Sequence[str] = (),
        rounds: int = 10,
        home: str | Path | None = None,
        listen: str | None = None,
        deadline: int | None = None,
        quorum: int | None = None,
        values: _Values | _ValuesFor | None = None,
        on_progress: Callable[[Progress], object] | None = None,
        aggregate: Aggregate | None = None,
        log_to: Any = None,
        standbys: int | None = None,
        join: str | None = None,
        **options: str | float | bool | Path | Sequence[str] | None,
    ) -> None:
        if (workers is None) == (not sites):
            raise TypeError("a training needs either workers or sites")
        weights, frozen = weights_of(weights, options.get("epsilon") is not None)
        self.__aggregate, self.__log = aggregate, None if log_to is None else Tracker(log_to)
        self.__earlier = -1
        if not callable(values) and any("=" in name for name in values or ()):
            raise MyelinError("CLI_USAGE", 'the name of a value cannot contain "="', "usage")
        self.tokens: list[str] = []
        self.standby_tokens: list[str] = []
        self.__join, self.__is_entering_cluster = join, standbys is not None or join is not None
        # NumPy knows bfloat16 only through another package, whose type the caller then has.
        self._types = {name: one.dtype for name, one in weights.items() if hasattr(one, "astype")}
        self._scratch = tempfile.TemporaryDirectory(prefix="myelin-training-")
        self._home = Path(home or Path(self._scratch.name) / "training")
        self.__checkpoint = WeightsFile(self._home / _MODEL, self._types)
        self._first = Path(self._scratch.name) / _FIRST
        write_first(self._first, weights, frozen)
        self.__files = RoundFiles(self._home if home else None, self._types)
        self.__values, self.__on_progress = values, on_progress
        self._options: dict[str, Any] = {
            "agents": workers,
            "rounds": rounds,
            "tokens": workers,
            "listen": listen,
            "sites": (sites if isinstance(sites, str) else ",".join(sites)) or None,
            "aggregate": aggregate is not None,
            "standbys": standbys,
            # Other users of the machine could read a token among the arguments.
            "join": None if join is None else "-",
        }
        self._options |= {"wait": deadline, "min_agents": quorum, **options}
        self._process: asyncio.subprocess.Process | None = None
        self._reader: asyncio.Task[None] | None = None
        self.__ungiven: deque[Round] = deque()
        self.__last: Round | None = None
        self.__round = 0
        self._given: Round | None = None
        self.__is_ending = False
        # The result that a loop is at, for as long as that loop exists.
        self.__current: weakref.WeakKeyDictionary[object, Round] = weakref.WeakKeyDictionary()
        self._news = asyncio.Event()
        self._error: Exception | None = None
        self._is_error_raised = False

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
            if self.__join is not None and self._process.stdin is not None:
                self._process.stdin.write(f"{''.join(self.__join.split())}\n".encode())
            self._reader = asyncio.create_task(self._read(self._process))
            self._reader.add_done_callback(lambda _: self._news.set())
            tokens = int(self._options["tokens"] or 0)
            while (len(self.tokens) < tokens or self.__is_entering_cluster) and await self._wait():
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

    def __aiter__(self) -> AsyncIterator[Round]:
        async def results() -> AsyncIterator[Round]:
            while not self.__is_ending and (self.__ungiven or await self._wait()):
                if self.__ungiven and not self.__is_ending:
                    self.__current[loop()] = self._given = self.__ungiven[0]
                    yield self.__ungiven.popleft()
                    self.__current.pop(loop(), None)

        made = results()
        loop = weakref.ref(made)
        return made

    def end(self) -> None:
        """Ends the training early, and lets its workers return. The loop over the results ends too, and
        ``weights`` then gives those of its last result."""
        if self._process is not None and self._process.stdin is not None and not self.__is_ending:
            self.__is_ending = True
            self._process.stdin.write(b"end\n")
            self._news.set()

    def weights(self) -> dict[str, np.ndarray]:
        """The weights after the last finished round, also after the block. Inside a loop over the results,
        they are those of its present result. A bfloat16 of PyTorch, which NumPy lacks, comes as a 32-bit
        float with the same value."""
        for result in self.__current.values():
            if result._file is not None:
                return result.weights()
        given, last = self._given, self.__last
        if self.__is_ending and given is not None:
            return given.weights()
        if given is not None and last is not None and given.round < last.round:
            mend = "for those, call end() before you leave the loop, or use result.weights()"
            log.warning(
                "these are the weights of round %d or later, not of round %d; %s",
                last.round,
                given.round,
                mend,
            )
        if not self.__checkpoint.exists:
            raise MyelinError("CLI_INPUT", "no round has ended yet; wait for the first result", "usage")
        return self.__checkpoint.read()

    def _words(self) -> list[str]:
        words = ["learn", "start", "--json", "--attached"]
        words += ["--home", str(self._home), "--model", self._model()]
        words += ["--keep-rounds", str(self.__files.folder)]
        if callable(self.__values):
            words.append("--ask-values")
        else:
            words += [f"--value={name}={_json(value)}" for name, value in (self.__values or {}).items()]
        for name, value in self._options.items():
            for one in value if isinstance(value, list | tuple) else [value]:
                if one is not None and one is not False:
                    words += [f"--{name.replace('_', '-')}", *([] if one is True else [str(one)])]
        return words

    def _model(self) -> str:
        """A training goes on under the name of its first file, of which its folder has a copy."""
        copy = self._home / _FIRST
        if not copy.exists():
            return str(self._first)
        for what, read in (("tensors", shapes_of), ("frozen tensors", frozen_of)):
            if read(copy) != read(self._first):
                message = f"the training in {self._home} has other {what}; name another folder as home"
                raise MyelinError("CLI_HOME", message, "usage")
        if not filecmp.cmp(copy, self._first, shallow=False):
            log.warning(
                "the training in %s goes on from its stored weights, not from the given ones; "
                "to begin with these, name another folder as home",
                self._home,
            )
        try:
            return str(json.loads((self._home / "training.json").read_bytes())["options"]["model"])
        except OSError, KeyError, ValueError:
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
            try:
                line, text = json.loads(text), b""
            except ValueError:
                # An error has several lines.
                continue
            try:
                await self._hear(line, process)
            except Exception as error:
                # A function of the program has failed.
                self._error = self._error or error
                with contextlib.suppress(ProcessLookupError):
                    process.terminate()
            self._news.set()
        if await process.wait() != 0 and self._error is None:
            message = "the training has ended early; see the standard error"
            self._error = MyelinError("CLI_SWARM", message, "usage")

    async def _hear(self, line: dict[str, Any], process: asyncio.subprocess.Process) -> None:
        event = line.get("swarm", {})
        if event:
            # The home has its own copy by now, and this one would stay behind if the program were killed.
            self._first.unlink(missing_ok=True)
        if "error" in line:
            self._error = self._error or MyelinError(line["error"]["code"], line["error"]["message"], "usage")
        elif line.get("event") == "values-wanted" and callable(self.__values) and process.stdin is not None:
            values = self.__values(line["round"], self.__last)
            values = await values if inspect.isawaitable(values) else values
            process.stdin.write(f"{_json(dict(values))}\n".encode())
        elif line.get("event") == "aggregation-wanted" and self.__aggregate and process.stdin is not None:
            try:
                await answer(line, self.__aggregate, self._types)
                process.stdin.write(b"{}\n")
            except Exception:
                # A training that is ending has removed the files, and needs no answer.
                if not self.__is_ending:
                    raise
        elif line.get("event") == "listening":
            self.__files.remove_earlier()
        elif line.get("event") in ("site", "agent-away"):
            is_usual = "detail" not in line and line.get("state") in _USUAL_SITE_STATES
            log.log(logging.INFO if is_usual else logging.WARNING, "%s", printable(line["text"]))
        elif line.get("event") == "token":
            self.tokens.append(line["token"])
        elif line.get("event") == "standby-token":
            self.standby_tokens.append(line["token"])
        elif event.get("kind") == "standing-by":
            self.__is_entering_cluster = False
        elif event.get("kind") == "leading":
            log.info("this coordinator leads")
        elif event.get("kind") == "model-measured":
            # A coordinator that leads for the second time reports the earlier rounds again.
            if self.__last is not None and event["round"] <= self.__last.round:
                return
            self.__last = round_of(event, self.__files.take(event["round"]))
            self.__ungiven.append(self.__last)
            if self.__log is not None and event["round"] > self.__earlier:
                self.__log.add(self.__last)
        elif event.get("kind") == "resumed":
            self.__earlier = event["round"]
        elif event.get("kind") == "warning":
            log.warning("%s", printable(event["text"]))
        elif event.get("kind") == "round-started":
            self.__round = event["round"]
            log.info("round %d of %d begins", event["round"], event["rounds"])
        elif event.get("kind") == "round-repeated":
            log.warning("round %d begins again: %s", event["round"], printable(event["reason"]))
        elif event.get("kind") == "budget-spent":
            log.warning("the training ends after round %d, since its privacy budget is spent", event["round"])
        elif event.get("kind") == "changes-lost":
            mend = "give the first weights as 32-bit floats"
            log.warning("most changes of %r are too small for %s; %s", event["tensor"], event["type"], mend)
        elif self.__on_progress is not None and (progress := progress_of(event, self.__round)) is not None:
            self.__on_progress(progress)

    async def _close(self) -> None:
        process = self._process
        try:
            if process is not None and self._reader is not None:
                await asyncio.wait([self._reader], timeout=_END_SECONDS if self.__is_ending else 0)
                with contextlib.suppress(ProcessLookupError):
                    process.terminate()
                await asyncio.wait([self._reader], timeout=_END_SECONDS)
                with contextlib.suppress(ProcessLookupError):
                    process.kill()
                await process.wait()
                self.__current.clear()
                kept = self._given._file if self.__is_ending and self._given is not None else None
                (kept or self.__checkpoint).hold()
            if self.__log is not None:
                await self.__log.close()
        finally:
            self._scratch.cleanup()


def _json(value: Any) -> str:
    """Numbers of NumPy and PyTorch become plain ones."""
    return json.dumps(value, allow_nan=False, default=lambda other: other.tolist())
