"""Spans by OpenTelemetry.

A program that has an SDK has imported ``opentelemetry.trace``, so this module never imports it, and looks
for it at each call. Contexts have the form of the header ``traceparent`` (W3C Trace Context §3.2).
"""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any, Literal

Kind = Literal["producer", "consumer", "client", "server", "internal"]

_TRACEPARENT = re.compile(r"00-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})")
_NOTHING: AbstractContextManager[None] = nullcontext()


class Span:
    """One step of a trace. ``with span:`` makes it the active span, and ends it afterwards."""

    def __init__(self, trace: str | None, span: Any = None, context: Any = None) -> None:
        self.trace = trace
        """The context for later steps. It is that of the parent if there is no SDK."""
        self._span = span
        self._context = context
        self._entered = _NOTHING

    def activate(self) -> AbstractContextManager[None]:
        """Makes it the active span for a block, also in the tasks that begin there. Does not end it."""
        return _NOTHING if self._context is None else _attached(self._context)

    def end(self, error: BaseException | None = None) -> None:
        """Further calls do nothing."""
        span = self._span
        if span is None:
            return
        self._span = None
        if error is not None:
            api = _api()
            code = getattr(error, "code", None)
            span.set_attribute("error.type", code if isinstance(code, str) else type(error).__name__)
            span.set_status(api.Status(api.StatusCode.ERROR))
        span.end()

    def __enter__(self) -> Span:
        self._entered = self.activate()
        self._entered.__enter__()
        return self

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        self._entered.__exit__(None, None, None)
        self.end(error if isinstance(error, Exception) else None)


NO_SPAN = Span(None)


def begin(
    name: str, kind: Kind, parent: str | None = None, attributes: Mapping[str, str | int] | None = None
) -> Span:
    """Begins a span.

    Without ``parent`` it is a child of the active span. A ``consumer`` or ``server`` then begins a trace,
    because its cause is outside the process.
    """
    api = _api()
    if api is None:
        return NO_SPAN if parent is None else Span(parent)
    takes_active = parent is None and kind not in ("consumer", "server")
    context = _contexts().get_current() if takes_active else _context_of(parent)
    facts = dict(attributes or {})
    if "messaging.system" in facts:
        operation = name.partition(" ")[0]
        facts["messaging.operation.name"] = operation
        facts["messaging.operation.type"] = operation if operation in ("process", "receive") else "send"
    tracer = api.get_tracer("myelin")
    span = tracer.start_span(name, context=context, kind=api.SpanKind[kind.upper()], attributes=facts)
    # A span that is not sampled has a context too, which keeps later steps unsampled.
    return Span(_traceparent_of(span) or parent, span, api.set_span_in_context(span, context))


def active() -> str | None:
    """The context of the program's active span, if there is one."""
    api = _api()
    return None if api is None else _traceparent_of(api.get_current_span())


def inside(trace: str | None) -> AbstractContextManager[None]:
    """Runs a block inside a span that is recorded elsewhere, or outside any span for ``None``."""
    return _NOTHING if _api() is None else _attached(_context_of(trace))


def outside() -> Span:
    """Stands for no span, and hides the active one."""
    return NO_SPAN if _api() is None else Span(None, None, _context_of(None))


def is_used() -> bool:
    """Whether the program has imported OpenTelemetry. This is cheap enough for each message."""
    return "opentelemetry.trace" in sys.modules


def bound(function: Callable[[], Any]) -> Callable[[], Any]:
    """Lets a function run inside the span that is active now, whichever thread calls it."""
    if _api() is None:
        return function
    context = _contexts().get_current()

    def call() -> Any:
        with _attached(context):
            return function()

    return call


def _api() -> Any:
    api = sys.modules.get("opentelemetry.trace")
    # Another thread may be in the middle of the import, which defines this name last.
    return api if api is not None and hasattr(api, "use_span") else None


def _contexts() -> Any:
    return sys.modules["opentelemetry.context"]


@contextmanager
def _attached(context: Any) -> Iterator[None]:
    token = _contexts().attach(context)
    try:
        yield
    finally:
        _contexts().detach(token)


def _context_of(trace: str | None) -> Any:
    api, root = _api(), _contexts().Context()
    match = _TRACEPARENT.fullmatch(trace or "")
    if match is None:
        return root
    trace_id, span_id, flags = (int(part, 16) for part in match.groups())
    remote = api.SpanContext(trace_id, span_id, is_remote=True, trace_flags=api.TraceFlags(flags))
    return api.set_span_in_context(api.NonRecordingSpan(remote), root)


def _traceparent_of(span: Any) -> str | None:
    ids = span.get_span_context()
    return f"00-{ids.trace_id:032x}-{ids.span_id:016x}-{ids.trace_flags:02x}" if ids.is_valid else None
