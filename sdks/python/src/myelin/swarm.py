"""Takes part in a training (``myelin learn`` or ``myelin swarm``) with a model and data of your own.

::

    async with myelin.Agent(name="worker") as agent:
        await myelin.swarm.work(agent, token, train)

``train`` gets a :class:`Task` with the weights of the round, and returns an :class:`Update`."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
import math
import os
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from . import _pieces, tensors
from ._guard import Guard, GuardError
from .digits import read_idx, shard
from .errors import AgentGone, MyelinError
from .privacy import Privacy

if TYPE_CHECKING:
    import numpy as np

    from .agent import Agent

__all__ = ["Measurement", "Task", "Update", "read_idx", "work"]

log = logging.getLogger("myelin")

# The coordinator answers after 20 seconds if there is no task.
_TASK_SECONDS = 60
_RETRY_SECONDS_MAX = 2.0
# The bounds of ``clip`` and ``noise``, as in the workers in TypeScript.
_CLIP_MIN = 1e-6
_NOISE_MAX = 1e6
_MODEL = "digits-mlp"
# The names of a model that only the workers know, and of the form of its weights.
_OWN_MODEL = "own"
_ENCODING = "safetensors"
# Tells the coordinator that this worker knows pieces, masks and noise, and stops when it is refused.
_REGISTRATION = {"action": "register", "body": bytes([3])}


@dataclass(frozen=True)
class Task:
    """What the coordinator asks for: to train these weights on a part of the data."""

    id: str
    round: int
    weights: np.ndarray
    """All parameters as 32-bit floats: for each layer a matrix with a row for each input, then the biases."""
    shape: tuple[int, ...]
    """The number of units in each layer, such as ``(784, 200, 10)``. Empty for a model of your own."""
    shard: tuple[int, int]
    """Which part of the data this worker trains on: its index and the number of parts."""
    parameters: dict[str, Any]
    """``epochs``, ``batchSize``, ``learningRate``, ``momentum``, ``seed`` and more."""
    tensors: dict[str, np.ndarray] = field(default_factory=dict)
    """The weights of a model of your own by their names. They share the memory of the message."""

    @property
    def privacy(self) -> Privacy | None:
        """How this task hides its examples. None if it does not."""
        clip, noise = self.parameters.get("clip"), self.parameters.get("noise")
        return None if clip is None or noise is None else Privacy(clip, noise)

    def layers(self) -> list[tuple[np.ndarray, np.ndarray]]:
        """The matrix and the biases of each layer, which share the memory of ``weights``."""
        layers, at = [], 0
        for inputs, outputs in zip(self.shape, self.shape[1:], strict=False):
            end = at + inputs * outputs
            layers.append((self.weights[at:end].reshape(inputs, outputs), self.weights[end : end + outputs]))
            at = end + outputs
        return layers

    def examples(self) -> np.ndarray:
        """The numbers of the examples in the files of ``--data`` that this task is about. A training that
        hides examples counts on it that no other worker has them."""
        if self.parameters.get("classesPerShard"):
            raise ValueError("this training splits its data by label, which only TypeScript workers can do")
        return shard(self.parameters["examples"], *self.shard, self.parameters["dataSeed"])


@dataclass(frozen=True)
class Update:
    """The result of a task."""

    weights: np.ndarray | Mapping[str, Any]
    """For a model of your own, NumPy arrays or PyTorch tensors by the names that the task has."""
    examples: int
    """The number of examples that it was trained with, which is its weight in the average."""
    loss: float | None = None


@dataclass(frozen=True)
class Measurement:
    """How good the weights of a task are on data that this worker does not train on."""

    examples: int
    metrics: Mapping[str, float]
    """Such as ``{"loss": 0.3, "accuracy": 0.9}``."""


Train = Callable[[Task], "Update | Awaitable[Update]"]
Evaluate = Callable[[Task], "Measurement | Awaitable[Measurement]"]


async def work(
    agent: Agent,
    token: str,
    train: Train,
    *,
    evaluate: Evaluate | None = None,
    hides_examples: bool = False,
    on_verdict: Callable[[str], None] = log.info,
    patience: float = 3600,
    private: bool = False,
    epsilon: float | None = None,
    fellows: Sequence[str] = (),
    account: str | os.PathLike[str] | None = None,
) -> None:
    """Joins the coordinator that has issued the token, and works until the training ends or this is
    cancelled. ``train`` and ``evaluate`` run in a thread unless they are coroutine functions.

    Raises :class:`MyelinError` with the reason if an update is refused, if the training fails, or if the
    coordinator is away for ``patience`` seconds.

    With ``hides_examples``, you say that ``train`` does what ``Task.privacy`` asks for. Without it, a
    training of ``myelin swarm`` with a privacy budget is refused.

    The updates of a model of your own are masked and noised as the training asks. To rely less on the
    coordinator, demand secure aggregation with ``private``, a budget for all data of this worker with
    ``epsilon``, and sums among workers that you trust with ``fellows``. The folder ``account`` keeps what
    was spent, and the id by which others name this worker as their fellow, which is logged."""
    guard = Guard(private, epsilon, fellows, account)
    try:
        await guard.prepare()
        coordinator = (await agent.join(token, roles=["coordinator"]))["agent"]
        await _serve(
            _Worker(agent, coordinator, train, evaluate, hides_examples, guard), on_verdict, patience
        )
    finally:
        await guard.close()


async def _serve(worker: _Worker, on_verdict: Callable[[str], None], patience: float) -> None:
    agent, coordinator = worker.agent, worker.coordinator
    failures, away_since = 0, 0.0
    while True:
        try:
            await worker.register()
            while True:
                question = {"action": "request-task", "body": b""}
                answer = await agent.request(coordinator, "coordination", question, timeout=_TASK_SECONDS)
                if answer.type != "task-assignment":
                    failures = 0
                    continue
                verdict = await worker.work_on(answer.value)
                failures = 0
                if verdict is None:
                    return
                if verdict:
                    on_verdict(verdict)
        except AgentGone:
            raise
        except MyelinError as error:
            if error.kind != "recoverable":
                raise
            if failures == 0:
                away_since = time.monotonic()
            if time.monotonic() - away_since >= patience:
                message = f"the coordinator has been away for {patience:g} s: {error.message}"
                raise MyelinError("LEARNING_SWARM_FAILED", message) from error
            failures += 1
            log.info("the coordinator is away: %s", error)
            await asyncio.sleep(min(0.1 * 2 ** min(failures, 10), _RETRY_SECONDS_MAX))


# Parameters of tasks that need an answer of another kind.
_typescript_only = {
    "upload": "splits updates between two servers",
    "sumNoise": "adds the noise to sums of gradients",
    "hasCorrection": "corrects the gradients of its workers",
}


@dataclass(frozen=True)
class _Worker:
    agent: Agent
    coordinator: str
    train: Train
    evaluate: Evaluate | None
    hides_examples: bool
    guard: Guard = field(default_factory=Guard)

    async def register(self) -> None:
        try:
            await self.agent.request(self.coordinator, "coordination", _REGISTRATION)
        except MyelinError as error:
            is_passing = "try again later" in error.message or "standing by" in error.message
            if error.code != "FABRIC_HANDLER_REFUSED" or is_passing:
                raise
            raise MyelinError(error.code, error.message, "usage") from error

    async def work_on(self, assignment: dict[str, Any]) -> str | None:
        """Returns what the coordinator says to the result. None if the training has ended."""
        if assignment["kind"] == "end":
            return None
        if assignment["kind"] == "failed":
            raise MyelinError("LEARNING_SWARM_FAILED", _text(assignment["body"]))
        try:
            return await self._do(assignment)
        except Exception as error:
            if not isinstance(error, MyelinError) or error.kind != "recoverable":
                # The round need not wait. The text of the error stays here, since it may quote the data.
                detail = error.message[:200] if isinstance(error, GuardError) else type(error).__name__
                status = {"state": "failed", "task_id": assignment["task_id"], "detail": detail}
                with contextlib.suppress(MyelinError):
                    await self._tell(status)
            raise

    async def _do(self, assignment: dict[str, Any]) -> str:
        kind = assignment["kind"]
        if kind.startswith("aggregation-"):
            step = await self.guard.call(
                "answer", assignment["body"], kind=kind, coordinator=self.coordinator
            )
            await self._release(*step)
            return ""
        size = assignment["parameters"].get("modelBytes")
        body = assignment["body"] if size is None else await _pieces.fetch(self.agent, self.coordinator, size)
        if body is None:
            return "too-late"
        try:
            task = _read_task({**assignment, "body": body})
        except (AttributeError, KeyError, OverflowError, TypeError, ValueError) as error:
            raise MyelinError(
                "LEARNING_TASK_INVALID", f"a task cannot be read: {error!r}", "recoverable"
            ) from error
        self._require_able(task)
        is_guarded = self.guard.covers(task.parameters)
        if is_guarded:
            await self.guard.call("begin", body, kind=kind, round=task.round, parameters=task.parameters)
        if kind == "evaluate":
            return await self._measure(task, is_guarded)
        await self._tell({"state": "busy", "task_id": task.id, "progress": 0.0})
        update = await _call(self.train, task)
        message: dict[str, Any] = {
            "task_id": task.id,
            "round": task.round,
            "kind": "weights",
            "examples": int(update.examples),
            **_write(update, task),
        }
        if is_guarded:
            action, data = await self.guard.call("update", message["data"], examples=message["examples"])
            if action != "update":
                return await self._release(action, data)
            message |= {"data": data, "examples": 1}
        # A loss says something about the examples.
        elif update.loss is not None and task.privacy is None and math.isfinite(update.loss):
            message["loss"] = float(update.loss)
        rest = await _pieces.send_ahead(self.agent, self.coordinator, message["data"])
        if rest is None:
            return "too-late"
        message["data"] = rest
        answer = await self.agent.request(self.coordinator, "neural-update", message, timeout=_pieces.SECONDS)
        if answer.value["action"] == "rejected" and answer.value["body"]:
            reason = f"the update of round {task.round} was refused: {_text(answer.value['body'])}"
            raise MyelinError("LEARNING_WEIGHTS_INVALID", reason, "usage")
        return str(answer.value["action"])

    async def _release(self, action: str, body: bytes) -> str:
        """Sends what the guard has made."""
        rest = await _pieces.send_ahead(self.agent, self.coordinator, body)
        if rest is None:
            return "too-late"
        message = {"action": action, "body": rest}
        answer = await self.agent.request(self.coordinator, "coordination", message, timeout=_pieces.SECONDS)
        return str(answer.value["action"])

    def _require_able(self, task: Task) -> None:
        """A result without the noise, or in plain sight, would break what the others were promised."""
        reason = None
        foreign = next((what for name, what in _typescript_only.items() if name in task.parameters), None)
        if foreign is not None:
            reason = f"this training {foreign}, which only TypeScript workers can do"
        elif not _is_budget_usable(task.parameters):
            reason = "this training asks for noise or a limit that would not hide the examples"
        elif task.privacy is not None and not self.hides_examples:
            reason = (
                "this training has a privacy budget, so each worker must add noise; do what Task.privacy "
                "says in your function, and pass hides_examples=True"
            )
        if reason is not None:
            raise MyelinError("LEARNING_TASK_INVALID", reason, "usage")

    async def _measure(self, task: Task, is_guarded: bool) -> str:
        # A measurement has no noise, so there is none where examples are hidden.
        evaluate = self.evaluate if task.privacy is None else None
        found = Measurement(1, {}) if evaluate is None else await _call(evaluate, task)
        metrics = {name: float(value) for name, value in found.metrics.items() if math.isfinite(value)}
        if is_guarded:
            metrics.pop("examples", None)
            held = await self.guard.call("measure", metrics=metrics, examples=float(found.examples))
            await self._release(*held)
            return "measured"
        metrics["examples"] = float(found.examples)
        await self._tell({"state": "done", "task_id": task.id, "progress": 1.0, "metrics": metrics})
        return "measured"

    async def _tell(self, status: dict[str, Any]) -> None:
        await self.agent.send(self.coordinator, "status-update", status)


def _text(body: bytes) -> str:
    return "".join(sign if sign.isprintable() else " " for sign in str(body[:2000], "utf-8", "replace"))


def _is_budget_usable(parameters: Mapping[str, Any]) -> bool:
    """A task with only one of the two numbers would be trained without noise."""
    clip, noise = parameters.get("clip"), parameters.get("noise")
    if clip is None and noise is None:
        return True
    if not isinstance(clip, int | float) or not isinstance(noise, int | float):
        return False
    return _CLIP_MIN <= clip <= _NOISE_MAX and 0 < noise <= _NOISE_MAX


async def _call(function: Callable[[Task], Any], task: Task) -> Any:
    if inspect.iscoroutinefunction(function):
        return await function(task)
    return await asyncio.to_thread(function, task)


def _read_task(assignment: dict[str, Any]) -> Task:
    import numpy as np

    parameters, body = assignment["parameters"], assignment["body"]
    shape = tuple(int(units) for units in parameters["shape"].split("-")) if "shape" in parameters else ()
    named = {} if shape else tensors.unpack(body)
    return Task(
        id=assignment["task_id"],
        round=assignment["round"],
        weights=np.frombuffer(body, "<f4").copy() if shape else np.empty(0, "<f4"),
        shape=shape,
        shard=(int(parameters["shardIndex"]), int(parameters["shardCount"])),
        parameters=parameters,
        tensors=named,
    )


def _without_aliases(weights: Mapping[str, Any], task: Task) -> dict[str, Any]:
    """A file has tied weights under one name, and ``state_dict()`` under each of theirs."""

    def identity(tensor: Any) -> Any:
        return (tensor.data_ptr(), tensor.shape) if hasattr(tensor, "data_ptr") else id(tensor)

    known = {identity(tensor) for name, tensor in weights.items() if name in task.tensors}
    return {name: one for name, one in weights.items() if name in task.tensors or identity(one) not in known}


def _write(update: Update, task: Task) -> dict[str, Any]:
    import numpy as np

    if isinstance(update.weights, Mapping):
        data = tensors.pack(_without_aliases(dict(update.weights), task))
        return {"model": _OWN_MODEL, "encoding": _ENCODING, "shapes": [], "data": data}
    weights = np.ascontiguousarray(update.weights, "<f4").reshape(-1)
    return {"model": _MODEL, "shapes": [[weights.size]], "data": weights.tobytes()}
