"""Dataclasses, Pydantic models and the like as plain values, and the field for which a value is refused."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime
import enum
import math
from collections.abc import Callable, Iterable
from decimal import Decimal
from pathlib import PurePath
from typing import Any
from uuid import UUID

from ._msgpack import Extension, Packed

_DEPTH_MAX = 64
_LEVELS_SHOWN = 12


def converted(value: Any) -> Any:
    """The plain form of one object, whose fields may need the same. Raises TypeError if it has none."""
    form = _form_of(value)
    if form is value:
        kinds = "plain values, a dataclass or a Pydantic model"
        raise TypeError(f"a value cannot contain {type(value).__name__}; use {kinds}")
    return form


def plain(value: Any, depth: int = 0, is_converted: bool = False) -> Any:
    """Converts at all levels. What has no plain form stays as it is."""
    if depth > _DEPTH_MAX:
        raise ValueError("the value has too many levels, or contains itself")
    if isinstance(value, dict):
        return {key: plain(item, depth + 1, is_converted) for key, item in value.items()}
    # A dataclass does not come back as it was, so its tuples need not either.
    if isinstance(value, list) or (is_converted and isinstance(value, tuple)):
        return [plain(item, depth + 1, is_converted) for item in value]
    form = _form_of(value)
    return value if form is value else plain(form, depth + 1, True)


def refused_field(value: Any, encode: Callable[[Any], object]) -> str:
    """A text such as `` at steps[2].usage``, or an empty one if no single field is the reason."""
    # The tuples of a dataclass are not the reason.
    inner = _refused_field(value, lambda field: encode(plain(field, is_converted=True)))
    return inner or _refused_field(value, encode)


def naming_field[Encoded](encode: Callable[[Any], Encoded], value: Any, verb: str = "sent") -> Encoded:
    """Calls ``encode``, and adds the path of the field to its refusal."""
    try:
        return encode(value)
    except (TypeError, ValueError, OverflowError) as error:
        kind = next(kind for kind in (TypeError, ValueError, OverflowError) if isinstance(error, kind))
        raise kind(f"the value cannot be {verb}{refused_field(value, encode)}: {error}") from None


def is_secret(value: object) -> bool:
    """Pydantic writes a row of stars for it."""
    return hasattr(value, "get_secret_value")


def _refused_field(value: Any, encode: Callable[[Any], object]) -> str:
    path = ""
    seen: list[Any] = []
    while len(seen) < _LEVELS_SHOWN and not any(value is other for other in seen):
        seen.append(value)
        for step, field in _fields_of(value):
            try:
                encode(field)
            except TypeError, ValueError, OverflowError, RecursionError:
                path, value = path + step, field
                break
    return path and f" at {path.removeprefix('.')}"


def _fields_of(value: Any) -> Iterable[tuple[str, Any]]:
    value = _form_of(value)
    if isinstance(value, dict):
        return ((f".{str(key)[:40]}", item) for key, item in value.items())
    if isinstance(value, (list, tuple)):
        return ((f"[{at}]", item) for at, item in enumerate(value))
    return ()


def _is_lost_in_json(value: Any) -> bool:
    if isinstance(value, (dict, list, tuple, set, frozenset)):
        return any(map(_is_lost_in_json, value.values() if isinstance(value, dict) else value))
    return not math.isfinite(value) if isinstance(value, float) else is_secret(value)


def _form_of(value: Any) -> Any:
    if value is None or isinstance(value, (str, int, float, bytes, type, Extension, Packed)):
        return value
    if hasattr(value, "model_dump"):
        # This form keeps the fields as they are, so it shows the one that is refused.
        fields = value.model_dump()
        with contextlib.suppress(ValueError):
            return fields if _is_lost_in_json(fields) else value.model_dump(mode="json")
        return fields
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    return str(value) if isinstance(value, (UUID, Decimal, PurePath)) else value
