"""JSON that reads back equal (docs/reference/messages.md#values). The ``json`` module alone would turn
tuples into lists and keys into texts, and would write ``NaN``, which other languages cannot read."""

from __future__ import annotations

import json
from typing import Any

from ._plain import converted

_DEPTH_MAX = 256
_SCALARS = frozenset((str, int, float, bool, type(None)))


def _converted(value: object) -> Any:
    form = converted(value)
    if type(form) not in _SCALARS:
        require_exact(form, is_converted=True)
    return form


_encode = json.JSONEncoder(separators=(",", ":"), default=_converted, allow_nan=False).encode


def to_json(value: Any) -> str:
    """Raises TypeError or ValueError for a value that would arrive changed."""
    require_exact(value)
    return _encode(value)


def require_exact(value: Any, depth: int = 0, is_converted: bool = False) -> None:
    """Checks the lists and dicts of a value. Tuples may stand in what a dataclass was converted to."""
    if depth >= _DEPTH_MAX and isinstance(value, (dict, list, tuple)):
        raise ValueError(f"the value has more than {_DEPTH_MAX} levels, or contains itself")
    if isinstance(value, dict):
        for key, item in value.items():
            if type(key) is not str and not isinstance(key, str):
                raise TypeError(f"the keys of a dict must be texts, not {type(key).__name__}")
            if type(item) not in _SCALARS:
                require_exact(item, depth + 1, is_converted)
    elif isinstance(value, list) or (is_converted and isinstance(value, tuple)):
        for item in value:
            if type(item) not in _SCALARS:
                require_exact(item, depth + 1, is_converted)
    elif isinstance(value, tuple):
        raise TypeError("a tuple would arrive as a list; use a list")
