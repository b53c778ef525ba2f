"""``agent.trust`` and ``agent.dead_letters`` for programs without asyncio."""

from __future__ import annotations

from . import dead_letters, trust
from ._twin import Twin, blocking


class Trust(Twin[trust.Trust], of=trust.Trust):
    list = blocking(trust.Trust.list)
    add = blocking(trust.Trust.add)
    remove = blocking(trust.Trust.remove)


class DeadLetters(Twin[dead_letters.DeadLetters], of=dead_letters.DeadLetters):
    list = blocking(dead_letters.DeadLetters.list)
    retry = blocking(dead_letters.DeadLetters.retry)
    remove = blocking(dead_letters.DeadLetters.remove)
