"""The adapters and changed weights that a stage keeps between sessions, so that they travel once."""

from __future__ import annotations

from ._overrides import Overrides
from ._wire import size_of

_OF_CALLER_MAX = 16


class KeptOverrides:
    """By caller and digest, so no caller gets those of another, or learns of them. The least recently used
    come first."""

    def __init__(self) -> None:
        self._kept: dict[tuple[str, str], Overrides] = {}
        self.bytes = 0

    def get(self, caller: str, digest: str) -> Overrides | None:
        if (found := self._kept.pop((caller, digest), None)) is not None:
            self._kept[caller, digest] = found
        return found

    def keep(self, caller: str, digest: str, overrides: Overrides) -> None:
        if self.get(caller, digest) is not None:
            return
        self._kept[caller, digest] = overrides
        self.bytes += size_of(overrides.tensors)
        for key in [key for key in self._kept if key[0] == caller][:-_OF_CALLER_MAX]:
            self._drop(key)

    def shrink_to(self, bytes_max: int) -> None:
        while self._kept and self.bytes > bytes_max:
            self._drop(next(iter(self._kept)))

    def _drop(self, key: tuple[str, str]) -> None:
        self.bytes -= size_of(self._kept.pop(key).tensors)
