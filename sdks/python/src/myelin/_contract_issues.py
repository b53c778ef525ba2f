"""The text of a refusal by a contract. It reaches peers, logs and stored jobs, so it is bounded, and the
refused values are removed from it. The form and the limits are those of ``contract-issues.ts``."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

_ISSUES_MAX = 5
_PATH_LENGTH_MAX = 60
_REASON_LENGTH_MAX = 100
_QUOTED_VALUES_MAX = 64
_QUOTED_LENGTH_MIN = 4
_UNPRINTABLE = re.compile("[\x00-\x1f\x7f-\x9f\ud800-\udfff]")


def describe_issues(issues: Sequence[Mapping[str, Any]]) -> str:
    """A text such as ``items[2].euros: Input should be a valid number; reason: Field required``."""
    shown = [_describe_issue(issue) for issue in issues[:_ISSUES_MAX]]
    if len(issues) > len(shown):
        shown.append(f"and {len(issues) - len(shown)} more")
    return "; ".join(shown)


def _describe_issue(issue: Mapping[str, Any]) -> str:
    field = "".join(f"[{key}]" if isinstance(key, int) else f".{key}" for key in issue["loc"])
    # The input of a missing field is the object around it, and its message quotes nothing.
    refused = None if issue["type"] == "missing" else issue["input"]
    reason = _shortened(_without_values(issue["msg"], refused), _REASON_LENGTH_MAX)
    return f"{_shortened(field.removeprefix('.'), _PATH_LENGTH_MAX)}: {reason}" if field else reason


def _without_values(message: str, refused: Any) -> str:
    """A message that a program has written may quote the value anywhere."""
    parts = [refused]
    for part in parts:
        if isinstance(part, (dict, list, tuple)):
            items = list(part.values()) if isinstance(part, dict) else part
            parts.extend(items[: _QUOTED_VALUES_MAX - len(parts)])
        elif type(part) in (str, int, float) and len(str(part)) >= _QUOTED_LENGTH_MIN:
            message = message.replace(str(part), "…")
    return message


def _shortened(text: str, length_max: int) -> str:
    return _UNPRINTABLE.sub(" ", f"{text[: length_max - 1]}…" if len(text) > length_max else text)
