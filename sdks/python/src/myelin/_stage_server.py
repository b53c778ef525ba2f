"""Answers the calls to a stage (docs/reference/sdk-protocol.md, "Stages"). Each call has an id, and runs at
most once however often it arrives."""

from __future__ import annotations

import logging
import secrets
import threading
import time
import weakref
from collections.abc import Collection
from typing import Any

from . import _stage_values as values
from ._callbacks import in_thread
from ._kept import Kept
from ._stage_passes import Fault, Outcome, Passes
from ._threads import Threads
from .errors import Refused
from .messages import Message

log = logging.getLogger("myelin")

FORWARD, BACKWARD = "module-forward-", "module-backward-"
# The ids of calls that have run, and their answers until the caller has them.
_CALLS_MAX = 4096
_ANSWER_BYTES_MAX = 256 << 20
_ID_CHARACTERS_MAX = 32
# How long a caller may change running statistics after it has shown that it may train.
_PERMIT_SECONDS = 60
_REASON_CHARACTERS_MAX = 500


class StageServer:
    def __init__(self, name: str, passes: Passes, owners: Collection[str] | None) -> None:
        self.passes = passes
        self._lock = threading.RLock()
        self._name = name
        self._owners = owners
        self._run = secrets.token_hex(8)
        self._calls: Kept[bool] = Kept(_CALLS_MAX)
        self._answers: Kept[bytes] = Kept(_CALLS_MAX, _ANSWER_BYTES_MAX)
        self._permits: Kept[float] = Kept(_CALLS_MAX)
        self._threads = Threads(1)
        weakref.finalize(self, self._threads.close)

    async def handle(self, message: Message) -> Any:
        if self._owners is not None and message.sender not in self._owners:
            raise Refused("this stage computes only for its owners")
        return await in_thread(lambda: self._answer(message), self._threads)

    async def clear(self) -> None:
        def clear() -> None:
            with self._lock:
                self.passes.batches.clear()
                self._answers.clear()

        await in_thread(clear, self._threads)

    def _answer(self, message: Message) -> bytes:
        caller = message.sender
        try:
            call, given = values.decode(message.buffer)
            if not isinstance(call["id"], str) or len(call["id"]) > _ID_CHARACTERS_MAX:
                raise Fault("the call has no valid id")
            with self._lock:
                return self._once(caller, message.type, call, given)
        except Fault as fault:
            return values.encode({"fault": fault.kind, "text": str(fault)})
        except Exception as error:
            log.error("the stage %r has failed", self._name, exc_info=error)
            text = f"{type(error).__name__}: {error}"[:_REASON_CHARACTERS_MAX]
            return values.encode({"fault": "failed", "text": text})

    def _once(self, caller: str, type: str, call: dict[str, Any], given: list[Any]) -> bytes:
        if call["run"] not in (None, self._run):
            text = "it has restarted, so its activations, its gradients and all unsaved steps are gone"
            raise Fault(text, "restarted")
        for id in call["answered"]:
            self._answers.drop(caller, id)
        for id in call["dropped"]:
            self.passes.batches.drop(caller, id)
        id, is_forward = call["id"], type.startswith(FORWARD)
        # The type has decided which capability was needed, so it limits the action.
        if is_forward != (call["action"] == "forward"):
            raise Fault("the action does not belong to the type of the message")
        if (known := self._answers.get(caller, id)) is not None:
            return known
        if self._calls.get(caller, id):
            raise Fault("the call has run, but its answer was lost", "lost")
        if is_forward:
            self._prepare(caller, call)
        is_repeatable = is_forward and not self.passes.learns_in_forward
        if not is_repeatable:
            self._calls.put(caller, id, True)
        about, results = self._act(caller, call, given)
        answer = values.encode({**about, "run": self._run}, results)
        if not is_repeatable:
            self._answers.put(caller, id, answer, len(answer))
        return answer

    def _prepare(self, caller: str, call: dict[str, Any]) -> None:
        self.passes.set_mode(call["isTraining"])
        if self.passes.learns_in_forward and (self._permits.get(caller, "") or 0) <= time.monotonic():
            raise Fault("a forward pass in training mode may change its buffers", "permit")

    def _act(self, caller: str, call: dict[str, Any], given: list[Any]) -> Outcome:
        match call["action"]:
            case "forward":
                return self.passes.forward(caller, call, given)
            case "backward":
                return self.passes.backward(caller, call, given)
            case "step":
                return self.passes.step()
            case "zero-grad":
                return self.passes.zero_grad()
            case "permit":
                self._permits.put(caller, "", time.monotonic() + _PERMIT_SECONDS)
                return {}, []
        raise Fault("it does not know this action; upgrade it")
