"""What the journal keeps of the exception of a step, so that every run of the handler sees the same. The
agent leaves out the fields whose names suggest a secret (features/jobs/src/steps/step-errors.ts)."""

from __future__ import annotations

import builtins
import contextlib
import functools
from typing import Any

from ._failures import chain_of, message_of

_FIELD_CHARACTERS_MAX = 200
_FIELDS_MAX = 64
# Many classes have these as properties or slots, which ``vars`` does not list.
_USUAL_FIELDS = ("status_code", "status", "code", "errno")


def describe(error: BaseException) -> dict[str, Any]:
    described: dict[str, Any] = {}
    for one in reversed(chain_of(error)):
        cause = {"cause": described} if described else {}
        names = {"name": type(one).__name__, "classNames": _class_names(type(one))}
        described = {**names, "message": message_of(one), "fields": _fields(one), **cause}
    return described


def copy_from(stored: Any, raised: BaseException | None) -> Exception | None:
    """None for a failure that an earlier version has stored. ``raised`` only lends its tracebacks."""
    copies: list[Exception] = []
    while isinstance(stored, dict):
        name = str(stored.get("name", "Exception"))
        kind = _class_named(name, tuple(map(str, stored.get("classNames") or [name])))
        copy = kind.__new__(kind)
        copy.args = (stored.get("message", ""),)
        for field, value in (stored.get("fields") or {}).items():
            if not field.startswith("_") and not hasattr(Exception, field):
                with contextlib.suppress(AttributeError, TypeError):
                    setattr(copy, field, value)
        if copies:
            copies[-1].__cause__ = copy
        copies.append(copy)
        stored = stored.get("cause")
    for copy, original in zip(copies, [] if raised is None else chain_of(raised), strict=False):
        copy.__traceback__ = original.__traceback__
    return copies[0] if copies else None


def _class_names(kind: type[BaseException]) -> list[str]:
    return [one.__name__ for one in kind.__mro__ if one not in (BaseException, object)]


@functools.lru_cache(maxsize=256)
def _class_named(name: str, class_names: tuple[str, ...]) -> type[Exception]:
    """The copy of a built-in exception is an instance of it. No other class is looked up by a stored name."""
    base = getattr(builtins, name, None)
    if not isinstance(base, type) or not issubclass(base, Exception) or hasattr(base, "exceptions"):
        base = Exception
    members = {"__module__": "builtins", "__str__": Exception.__str__, "class_names": class_names}
    return type(name.replace("\0", ""), (base,), members)


def _fields(error: BaseException) -> dict[str, Any]:
    fields = {name: _attribute(error, name) for name in _USUAL_FIELDS} | vars(error)
    if fields["status_code"] is None:
        fields["status_code"] = _attribute(_attribute(error, "response"), "status_code")
    kept = [(name, value) for name, value in fields.items() if _is_kept(name, value)]
    return dict(kept[:_FIELDS_MAX])


def _attribute(owner: object, name: str) -> Any:
    try:
        return getattr(owner, name)
    except Exception:
        return None


def _is_kept(name: object, value: object) -> bool:
    if not isinstance(name, str) or not name.isidentifier() or name.startswith("_"):
        return False
    if isinstance(value, str):
        return len(value) <= _FIELD_CHARACTERS_MAX and not any("\ud800" <= one <= "\udfff" for one in value)
    return isinstance(value, (int, float)) and abs(value) < 2**53
