"""Applies Yjs updates with pycrdt, in any order.

pycrdt 0.14 can lose an update that it gets before one that it builds on, and leaves such updates out of
``get_update``. So they are kept here, and applied again with each later one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

try:
    from pycrdt import Doc, get_state, get_update, merge_updates
except ImportError as error:
    raise ImportError(
        "documents need the package pycrdt; run: pip install 'pycrdt>=0.14.13,<0.15'",
        name="pycrdt",
    ) from error


# An UndoManager takes back the transactions that have no origin.
_ORIGIN = "myelin"


class PatientDoc(Doc):  # type: ignore[misc]
    """A document that keeps the updates that wait for earlier ones, also those that a program applies."""

    def __init__(self) -> None:
        super().__init__()
        self.waiting_updates: list[bytes] = []
        self.on_waiting: Callable[[bytes], None] | None = None
        """Gets each update of ``apply_update`` that has to wait, for which no observer is called."""

    def apply_update(self, update: bytes) -> None:
        with self.transaction():
            self.apply_updates(update)
            if self.waiting_updates and self.on_waiting is not None and self._rest_of(update):
                self.on_waiting(update)

    def apply_updates(self, *updates: bytes) -> None:
        merged = merge([*self.waiting_updates, *updates])
        super().apply_update(merged)
        self.waiting_updates = self._rest_of(merged)

    def _rest_of(self, update: bytes) -> list[bytes]:
        state = self.get_state()
        rest = get_update(update, state)
        return [] if _is_applied(rest, _clocks(state)) else [rest]


class MergedUpdates:
    """A pycrdt document that gets the updates of a vault. Use it in one thread."""

    def __init__(self) -> None:
        self.doc = PatientDoc()
        self.is_applying = False

    def apply(self, updates: Sequence[bytes]) -> list[bytes]:
        """Returns the invalid updates, which it skips. Raises what observers of the document raise.
        No transaction may be open."""
        invalid = [update for update in updates if not _succeeds(get_state, update)]
        valid = [update for update in updates if update not in invalid]
        self.is_applying = True
        try:
            # Observers run at the end of the transaction.
            with self.doc.transaction(origin=_ORIGIN):
                if valid and not _succeeds(self.doc.apply_updates, *valid):
                    invalid += [update for update in valid if not _succeeds(self.doc.apply_updates, update)]
        finally:
            self.is_applying = False
        return invalid

    def encode(self) -> bytes:
        """One update with all that was applied, but for deleted content."""
        return merge([self.doc.get_update(), *self.doc.waiting_updates])

    def covers(self, other: Doc) -> bool:
        """Whether this document has every insertion of the other one."""
        own = _clocks(self.doc.get_state())
        return all(clock <= own.get(client, 0) for client, clock in _clocks(other.get_state()).items())


def merge(updates: Sequence[bytes]) -> bytes:
    merged: bytes = merge_updates(*updates)
    return merged


def _succeeds(function: Callable[..., object], *updates: bytes) -> bool:
    try:
        function(*updates)
    except BaseException as error:
        # A panic of Rust is no Exception, and its class cannot be imported.
        if isinstance(error, Exception) or type(error).__name__ == "PanicException":
            return False
        raise
    return True


def _is_applied(rest: bytes, clocks: dict[int, int]) -> bool:
    """Whether an update has no insertions, and only deletions of what the clocks cover."""
    numbers = _numbers(rest)
    if next(numbers) > 0:
        return False
    for _ in range(next(numbers)):
        clock = clocks.get(next(numbers), 0)
        if any(next(numbers) + next(numbers) > clock for _ in range(next(numbers))):
            return False
    return True


def _clocks(state: bytes) -> dict[int, int]:
    """Decodes a state vector: a count, and then each client with its clock."""
    numbers = list(_numbers(state))
    return dict(zip(numbers[1::2], numbers[2::2], strict=True))


def _numbers(data: bytes) -> Iterator[int]:
    """Decodes unsigned LEB128."""
    number = shift = 0
    for byte in data:
        number |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            yield number
            number = shift = 0
