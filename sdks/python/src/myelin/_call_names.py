"""Names for the calls that a framework makes in a job, which are the same in each attempt of that job."""

from __future__ import annotations

import hashlib
from collections.abc import Hashable


class CallNames:
    """Calls with equal facts are numbered in their order, so no two calls in a scope share a name."""

    def __init__(self, scope: object) -> None:
        self.scope = scope
        self._numbers: dict[str, dict[Hashable, int]] = {}

    def name(self, *facts: object, call: Hashable | None = None) -> str:
        """:param call: identifies a call that may be repeated in this run, and then keeps its name."""
        kind = digest(self.scope, *facts)
        numbers = self._numbers.setdefault(kind, {})
        return digest(kind, numbers.setdefault(object() if call is None else call, len(numbers)))


def digest(*facts: object) -> str:
    """Takes None, numbers, texts, bytes and tuples of them. Stored jobs depend on the result."""
    return hashlib.sha256(ascii(facts).encode()).hexdigest()[:32]
