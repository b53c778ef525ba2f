"""Does one task of a training after the other, and decides what may leave the worker."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from . import _pieces
from ._guard import Guard, GuardError
from ._swarm_tasks import Evaluate, Measurement, Task, Train, read_task, write_update
from .errors import MyelinError

if TYPE_CHECKING:
    from .agent import Agent

# The bounds of ``clip`` and ``noise``, as in the workers in TypeScript.
_CLIP_MIN = 1e-6
_NOISE_MAX = 1e6
# Tells the coordinator that this worker knows pieces, masks and noise, and stops when it is refused.
_REGISTRATION = {"action": "register", "body": bytes([3])}
# Parameters of tasks that need an answer of another kind.
_typescript_only = {
    "upload": "splits updates between two servers",
    "sumNoise": "adds the noise to sums of gradients",
    "hasCorrection": "corrects the gradients of its workers",
}


@dataclass(frozen=True)
class Worker:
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
            task = read_task({**assignment, "body": body})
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
            **write_update(update, task),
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
        unusable = [name for name in found.metrics if name not in metrics]
        if is_guarded:
            metrics.pop("examples", None)
            named = metrics | dict.fromkeys(unusable)
            held = await self.guard.call("measure", metrics=named, examples=float(found.examples))
            await self._release(*held)
            return "measured"
        metrics["examples"] = float(found.examples)
        status = {"state": "done", "task_id": task.id, "progress": 1.0, "metrics": metrics}
        await self._tell({**status, "detail": ", ".join(unusable)[:200]} if unusable else status)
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
