"""The caches of conversations between their turns. Their keys and values stay at the stages."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from transformers import DynamicCache

IDLE_SECONDS = 600.0
_OF_OWNER_MAX = 8
_ALL_MAX = 128

Owner = tuple[str, str]
"""A key of the API, and a model. Nobody else gets its caches, so speed and usage tell nothing about them."""


@dataclass(eq=False)
class _Conversation:
    owner: Owner
    tokens: list[int]
    prompt_tokens: int
    cache: Any
    ended: float


class Conversations:
    def __init__(self) -> None:
        self._idle: list[_Conversation] = []
        """The oldest comes first."""
        self._lock = threading.Lock()

    def take(self, owner: Owner, prompt: list[int], is_held: Callable[[Any], bool]) -> Any:
        """A cache that has a beginning of the prompt. A conversation gives its own away only if most of its
        last prompt is shared. Its answer does not count, since a template may leave out the reasoning.

        :param is_held: whether the stages have a cache. To rebuild one takes longer than to read the prompt.
        """
        with self._lock:
            self._idle = [one for one in self._idle if one.owner != owner or is_held(one.cache)]
            own = [one for one in self._idle if one.owner == owner]
            shared = {one: _shared_length(one.tokens, prompt[:-1]) for one in own}
            fitting = [one for one in own if 2 * shared[one] > one.prompt_tokens]
            if not fitting:
                return DynamicCache()
            best = max(fitting, key=shared.__getitem__)
            self._idle.remove(best)
        if surplus := len(best.tokens) - shared[best]:
            best.cache.crop(-surplus)
        return best.cache

    def keep(self, owner: Owner, prompt: list[int], answer: list[int], cache: Any) -> None:
        tokens = (prompt + answer)[: cache.get_seq_length()]
        with self._lock:
            self._idle.append(_Conversation(owner, tokens, len(prompt), cache, time.monotonic()))
            surplus = [one for one in self._idle if one.owner == owner][:-_OF_OWNER_MAX]
            self._idle = [one for one in self._idle if one not in surplus][-_ALL_MAX:]

    def drop_idle(self, seconds: float = IDLE_SECONDS) -> None:
        with self._lock:
            self._idle = [one for one in self._idle if one.ended > time.monotonic() - seconds]


def _shared_length(one: list[int], other: list[int]) -> int:
    differences = (at for at, (a, b) in enumerate(zip(one, other, strict=False)) if a != b)
    return next(differences, min(len(one), len(other)))
