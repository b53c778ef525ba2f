"""Answers the calls to a stage (spec/sdk-protocol.md, "Stages"). Each call has an id, and runs at
most once however often it arrives."""

from __future__ import annotations

import logging
import secrets
import threading
import time
import weakref
from collections.abc import Callable, Collection
from typing import Any, TypeVar

from . import _stage_values as values
from ._callbacks import in_thread
from ._kept import Kept
from ._stage_callers import Caller, Callers
from ._stage_passes import Passes
from ._stage_values import Fault, Outcome
from ._threads import Threads
from .errors import Refused
from .messages import Message

log = logging.getLogger("myelin")
Result = TypeVar("Result")

FORWARD, BACKWARD = "module-forward-", "module-backward-"
# The ids of calls that have run, and their answers until the caller has them.
_CALLS_MAX = 4096
_ANSWER_BYTES_MAX = 256 << 20
_ID_CHARACTERS_MAX = 32
# How long a caller may change running statistics after it has shown that it may train.
_PERMIT_SECONDS = 60
_REASON_CHARACTERS_MAX = 500

# Two stages may serve one module, and neither may see the values that the other has put into it.
_locks: weakref.WeakKeyDictionary[Any, threading.RLock] = weakref.WeakKeyDictionary()


class StageServer:
    def __init__(self, name: str, passes: Passes, owners: Collection[str] | None, callers_max: int) -> None:
        self.passes = passes
        self._lock = _locks.setdefault(passes.module, threading.RLock())
        self._name = name
        self._owners = owners
        self._callers_max = callers_max
        self._callers = Callers(self._ended)
        self._run = secrets.token_hex(8)
        self._calls: Kept[bool] = Kept(_CALLS_MAX)
        self._answers: Kept[bytes] = Kept(_CALLS_MAX, _ANSWER_BYTES_MAX)
        self._permits: Kept[float] = Kept(_CALLS_MAX)
        self._threads = Threads(1)
        weakref.finalize(self, self._threads.close)

    async def handle(self, message: Message) -> Any:
        if self._owners is not None and message.sender not in self._owners:
            raise Refused("this stage computes only for its owners")
        if message.is_streamed:
            return self._callers.hold(_caller_of(message, values.decode(message.buffer)[0]), message)
        return await self.between_passes(lambda: self._answer(message))

    async def between_passes(self, work: Callable[[], Result]) -> Result:
        result: Result = await in_thread(lambda: self._locked(work), self._threads)
        return result

    async def clear(self) -> None:
        def clear() -> None:
            self.passes.batches.clear()
            self.passes.weights.copies.clear()
            self._answers.clear()

        await self._callers.close()
        await self.between_passes(clear)

    def _locked(self, work: Callable[[], Result]) -> Result:
        with self._lock:
            return work()

    def _ended(self, caller: Caller) -> None:
        self._threads.submit(lambda: self._locked(lambda: self._free(caller)))

    def _free(self, caller: Caller) -> None:
        if not self._callers.is_present(caller):
            self._answers.drop_all(caller.agent, caller.key(""))
            self.passes.free(caller)

    def _answer(self, message: Message) -> bytes:
        try:
            call, given = values.decode(message.buffer)
            return self._once(_caller_of(message, call), message.type, call, given)
        except Fault as fault:
            return values.encode({"fault": fault.kind, "text": str(fault)})
        except Exception as error:
            log.error("the stage %r has failed", self._name, exc_info=error)
            text = f"{type(error).__name__}: {error}"[:_REASON_CHARACTERS_MAX]
            return values.encode({"fault": "failed", "text": text})

    def _once(self, caller: Caller, type: str, call: dict[str, Any], given: list[Any]) -> bytes:
        if call["run"] not in (None, self._run):
            text = "it has restarted, so its state, activations, gradients and all unsaved steps are gone"
            raise Fault(text, "restarted")
        for id in call["answered"]:
            self._answers.drop(caller.agent, caller.key(id))
        for id in call["dropped"]:
            self.passes.drop(caller, id)
        id, is_forward = caller.key(call["id"]), type.startswith(FORWARD)
        # The type has decided which capability was needed, so it limits the action.
        if is_forward != (call["action"] == "forward"):
            raise Fault("the action does not belong to the type of the message")
        if (known := self._answers.get(caller.agent, id)) is not None:
            return known
        if self._calls.get(caller.agent, id):
            raise Fault("the call has run, but its answer was lost", "lost")
        if is_forward:
            self._prepare(caller, call)
        self._calls.put(caller.agent, id, True)
        about, results = self._act(caller, call, given)
        answer = values.encode({**about, "run": self._run, "stage": self._facts()}, results)
        self._answers.put(caller.agent, id, answer, len(answer))
        return answer

    def _prepare(self, caller: Caller, call: dict[str, Any]) -> None:
        own, weights = call.get("own"), self.passes.weights
        is_permitted = (self._permits.get(caller.agent, "") or 0) > time.monotonic()
        if own is not None:
            weights.require_readable()
            if not is_permitted:
                raise Fault("a forward pass with local_parameters=True is part of training", "permit")
            if (caller, _checked_id(own["id"])) not in weights.copies:
                self._make_room()
        self.passes.set_mode(call["isTraining"], {} if own is None else own["modes"])
        if self.passes.learns_in_forward and not is_permitted:
            raise Fault("a forward pass in training mode may change its buffers", "permit")

    def _act(self, caller: Caller, call: dict[str, Any], given: list[Any]) -> Outcome:
        gradients, weights = self.passes.gradients, self.passes.weights
        match call["action"]:
            case "forward":
                return self._forward(caller, call, given)
            case "backward":
                if call["accumulates"] and gradients.needs_room(caller):
                    self._make_room()
                return self.passes.backward(caller, call, given)
            case "step":
                gradients.step(caller)
            case "zero-grad":
                gradients.clear(caller)
            case "describe":
                self.passes.set_mode(None, {})
                return weights.describe()
            case "store":
                weights.store(values.restore(call["value"], given))
                gradients.steps += 1
            case "permit":
                self._permits.put(caller.agent, "", time.monotonic() + _PERMIT_SECONDS)
            case _:
                raise Fault("it does not know this action; upgrade it")
        return {}, []

    def _forward(self, caller: Caller, call: dict[str, Any], given: list[Any]) -> Outcome:
        try:
            return self.passes.forward(caller, call, given)
        except Fault as fault:
            if fault.kind != "types":
                raise
            self.passes.drop(caller, call["own"]["id"])
            raise Fault(str(fault), "weights") from None

    def _make_room(self) -> None:
        """For one more caller that trains. Only those that are not connected give way."""
        for caller in self._trainers():
            if len(self._trainers()) >= self._callers_max:
                self._free(caller)
        if len(self._trainers()) >= self._callers_max:
            text = f"it is full; wait for another caller, or raise callers_max={self._callers_max} of serve"
            raise Fault(text, "full")

    def _trainers(self) -> list[Caller]:
        """A caller counts once for its gradients, and once for each copy of the weights."""
        return [*self.passes.gradients.separate, *(caller for caller, _ in self.passes.weights.copies)]

    def _facts(self) -> dict[str, Any]:
        """What every answer tells about the stage."""
        weights = self.passes.weights
        readable = {} if weights.access == "private" else {"readableBytes": weights.bytes}
        return {"hasState": self.passes.has_state, **readable, **self.passes.gradients.facts}


def _caller_of(message: Message, call: dict[str, Any]) -> Caller:
    _checked_id(call["id"])
    return Caller(message.sender, _checked_id(call["program"]))


def _checked_id(id: object) -> str:
    if not isinstance(id, str) or len(id) > _ID_CHARACTERS_MAX or "/" in id:
        raise Fault("the call has no valid id")
    return id
