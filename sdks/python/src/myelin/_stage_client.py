"""The calls of one ``RemoteModule`` to its stage, from any thread that may block."""

from __future__ import annotations

import asyncio
import secrets
import time
from collections import deque
from collections.abc import Sequence
from typing import Any

from . import _stage_values as values
from . import sync
from ._loop import _result_of
from ._piece_client import SESSION_ENDS
from ._stage_server import BACKWARD, FORWARD
from ._threads import running_loop
from .agent import Agent
from .errors import AgentGone, MyelinError
from .messages import Message

# A call is repeated after a lost session. The stage knows it by its id, and runs it once.
_RETRY_SECONDS = (0.1, 1.0)
_FORBIDDEN = ("FABRIC_FORBIDDEN", "FABRIC_INCAPABLE")
_REFUSALS = (*_FORBIDDEN, "FABRIC_HANDLER_REFUSED", "FABRIC_RATE_LIMITED", "FABRIC_CERTIFICATE_EXPIRED")
_ABSENT = ("FABRIC_NO_HANDLER", "FABRIC_TYPE_UNKNOWN")


class StageLost(MyelinError):
    """The stage cannot be reached, has restarted, or no longer has the activations of the batch."""

    def __init__(self, message: str) -> None:
        super().__init__("STAGE_LOST", message, "recoverable")


class StageClient:
    def __init__(self, agent: Agent | sync.Agent, to: str, name: str, timeout: float | None) -> None:
        self.label = f'the stage "{name}" at {to}'
        self.dropped: deque[str] = deque()
        """Batches whose graph has been collected here. The next call tells the stage."""
        self._agent = agent
        self._to = to
        self._name = name
        self._timeout = timeout
        self._answered: deque[str] = deque()
        # The run of the stage that has gradients or steps of this caller, so that its restart is a loss.
        self._trained: str | None = None
        self._is_spoiled = False

    def forward(self, about: dict[str, Any], inputs: Sequence[Any]) -> tuple[dict[str, Any], list[Any]]:
        answer, outputs = self._call("forward", self._trained, about, inputs)
        if "fault" in answer:
            try:
                self._call("permit", self._trained)
            except MyelinError as error:
                if error.code not in _FORBIDDEN:
                    raise
                text = f"{self.label}: {answer['text']}, which needs the right to backpropagate; call eval()"
                raise MyelinError(error.code, text, error.kind) from error
            answer, outputs = self._call("forward", self._trained, about, inputs)
        if "fault" in answer:
            raise MyelinError("STAGE_FAILED", f"{self.label}: {answer['text']}", "recoverable")
        return answer, outputs

    def backward(self, run: str, about: dict[str, Any], gradients: Sequence[Any]) -> list[Any]:
        if not about["accumulates"]:
            return self._call("backward", run, about, gradients)[1]
        try:
            if self._trained not in (None, run):
                # The batch and the earlier gradients are of different runs, so one of them is gone.
                self._call("permit", self._trained)
            else:
                self._trained = run
            return self._call("backward", run, about, gradients)[1]
        except BaseException:
            self._is_spoiled = True
            raise

    def step(self) -> None:
        if self._is_spoiled:
            text = f"{self.label}: a backward pass has failed; call zero_grad(), and repeat the batches"
            raise MyelinError("STAGE_FAILED", text, "usage")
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
        id = secrets.token_hex(16)
        freed = {"answered": _drained(self._answered), "dropped": _drained(self.dropped)}
        payload = values.encode({**(about or {}), **freed, "action": action, "id": id, "run": run}, given)
        message = self._deliver((FORWARD if action == "forward" else BACKWARD) + self._name, payload)
        self._answered.append(id)
        try:
            answer, results = values.decode(message.buffer)
        except ValueError as error:
            raise MyelinError("STAGE_FAILED", f"{self.label}: {error}", "protocol") from None
        fault, text = answer.get("fault"), f"{self.label}: {answer.get('text')}"
        if fault == "restarted" and run == self._trained:
            self._trained = None
        if fault in ("restarted", "lost"):
            raise StageLost(text)
        if fault is not None and (fault, action) != ("permit", "forward"):
            raise MyelinError("STAGE_FAILED", text, "usage")
        return answer, results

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
                elif error.code in _ABSENT:
                    raise StageLost(f"{self.label} is not served; check its name, or start it") from error
                elif error.code in SESSION_ENDS or (
                    error.kind == "recoverable" and error.code not in _REFUSALS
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
