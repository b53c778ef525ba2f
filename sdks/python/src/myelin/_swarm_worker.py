"""Does one task of a training after the other, and decides what may leave the worker."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import inspect
import json
import logging
import math
import time
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from . import tensors
from ._compression import Compressor
from ._frames import Buffer
from ._guard import Guard
from ._guard_process import GuardError
from ._metrics import bounded_means, means_of
from ._pieces import SECONDS, printable
from ._private_task import LoopChecked, PrivateTask, hides_each_example, require_opacus
from ._receipts import Receipts
from ._swarm_contact import is_passing
from ._swarm_tasks import (
    Evaluate,
    Measurement,
    Task,
    Train,
    Update,
    changed_frozen,
    read_task,
    sent_weights,
    write_update,
)
from ._weight_streams import Outgoing, WeightStreams, off_loop
from .errors import MyelinError

if TYPE_CHECKING:
    from .agent import Agent

log = logging.getLogger("myelin")

# The bounds of ``clip`` and ``noise``, as in the workers in TypeScript.
_CLIP_MIN = 1e-6
_NOISE_MAX = 1e6
_PROGRESS_SECONDS = 1
_METRICS_MAX = 64
# Parameters of tasks that need an answer of another kind.
_typescript_only = {
    "upload": "splits updates between two servers",
    "sumNoise": "adds the noise to sums of gradients",
    "hasCorrection": "corrects the gradients of its workers",
}


# Takes the id of a task, and returns what the coordinator says to the result.
_Send = Callable[[str], Awaitable[str]]


@dataclass(frozen=True)
class _Kept:
    identity: bytes
    send: _Send
    seconds: float


class Worker:
    """Computes a result once, and sends it as often as the coordinator asks for it. It does that if the
    result was lost with a connection, or with a coordinator that has started again."""

    def __init__(
        self,
        agent: Agent,
        coordinator: str,
        train: Train,
        evaluate: Evaluate | None,
        hides_examples: bool,
        guard: Guard | None = None,
        receipts: Receipts | None = None,
    ) -> None:
        self.agent, self.coordinator = agent, coordinator
        self.train, self.evaluate, self.hides_examples = train, evaluate, hides_examples
        self.guard, self.receipts = guard or Guard(), receipts
        self._streams = WeightStreams(agent, coordinator)
        self._compressor = Compressor()
        self._kept: dict[str, _Kept] = {}
        self._computed = 0.0
        self._has_checked_frozen = self._has_checked_loop = False

    @property
    def advanced(self) -> float:
        """When a computation has last ended or weights have last moved, on the monotonic clock."""
        return max(self._computed, self._streams.advanced)

    def follow(self, coordinator: str) -> None:
        """Its results go to this coordinator from now on, also those that it has kept."""
        self.coordinator = self._streams.coordinator = coordinator

    async def work_on(self, assignment: dict[str, Any]) -> str | None:
        """Returns what the coordinator says to the result. None if the training has ended."""
        if assignment["kind"] == "end":
            return None
        if assignment["kind"] == "failed":
            raise MyelinError("LEARNING_SWARM_FAILED", _text(assignment["body"]))
        try:
            return await self._do(assignment)
        except Exception as error:
            if not is_passing(error):
                # The round need not wait. The text of the error stays here, since it may quote the data.
                detail = error.message[:400] if isinstance(error, GuardError) else type(error).__name__
                is_refusal = isinstance(error, MyelinError) and error.code == "LEARNING_TASK_INVALID"
                final = {"metrics": {"isRefusal": 1.0}} if is_refusal else {}
                with contextlib.suppress(MyelinError):
                    await self._tell(assignment["task_id"], "failed", detail=detail, **final)
            raise

    async def _do(self, assignment: dict[str, Any]) -> str:
        kind, task_id, parameters = assignment["kind"], assignment["task_id"], assignment["parameters"]
        if kind == "plan":
            return await self._answer_plan(task_id, parameters)
        # Weights in pieces have no name, so only they themselves tell whether the task is known.
        is_named = "modelBytes" not in parameters or "modelHash" in parameters
        body = assignment["body"] if is_named else await self._streams.fetch(assignment)
        if body is None:
            return "too-late"
        identity = _identity(assignment, body)
        for kept in self._kept.values():
            if kept.identity == identity:
                await self._tell(task_id, "busy", progress=1.0, metrics={"seconds": kept.seconds})
                return await kept.send(task_id)
        is_step = kind.startswith("aggregation-")
        if is_named and not is_step and (body := await self._streams.fetch(assignment)) is None:
            return "too-late"
        # The guard holds one result for a masked sum, and that goes into one sum only.
        if kind == "aggregation-task":
            self._kept.pop("held", None)
        own = "evaluate" if kind == "evaluate" else "train"
        slot = "answer" if is_step else "held" if "isMasked" in parameters else own
        self._kept.pop(slot, None)
        started = time.monotonic()
        send = await (self._answer(kind, body) if is_step else self._compute(assignment, body))
        self._computed = time.monotonic()
        self._kept[slot] = _Kept(identity, send, self._computed - started)
        verdict = await send(task_id)
        return "" if is_step else verdict

    async def _answer_plan(self, task_id: str, parameters: dict[str, Any]) -> str:
        answer = parameters
        if self.guard.covers(parameters):
            answer, _ = await self.guard.ask("plan", parameters=parameters)
        if hides_each_example(parameters):
            await asyncio.to_thread(require_opacus)
        detail = {"detail": answer["reason"]} if "reason" in answer else {}
        await self._tell(task_id, "done", metrics={"rounds": float(answer["rounds"])}, **detail)
        return ""

    async def _answer(self, kind: str, body: Buffer) -> _Send:
        action, data = await self.guard.call("answer", body, kind=kind, coordinator=self.coordinator)
        return await self._releaser(action, data, is_update=kind == "aggregation-task")

    async def _compute(self, assignment: dict[str, Any], body: Buffer) -> _Send:
        kind, progress = assignment["kind"], self._reporter(assignment["task_id"])
        memory = self._streams.memory
        try:
            task = await off_loop(len(body), lambda: read_task(assignment, body, memory, progress))
        except (AttributeError, KeyError, OverflowError, TypeError, ValueError) as error:
            raise MyelinError(
                "LEARNING_TASK_INVALID", f"a task cannot be read: {error!r}", "recoverable"
            ) from error
        self._require_able(task)
        is_guarded = self.guard.covers(task.parameters)
        if is_guarded:
            name = self._streams.name
            await self.guard.call(
                "begin", body, weights_name=name, kind=kind, round=task.round, parameters=task.parameters
            )
        if kind == "evaluate":
            return await self._measure(task, is_guarded)
        await self._tell(task.id, "busy", progress=0.0)
        if self.receipts is not None:
            await self.receipts.begin(body)
        is_private = hides_each_example(task.parameters)
        update = await (self._train_privately(task, body) if is_private else _call(self.train, task))
        if task.tensors and isinstance(update.weights, Mapping) and not self._has_checked_frozen:
            await self._check_frozen(task, update.weights, body)
        compressor = None if is_guarded else self._compressor
        fields, data, confirm = await off_loop(
            len(body), lambda: write_update(update, task, body, memory, compressor)
        )
        figures: dict[str, float] = {}
        if is_guarded:
            release, data = await self.guard.ask("update", data, examples=fields["examples"])
            if release["action"] != "update":
                return await self._releaser(release["action"], data)
            fields["examples"] = release.get("examples", 1)
        # A loss says something about the examples.
        elif task.privacy is None:
            if update.loss is not None and math.isfinite(update.loss):
                fields["loss"] = float(update.loss)
            finite = [
                (name, one) for name, one in getattr(update, "metrics", {}).items() if math.isfinite(one)
            ]
            figures = {f"train.{name}": float(value) for name, value in finite[:_METRICS_MAX]}
        is_named = "encoding" in fields
        outgoing = await off_loop(len(data), partial(self._streams.prepare, data, is_update=is_named))

        async def send(task_id: str) -> str:
            if figures:
                await self._tell(task_id, "busy", metrics=figures)
            return await self._send_update(fields, outgoing, confirm, task_id)

        return send

    async def _check_frozen(self, task: Task, weights: Mapping[str, Any], body: Buffer) -> None:
        self._has_checked_frozen = True
        if (name := await off_loop(len(body), partial(changed_frozen, weights, body))) is not None:
            log.warning(
                "train changes the tensor %r, which is frozen in this training, so that is lost", name
            )
            # Noise that hides all data of this worker does not cover such a message.
            if "updateNoise" not in task.parameters:
                await self._tell(task.id, "busy", detail=name, metrics={"changesFrozen": 1.0})

    async def _train_privately(self, task: Task, body: Buffer) -> Update:
        if not self._has_checked_loop:
            copies = {name: one.copy() for name, one in task.tensors.items()}
            with contextlib.suppress(LoopChecked):
                await self._call_privately(replace(task, tensors=copies), body, only_checks=True)
            self._has_checked_loop = True
        return await self._call_privately(task, body, only_checks=False)

    async def _call_privately(self, task: Task, body: Buffer, only_checks: bool) -> Update:
        private = PrivateTask(task.parameters, partial(tensors.unpack, body), task.progress, only_checks)
        object.__setattr__(task, "_private", private)
        with contextlib.closing(private):
            weights = (await _call(self.train, task)).weights
            return Update(weights, await asyncio.to_thread(private.finish, sent_weights(weights, task, body)))

    async def _send_update(
        self, fields: dict[str, Any], outgoing: Outgoing, confirm: Callable[[], None], task_id: str
    ) -> str:
        if self.receipts is not None:
            await self.receipts.remember(outgoing, self.coordinator)
        rest = await self._streams.send_ahead(task_id, outgoing)
        if rest is None:
            return "too-late"
        message = {**fields, "task_id": task_id, "data": rest}
        answer = (await self.agent.request(self.coordinator, "neural-update", message, timeout=SECONDS)).value
        if answer["action"] == "rejected" and answer["body"]:
            reason = f"the update of round {fields['round']} was refused: {_text(answer['body'])}"
            raise MyelinError("LEARNING_WEIGHTS_INVALID", reason, "usage")
        if answer["action"] in ("accepted", "duplicate"):
            confirm()
        return str(answer["action"])

    async def _releaser(self, action: str, body: Buffer, *, is_update: bool = False) -> _Send:
        """Sends what the guard has made."""
        prepare = partial(self._streams.prepare, body, is_update=False)
        outgoing = await off_loop(len(body), prepare) if action == "answer" else Outgoing(memoryview(body))

        async def send(task_id: str) -> str:
            if is_update and self.receipts is not None:
                await self.receipts.remember(outgoing, self.coordinator)
            rest = await self._streams.send_ahead(task_id, outgoing)
            if rest is None:
                return "too-late"
            message = {"action": action, "body": rest}
            answer = await self.agent.request(self.coordinator, "coordination", message, timeout=SECONDS)
            return str(answer.value["action"])

        return send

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

    async def _measure(self, task: Task, is_guarded: bool) -> _Send:
        # A measurement has no noise, so there is none where examples are hidden.
        evaluate = self.evaluate if task.privacy is None else None
        found = Measurement(1, {}) if evaluate is None else await _call(evaluate, task)
        means, bounds = bounded_means(found) if hides_each_example(task.parameters) else (means_of(found), {})
        metrics = {name: value for name, value in means.items() if math.isfinite(value)}
        unusable = [name for name in means if name not in metrics]
        deliver: Callable[[str], Awaitable[Any]] | None = None
        if is_guarded:
            metrics.pop("examples", None)
            named, examples = metrics | dict.fromkeys(unusable), float(found.examples)
            release, held = await self.guard.ask("measure", metrics=named, examples=examples, bounds=bounds)
            if release["action"] == "measured":
                metrics = release["metrics"]
            else:
                deliver = await self._releaser(release["action"], held)
        if deliver is None:
            metrics["examples"] = float(found.examples)
            detail = {"detail": ", ".join(unusable)[:200]} if unusable else {}
            fields = {"progress": 1.0, "metrics": metrics, **detail}
            deliver = partial(self._tell, state="done", **fields)

        async def send(task_id: str) -> str:
            await deliver(task_id)
            return "measured"

        return send

    def _reporter(self, task_id: str) -> Callable[[float], None]:
        loop, told = asyncio.get_running_loop(), -math.inf

        async def tell(share: float) -> None:
            with contextlib.suppress(MyelinError):
                await self._tell(task_id, "busy", progress=share)

        def report(share: float) -> None:
            nonlocal told
            if (
                time.monotonic() - told >= _PROGRESS_SECONDS
                and not math.isnan(share)
                and not loop.is_closed()
            ):
                told = time.monotonic()
                asyncio.run_coroutine_threadsafe(tell(max(0.0, min(1.0, float(share)))), loop)

        return report

    async def _tell(self, task_id: str, /, state: str, **fields: Any) -> None:
        await self.agent.send(
            self.coordinator, "status-update", {"state": state, "task_id": task_id, **fields}
        )


def _identity(assignment: dict[str, Any], body: Buffer) -> bytes:
    """What makes two tasks the same. Their ids do not, since a coordinator that starts again has new ones."""
    described = json.dumps([assignment[name] for name in ("kind", "round", "parameters")], sort_keys=True)
    digest = hashlib.sha256(described.encode())
    digest.update(body)
    return digest.digest()


def _text(body: bytes) -> str:
    return printable(str(body[:2000], "utf-8", "replace"))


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
