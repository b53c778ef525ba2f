"""Inputs, parts, checkpoints and results of jobs, packed where they are made. So a later change of the
object does not reach them, and one that cannot be stored is refused before it shares a frame with others."""

from __future__ import annotations

from typing import Any, Literal

from ._calls import exact, milliseconds
from ._msgpack import Packed, encode
from ._plain import plain, refused_field
from .errors import MyelinError, Refused

Kind = Literal["input", "part", "checkpoint", "result", "step result", "message", "question"]

# The limits of docs/reference/jobs.md.
_KIB_MAX: dict[Kind, int] = {
    "input": 8192,
    "part": 1024,
    "checkpoint": 4096,
    "result": 8192,
    "step result": 8192,
    "message": 64,
    "question": 64,
}


class Unstorable(Refused):
    """Another attempt would fail at the same value."""


def pack(kind: Kind, value: Any) -> Packed:
    """Raises ``JOB_INPUT`` for a value that is too large, or has no plain form."""
    try:
        data = _encode_mended(value) if kind == "step result" else _encode(value)
    except (TypeError, ValueError) as error:
        place = refused_field(value, _encode)
        reason = f"{place}, {error}" if place else f" {error}"
        raise MyelinError("JOB_INPUT", f"the {kind} cannot be stored:{reason}", "usage") from None
    if len(data) > (most := _KIB_MAX[kind]) << 10:
        limit = f"{most} KiB" if most < 1024 else f"{most >> 10} MiB"
        mend = "yield it in parts" if kind == "result" else "split it, or pass where it is stored"
        message = f"the {kind} has {len(data)} bytes, and the limit is {limit}; {mend}"
        raise MyelinError("JOB_INPUT", message, "usage")
    return Packed(data)


def pack_or_refuse(kind: Kind, value: Any) -> Packed:
    try:
        return pack(kind, value)
    except MyelinError as error:
        raise Unstorable(error.message) from None


def _encode(value: Any) -> bytes:
    try:
        return encode(exact(value))
    except TypeError:
        return encode(exact(plain(value)))


def _encode_mended(value: Any) -> bytes:
    """A text that was cut in the middle of a character is no reason to lose the work of a step."""
    try:
        return _encode(value)
    except ValueError:
        return _encode(_with_whole_texts(plain(value)))


def _with_whole_texts(value: Any) -> Any:
    if isinstance(value, str):
        return value.encode("utf-16", "surrogatepass").decode("utf-16", "replace")
    if isinstance(value, dict):
        return {_with_whole_texts(key): _with_whole_texts(item) for key, item in value.items()}
    return [_with_whole_texts(item) for item in value] if isinstance(value, list) else value


def span(seconds: float | None) -> int | None:
    """In ms. Jobs give 0 a meaning of its own, such as no delay."""
    return 0 if seconds == 0 else milliseconds(seconds)


def span_from(least: float, name: str, seconds: float | None) -> int | None:
    """The agent would refuse a shorter time too, but in ms and by a name that Python does not have."""
    in_ms = span(seconds)
    if in_ms is not None and in_ms < least * 1000:
        raise MyelinError("JOB_INPUT", f"{name} must be at least {least} s, not {seconds}", "usage")
    return in_ms
