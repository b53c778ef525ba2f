"""The errors of this package."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

ErrorData = Mapping[str, str | int | float | bool]

# An agent of 0.4.0 sends only the text. Delete this when such an agent is refused.
_EARLIER_REASONS = {
    "lock_lost": re.compile(r"^the lock .* is lost", re.DOTALL),
    "coordinator_full": re.compile(r"this coordinator has no room"),
    "standing_by": re.compile(r"this coordinator is standing by"),
}


class MyelinError(Exception):
    """An error of the agent, with a ``code`` that stays the same between versions.

    ``kind`` says what you can do: ``recoverable`` (try again later), ``protocol`` (the peer broke a
    rule), ``usage`` (correct the call) or ``fatal``. Some errors have a ``reason``, which tells the cases
    of one code apart, and ``data``.
    """

    def __init__(
        self,
        code: str,
        message: str,
        kind: str = "fatal",
        *,
        reason: str | None = None,
        data: ErrorData | None = None,
    ) -> None:
        super().__init__(f"{code}: {message}")
        self.code = code
        self.message = message
        self.kind = kind
        self.reason = reason
        self.data = dict(data or {})

    def __reduce__(self) -> tuple[Any, ...]:
        # A pool of processes waits for ever for an exception that it cannot unpickle.
        return _restore, (type(self), self.args), vars(self)


class AgentGone(MyelinError):
    """The agent has ended, so nothing can be sent or received through it any more."""

    def __init__(self, message: str = "the agent has ended", *, code: str = "DOOR_CLOSED") -> None:
        super().__init__(code, message, "recoverable")


class Refused(Exception):
    """Raise it in a handler to refuse a request. Its sender gets the message, ``reason`` and ``data``."""

    def __init__(self, *args: object, reason: str | None = None, data: ErrorData | None = None) -> None:
        super().__init__(*args)
        self._sent = {"reason": reason, "data": _plain(data or {})} if reason else {}


def error_from(payload: bytes) -> MyelinError:
    fault = json.loads(payload)
    message = fault["message"]
    earlier = (reason for reason, text in _EARLIER_REASONS.items() if text.search(message))
    reason = fault.get("reason") or next(earlier, None)
    return MyelinError(fault["code"], message, fault["kind"], reason=reason, data=fault.get("data"))


def reason_to_send(error: BaseException) -> dict[str, Any]:
    """A subclass of ``Refused`` may have attributes of these names that are not meant for peers."""
    sent: dict[str, Any] = getattr(error, "_sent", {}) if isinstance(error, Refused) else {}
    return sent


def is_interruption(error: BaseException | None) -> bool:
    """Whether the error says that the agent is away or shutting down."""
    return isinstance(error, AgentGone) or (isinstance(error, MyelinError) and error.code.endswith("_CLOSED"))


def _plain(data: ErrorData) -> ErrorData:
    """Other values would keep the whole refusal from being written or read as JSON."""
    return {
        name: value
        for name, value in data.items()
        if isinstance(name, str)
        and (isinstance(value, str) or (isinstance(value, (int, float)) and abs(value) < 2**53))
    }


def _restore(kind: type[MyelinError], args: tuple[Any, ...]) -> MyelinError:
    return kind.__new__(kind, *args)
