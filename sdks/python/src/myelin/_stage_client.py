"""The calls of one ``RemoteModule`` to its stage, from any thread that may block."""

from __future__ import annotations

import asyncio
import secrets
import time
import weakref
from collections import deque
from collections.abc import Sequence
from typing import Any

from . import _stage_values as values
from . import sync
from ._loop import _result_of
from ._piece_client import SESSION_ENDS
from ._stage_loop import Loop
from ._stage_program import Program, program_of
from ._stage_server import BACKWARD, FORWARD
from ._threads import running_loop
from .agent import Agent
from .errors import AgentGone, MyelinError
from .messages import Message

# A call is repeated after a lost session. The stage knows it by its id, and runs it once.
_RETRY_SECONDS = (0.1, 1.0)
_FORBIDDEN = ("FABRIC_FORBIDDEN", "FABRIC_INCAPABLE")
REFUSALS = (*_FORBIDDEN, "FABRIC_HANDLER_REFUSED", "FABRIC_RATE_LIMITED", "FABRIC_CERTIFICATE_EXPIRED")
ABSENT = ("FABRIC_NO_HANDLER", "FABRIC_TYPE_UNKNOWN")


class StageLost(MyelinError):
    """The stage cannot be reached, has restarted, or no longer has the activations of the batch."""

    def __init__(self, message: str) -> None:
        super().__init__("STAGE_LOST", message, "recoverable")


class WeightsMissing(MyelinError):
    """The stage lacks values that an earlier call has carried."""


class StageClient:
    def __init__(self, agent: Agent | sync.Agent, to: str, name: str, timeout: float | None) -> None:
        self.label = f'the stage "{name}" at {to}'
        self.id = secrets.token_hex(16)
        """Names the copy of the weights that the stage keeps for this client."""
        self.run: str | None = None
        """The run of the stage that has answered last."""
        self.facts: dict[str, Any] = {}
        """What that answer has said about the stage."""
        self._agent = agent
        self._inner = agent._inner if isinstance(agent, sync.Agent) else agent
        self._to = to
        self._name = name
        self._timeout = timeout
        self._answered: deque[str] = deque()
        # The run of the stage that has gradients, steps or state of this caller. Its restart is a loss.
        self._trained: str | None = None
        self._is_spoiled = False
        self._has_copy = False

    def __deepcopy__(self, _: object) -> StageClient:
        return StageClient(self._agent, self._to, self._name, self._timeout)

    @property
    def dropped(self) -> deque[str]:
        return self.program.dropped[self._to, self._name]

    @property
    def program(self) -> Program:
        return program_of(self._inner)

    @property
    def loop(self) -> Loop | None:
        """None unless the stage has an optimiser."""
        if self.run is None or not self.facts.get("hasOptimizer"):
            return None
        loops = self.program.loops
        return loops.get(self.run) or loops.setdefault(self.run, Loop(self.label))

    def offers_parameters(self) -> bool:
        """Whether the stage leaves the training of its weights to this caller."""
        try:
            self._call("permit", None)
        except MyelinError as error:
            if error.code in _FORBIDDEN:
                return False
            raise
        if "readableBytes" not in self.facts or self.facts.get("hasOptimizer"):
            return False
        if self.facts["readableBytes"] > self._inner._tensor_bytes_max:
            hint = "pass local_parameters=False to leave them there, or serve the module as several stages"
            raise MyelinError(
                "STAGE_FAILED", f"the weights of {self.label} do not fit one call; {hint}", "usage"
            )
        return True

    def forward(self, about: dict[str, Any], inputs: Sequence[Any]) -> tuple[dict[str, Any], list[Any]]:
        if "own" in about and not self._has_copy:
            self._has_copy = True
            weakref.finalize(self, self.dropped.append, self.id)
        answer, outputs = self._call("forward", self._trained, about, inputs)
        if "fault" in answer:
            try:
                self._call("permit", self._trained)
            except MyelinError as error:
                if error.code not in _FORBIDDEN:
                    raise
                hint = "" if "own" in about else "; call eval()"
                text = f"{self.label}: {answer['text']}, which needs the right to backpropagate{hint}"
                raise MyelinError(error.code, text, error.kind) from error
            answer, outputs = self._call("forward", self._trained, about, inputs)
        if "fault" in answer:
            raise MyelinError("STAGE_FAILED", f"{self.label}: {answer['text']}", "recoverable")
        # None says that no state was seen, which does not rule it out.
        if self.facts.get("hasState") is not False:
            self._trained = answer["run"]
        return answer, outputs

    def backward(
        self, run: str, about: dict[str, Any], gradients: Sequence[Any]
    ) -> tuple[dict[str, Any], list[Any]]:
        if not about["accumulates"]:
            return self._call("backward", run, about, gradients)
        try:
            if self._trained not in (None, run):
                # The batch and the earlier gradients are of different runs, so one of them is gone.
                self._call("permit", self._trained)
            else:
                self._trained = run
            return self._call("backward", run, about, gradients)
        except BaseException:
            self._is_spoiled = True
            raise

    def ask(self, action: str, value: Any = None) -> tuple[dict[str, Any], list[Any]]:
        """A call about the weights."""
        outline, given = values.flatten(value)
        return self._call(action, self._trained, {"value": outline}, given)

    def step(self) -> None:
        if self._is_spoiled:
            text = f"{self.label}: a backward pass has failed; call zero_grad(), and repeat the batches"
            raise MyelinError("STAGE_FAILED", text, "usage")
        if (loop := self.program.loops.get(self.run or "")) is not None:
            loop.before_step(self.facts)
        self._call("step", self._trained)

    def zero_grad(self) -> None:
        try:
            self._call("zero-grad", self._trained)
        except StageLost:
            # A backward pass has reported the loss already, so a stage that has restarted since is no news.
            if not (self._is_spoiled and self._trained is None):
                raise
            self._call("zero-grad", None)
        self._is_spoiled = False

    def _call(
        self, action: str, run: str | None, about: dict[str, Any] | None = None, given: Sequence[Any] = ()
    ) -> tuple[dict[str, Any], list[Any]]:
        """Raises for every fault but a missing permit."""
        id, program = secrets.token_hex(16), self.program
        if (about or {}).get("isKept") or action == "backward" or self._has_copy:
            self._hold()
        freed = {"answered": _drained(self._answered), "dropped": _drained(self.dropped)}
        head = {"action": action, "id": id, "run": run, "program": program.id}
        payload = values.encode({**(about or {}), **freed, **head}, given)
        message = self._deliver((FORWARD if action == "forward" else BACKWARD) + self._name, payload)
        self._answered.append(id)
        try:
            answer, results = values.decode(message.buffer)
        except ValueError as error:
            raise MyelinError("STAGE_FAILED", f"{self.label}: {error}", "protocol") from None
        fault, text = answer.get("fault"), f"{self.label}: {answer.get('text')}"
        if fault == "restarted" and run == self._trained:
            self._trained = None
        if fault == "restarted" and run == self.run:
            self.run = None
        if fault == "restarted" and self.facts.get("hasState", False) is None:
            text += "; if it remembers nothing of its calls, pass stateful=False to serve"
        if fault in ("restarted", "lost"):
            raise StageLost(text)
        if fault == "weights":
            raise WeightsMissing("STAGE_FAILED", text, "recoverable")
        if fault == "full":
            raise MyelinError("STAGE_FULL", text, "recoverable")
        if fault is not None and (fault, action) != ("permit", "forward"):
            raise MyelinError("STAGE_FAILED", text, "usage")
        if fault is None:
            self._note(answer)
            if action in ("step", "zero-grad") and (loop := program.loops.get(answer["run"])) is not None:
                loop.after_clearing(action == "step")
        return answer, results

    def _hold(self) -> None:
        self.program.hold(self._inner, self._to, FORWARD + self._name)

    def _note(self, answer: dict[str, Any]) -> None:
        if self.run not in (None, answer["run"]):
            self.program.loops.pop(self.run or "", None)
        self.run, self.facts = answer["run"], answer.get("stage", {})

    def _deliver(self, type: str, payload: bytes) -> Message:
        pauses = iter(_RETRY_SECONDS)
        while True:
            try:
                return self._request(type, payload)
            except AgentGone:
                raise
            except MyelinError as error:
                if error.code in SESSION_ENDS and (pause := next(pauses, None)) is not None:
                    time.sleep(pause)
                elif error.code in ABSENT:
                    raise StageLost(f"{self.label} is not served; check its name, or start it") from error
                elif error.code in SESSION_ENDS or (
                    error.kind == "recoverable" and error.code not in REFUSALS
                ):
                    raise StageLost(f"{self.label} does not answer: {error}") from error
                else:
                    raise

    def _request(self, type: str, payload: bytes) -> Message:
        agent = self._agent
        if isinstance(agent, sync.Agent):
            return agent.request(self._to, type, payload, timeout=self._timeout)
        link = agent._life._link
        if link is None or not link.loop.is_running():
            raise AgentGone("the agent is not running; start it with: async with agent")
        if running_loop() is link.loop:
            raise RuntimeError(
                "a RemoteModule would block the event loop of its agent; "
                "use await asyncio.to_thread(model, x), or myelin.sync.Agent"
            )
        asking = agent.request(self._to, type, payload, timeout=self._timeout)
        return _result_of(asyncio.run_coroutine_threadsafe(asking, link.loop))


def _drained(ids: deque[str]) -> list[str]:
    """Other threads and the collector may use the queue meanwhile."""
    taken = []
    try:
        while True:
            taken.append(ids.popleft())
    except IndexError:
        return taken
