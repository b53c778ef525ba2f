"""The errors of this package."""

from __future__ import annotations

import json
from typing import Any


class MyelinError(Exception):
    """An error of the agent, with a ``code`` that stays the same between versions.

    ``kind`` says what you can do: ``recoverable`` (try again later), ``protocol`` (the peer broke a
    rule), ``usage`` (correct the call) or ``fatal``.
    """

    def __init__(self, code: str, message: str, kind: str = "fatal") -> None:
        super().__init__(f"{code}: {message}")
        self.code = code
        self.message = message
        self.kind = kind

    def __reduce__(self) -> tuple[Any, ...]:
        # A pool of processes waits for ever for an exception that it cannot unpickle.
        return _restore, (type(self), self.args), vars(self)


class AgentGone(MyelinError):
    """The agent has ended, so nothing can be sent or received through it any more."""

    def __init__(self, message: str = "the agent has ended", *, code: str = "DOOR_CLOSED") -> None:
        super().__init__(code, message, "recoverable")


class Refused(Exception):
    """Raise it in a handler to refuse a request with a reason that the sender may read."""


def error_from(payload: bytes) -> MyelinError:
    fault = json.loads(payload)
    return MyelinError(fault["code"], fault["message"], fault["kind"])


def is_interruption(error: BaseException | None) -> bool:
    """Whether the error says that the agent is away or shutting down."""
    return isinstance(error, AgentGone) or (isinstance(error, MyelinError) and error.code.endswith("_CLOSED"))


def _restore(kind: type[MyelinError], args: tuple[Any, ...]) -> MyelinError:
    return kind.__new__(kind, *args)
