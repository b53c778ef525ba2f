"""What arrives: messages, mail and publications."""

from __future__ import annotations

import asyncio
import json
import logging
import time
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any, Generic, Literal, TypeVar

from . import _tensor_values, payloads, tensors
from ._frames import Buffer, Text
from ._tracing import NO_SPAN
from .errors import AgentGone, MyelinError
from .signals import Signal

if TYPE_CHECKING:
    import numpy as np

    from ._link import Link
    from .contracts import Contract

Value = TypeVar("Value", default=Any)

_RELEASE_DELAY_MAX = 24 * 3600


class Message(Generic[Value]):
    """A message from another agent. The session has proved who sent it."""

    _options = b""
    _arrived = 0.0
    _is_raw = False
    _contract: Contract[Any, Any] | None = None
    _span = NO_SPAN

    def __init__(
        self, sender: str, type: str, buffer: Buffer, is_request: bool = False, options: bytes = b""
    ) -> None:
        self.sender = sender
        """The id of the agent that sent it."""
        self.type = type
        self.buffer = buffer
        """The payload without a copy: ``bytes`` or, if it is large or has arrays, a ``bytearray``."""
        self.is_request = is_request
        """Whether the sender waits for an answer."""
        if options:
            self._options, self._arrived = options, time.monotonic()

    @property
    def signal(self) -> Signal:
        """Is set when the work on this message is not wanted any more: when the caller of a request
        cancels, times out or dies, and when the agent ends."""
        # Few handlers look at it, and two threads must get the same one.
        signal: Signal = vars(self).get("_signal") or vars(self).setdefault("_signal", Signal())
        return signal

    @property
    def deadline(self) -> float | None:
        """When the caller stops waiting, by ``time.monotonic``. None if it has no time limit."""
        ms = self._about.get("timeoutMs")
        return None if ms is None else self._arrived + ms / 1000

    @property
    def time_left(self) -> float | None:
        """The seconds until the deadline: the ``timeout`` for requests that the handler makes."""
        deadline = self.deadline
        return None if deadline is None else max(0.0, deadline - time.monotonic())

    @property
    def is_streamed(self) -> bool:
        """Whether the caller has used ``request_stream``."""
        return "credit" in self._about

    @cached_property
    def trace(self) -> str | None:
        """The ``traceparent`` of the span that has sent it, if that was inside a trace."""
        return self._about.get("trace")

    @cached_property
    def _about(self) -> dict[str, Any]:
        return json.loads(self._options) if self._options else {}

    def __getstate__(self) -> dict[str, Any]:
        """A copy for another process does not hear of a cancellation."""
        return {name: value for name, value in vars(self).items() if name not in ("_signal", "_span")}

    @cached_property
    def payload(self) -> bytes:
        return bytes(self.buffer)

    @property
    def text(self) -> str:
        """The payload as UTF-8, or the text within it if it is a JSON string."""
        if self._is_raw or isinstance(self.buffer, Text):
            return self.payload.decode()
        return payloads.text_of(self.type, self.payload)

    @cached_property
    def value(self) -> Value:
        """The payload as Python values: MessagePack of a built-in type, otherwise JSON or text. Arrays
        are where their sender had them. With a contract, it is the parsed value."""
        value: Value = self._decoded()
        return value

    def _decoded(self) -> Any:
        if isinstance(self.buffer, Text):
            return self.text
        if _tensor_values.is_tensors(self.buffer) and self.type not in payloads.BUILT_IN:
            return _tensor_values.decode(self._writable())
        return payloads.decode(self.type, self.payload)

    def tensors(self) -> dict[str, np.ndarray]:
        """The arrays of a payload in the safetensors format. They share the memory of the message,
        and are writable."""
        return tensors.unpack(self._writable())

    def _writable(self) -> Buffer:
        if self.buffer.__class__ is bytes:
            self.buffer = bytearray(self.buffer)
        return self.buffer

    def array(self) -> np.ndarray:
        """The array of a message that was sent as one array."""
        return self.tensors()[""]

    def __repr__(self) -> str:
        name = type(self).__name__
        return f"<{name} {self.type!r} from {self.sender}, {len(self.buffer)} bytes>"


class Publication(Message[Value]):
    """A message that was published under a topic."""

    def __init__(self, sender: str, topic: str, options: bytes, buffer: Buffer) -> None:
        about = json.loads(options) if options else {}
        super().__init__(sender, about.get("type", "data"), buffer)
        self.topic = topic
        self.trace = about.get("trace")
        self.number: int | None = about.get("number")
        """Counts the publications of its sender on this topic, from 1 at each start of the sender."""
        self.gap = Gap(**about["gap"]) if "gap" in about else None
        """What you have missed of this sender and topic since the last publication."""


@dataclass(frozen=True)
class Gap:
    """Messages that a reader will never get."""

    reason: Literal["dropped", "missing", "forbidden", "unreadable", "reset"]
    count: int | None = None
    """At most so many are missing. After a reset, nobody knows."""


@dataclass(frozen=True)
class TopicGap(Gap):
    """Publications that a subscription will never get."""

    sender: str = ""
    topic: str = ""


class Mail(Message[Value]):
    """Mail, a message of a group or a retained publication that waits to be acknowledged. It is delivered
    again until then, even after a crash."""

    def __init__(
        self, sender: str, type: str, options: bytes, buffer: Buffer, number: int, link: Link
    ) -> None:
        super().__init__(sender, type, buffer)
        about = json.loads(options)
        self.id: str = about.get("id", "")
        """Stays the same when it is delivered again. A publication has only its cursor."""
        self.trace = about.get("trace")
        self.cursor: int = about.get("cursor", 0)
        if "sentMs" in about:
            # The payloads of groups are bytes in all languages.
            self._is_raw = type != "json"
        if "topic" in about:
            self.topic: str = about["topic"]
            """Only a retained publication has it."""
        self.gap = Gap(**about["gap"]) if "gap" in about else None
        """Set if messages are missing right before this one."""
        self.priority: str = about.get("priority", "normal")
        self.created_ms: int = about.get("createdMs", about.get("sentMs", about.get("timestampMs", 0)))
        self.sent_ms = self.created_ms
        self.attempts: int = about.get("attempts", 0)
        """How often it was delivered before without being acknowledged."""
        self._number = number
        self._link = link
        self._reader: object = None
        self._state: str | None = None
        self._confirmation: asyncio.Future[Any] | None = None
        self.is_done = False

    async def ack(self) -> None:
        """Acknowledges the mail. Once this returns, it is never delivered again.
        Raises ``FABRIC_MAIL_ENDED`` if you have released it, or it is a dead letter."""
        self._require("acknowledged")
        try:
            if self._confirmation is None:
                self._confirmation = self._link.confirm(self._number)
                self._state, self.is_done = "acknowledged", True
            # Each call learns the outcome, also if an earlier one was cancelled.
            await asyncio.shield(self._confirmation)
        finally:
            self._reader = None

    def release(self, delay: float = 0) -> bool:
        """Lets the mail be delivered again after ``delay`` seconds, at most a day. Returns False if you
        do not hold it any more."""
        if self._state is not None:
            return False
        delay_ms = int(max(0, min(delay, _RELEASE_DELAY_MAX)) * 1000)
        self._fail("released", "recoverable", {"delayMs": delay_ms} if delay_ms else None)
        return self._link.is_open

    def refuse(self) -> None:
        """Refuses the mail: it becomes a dead letter, and its sender is told.
        Raises ``FABRIC_MAIL_ENDED`` if you have released or acknowledged it."""
        self._require("refused")
        if self._state is None:
            self._link.check()
            self._fail("refused", "protocol")
            self._link.expect(self._number).add_done_callback(_warn_of_failed_refusal)

    def _require(self, wanted: str) -> None:
        if self._state not in (None, wanted):
            message = f"this mail was {self._state} by an earlier call, so it cannot be {wanted}"
            raise MyelinError("FABRIC_MAIL_ENDED", message + "; end each mail once", "usage")

    def _abandon(self) -> None:
        if self._state is None and self._link.is_open:
            self._fail("released", "recoverable", {"delayMs": 0, "isFailed": True})

    def _fail(self, state: str, kind: str, options: dict[str, Any] | None = None) -> None:
        self._state, self.is_done = state, True
        self._link.fail(self._number, "PROGRAM", "the program did not take the mail", kind, options)
        self._reader = None


def _warn_of_failed_refusal(confirmation: asyncio.Future[Any]) -> None:
    """``refuse`` has returned before the agent answers."""
    error = None if confirmation.cancelled() else confirmation.exception()
    if error is not None and not isinstance(error, AgentGone):
        logging.getLogger("myelin").warning("a mail was not refused: %s", error)
