"""The spans of calls and handlers, by the conventions of OpenTelemetry for messaging.

A message gets spans only inside a trace, so that it never begins one. They name its type or topic and the
code of an error, and neither the payload nor the peer.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from . import _frames as f
from . import _tracing
from ._transfers import SUFFIX

_OPERATIONS = {f.MESSAGE: "send", f.REQUEST: "request", f.PUBLISH: "publish"}


def of_call(op: int, type: str, options: Mapping[str, Any] | None) -> _tracing.Span:
    """The span of an operation of the door. The pieces of a large message have none of their own."""
    if op not in _OPERATIONS or _tracing.active() is None:
        return _tracing.NO_SPAN
    if type.endswith(SUFFIX) or (options and options.get("isMesh")):
        return _tracing.NO_SPAN
    kind: _tracing.Kind = "client" if op == f.REQUEST else "producer"
    return _tracing.begin(f"{_OPERATIONS[op]} {type}", kind, attributes=_facts(type))


def of_handler(type: str, is_request: bool, trace: str | None) -> _tracing.Span:
    if trace is None:
        # The handler would otherwise run in the span that was active when the agent was started.
        return _tracing.outside()
    return _tracing.begin(f"process {type}", "server" if is_request else "consumer", trace, _facts(type))


def _facts(destination: str) -> dict[str, str]:
    return {"messaging.system": "myelin", "messaging.destination.name": destination}
