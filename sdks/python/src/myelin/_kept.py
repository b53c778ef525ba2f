"""What a stage keeps for its callers, bounded in number and in bytes."""

from __future__ import annotations

from typing import Generic, TypeVar

Value = TypeVar("Value")


class Kept(Generic[Value]):
    """When it is full, the caller that holds the most loses its oldest entry. So a caller that has died, or
    that never comes back for its entries, cannot shut out the others."""

    def __init__(self, count_max: int, bytes_max: int = 0) -> None:
        self.count_max = count_max
        self.bytes_max = bytes_max
        self.count = 0
        self.bytes = 0
        self._of: dict[str, dict[str, tuple[Value, int]]] = {}

    def put(self, caller: str, id: str, value: Value, size: int = 0) -> bool:
        """False if the value alone is too large."""
        self.drop(caller, id)
        if size > self.bytes_max:
            return False
        while self.count >= self.count_max or self.bytes + size > self.bytes_max:
            most = max(self._of, key=self._count_of if self.count >= self.count_max else self._bytes_of)
            self.drop(most, next(iter(self._of[most])))
        self._of.setdefault(caller, {})[id] = value, size
        self.count += 1
        self.bytes += size
        return True

    def get(self, caller: str, id: str) -> Value | None:
        entry = self._of.get(caller, {}).get(id)
        return None if entry is None else entry[0]

    def drop(self, caller: str, id: str) -> None:
        entry = self._of.get(caller, {}).pop(id, None)
        if entry is not None:
            self.count -= 1
            self.bytes -= entry[1]
            if not self._of[caller]:
                del self._of[caller]

    def drop_all(self, caller: str, prefix: str) -> None:
        for id in [id for id in self._of.get(caller, ()) if id.startswith(prefix)]:
            self.drop(caller, id)

    def clear(self) -> None:
        self._of.clear()
        self.count = self.bytes = 0

    def _count_of(self, caller: str) -> int:
        return len(self._of[caller])

    def _bytes_of(self, caller: str) -> int:
        return sum(size for _, size in self._of[caller].values())
