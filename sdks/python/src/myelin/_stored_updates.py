"""The updates of one document in a vault. features/vault/src/documents/stored-updates.ts describes the
layout, which both languages share."""

from __future__ import annotations

import asyncio
import re
import secrets
import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

from ._calls import Flow, exact
from .errors import MyelinError
from .vaults import Change, Vault

_PART_BYTES = 256 * 1024
_NAME_BYTES_MAX = 960
# The deletions in a transaction. Each counts as its key and the encryption around it.
_DELETIONS_BYTES_MAX = 512 * 1024
_DELETION_OVERHEAD_BYTES = 256
_PARALLEL_READS_MAX = 32
_SUFFIX = re.compile(r"([0-9a-f]{32})-(?:0|[1-9][0-9]{0,5})-([1-9][0-9]{0,5})")
_GONE = object()


class StoredUpdate(NamedTuple):
    keys: list[str]
    data: bytes


class StoredUpdates:
    """``arrived`` gets the updates that have become complete, except those from ``store``."""

    def __init__(self, vault: Vault, name: str, arrived: Callable[[list[StoredUpdate]], None]) -> None:
        if not isinstance(name, str) or not 0 < len(exact(name).encode()) <= _NAME_BYTES_MAX:
            message = f"the name of a document is a string of 1 to {_NAME_BYTES_MAX} bytes"
            raise MyelinError("VAULT_INPUT", message, "usage")
        self._vault = vault
        self._prefix = f"{name}/yjs-"
        self._arrived = arrived
        self._parts: dict[str, bytes] = {}
        self._stored_here: set[str] = set()
        self.removals = 0
        """How many keys have gone, by snapshots or otherwise."""

    def __len__(self) -> int:
        """The number of keys, also of incomplete updates."""
        return len(self._parts)

    def updates(self) -> list[StoredUpdate]:
        return self._complete(sorted(self._parts))

    async def changes(self) -> Flow[Change]:
        return await self._vault.changes(self._prefix)

    async def take(self, change: Change) -> None:
        if change.kind == "reset":
            # The entries follow a reset, but nothing says which keys are gone.
            await self.read()
        elif change.kind == "delete":
            self._forget([change.key])
        elif change.kind == "set" and self._is_own(change.key):
            self._take({change.key: change.value})

    async def read(self) -> None:
        """Catches up with the agent's copy."""
        while True:
            known = set(self._parts)
            keys = await self._keys()
            self._forget(known.difference(keys))
            unknown = [key for key in keys if key not in self._parts]
            values: list[Any] = []
            for start in range(0, len(unknown), _PARALLEL_READS_MAX):
                values += await asyncio.gather(*map(self._get, unknown[start : start + _PARALLEL_READS_MAX]))
            present = {key: value for key, value in zip(unknown, values, strict=True) if value is not _GONE}
            self._take(present)
            # Otherwise a snapshot has replaced the others since the listing.
            if len(present) == len(unknown):
                return

    async def store(self, data: bytes, replaces: Sequence[StoredUpdate] = ()) -> None:
        """The keys of the updates that it ``replaces`` go with its last part or after it."""
        identifier = f"{time.time_ns() // 1_000_000:012x}{secrets.token_hex(10)}"
        keys = self._keys_of(identifier, -(-len(data) // _PART_BYTES))
        # Updates with several parts come first, so that a crash rarely leaves half of one.
        replaced = [key for update in sorted(replaces, key=lambda u: -len(u.keys)) for key in update.keys]
        self._stored_here.update(keys)
        for index, key in enumerate(keys):
            part = data[index * _PART_BYTES : (index + 1) * _PART_BYTES]
            if key == keys[-1] and replaced:
                await self._delete(replaced, (key, part))
            else:
                await self._vault.set(key, part)
            self._parts[key] = part

    async def delete_all(self) -> None:
        await self._delete(await self._keys())

    async def _delete(self, keys: list[str], entry: tuple[str, bytes] | None = None) -> None:
        count = _DELETIONS_BYTES_MAX // (len(self._prefix.encode()) + _DELETION_OVERHEAD_BYTES)
        for start in range(0, len(keys), count):
            some = keys[start : start + count]
            async with self._vault.transaction() as changes:
                if start == 0 and entry is not None:
                    changes.set(*entry)
                for key in some:
                    changes.delete(key)
            self._forget(some)

    async def _keys(self) -> list[str]:
        return [key for key in await self._vault.keys(self._prefix) if self._is_own(key)]

    async def _get(self, key: str) -> Any:
        try:
            return await self._vault.get(key, _GONE)
        except MyelinError as error:
            if error.code == "VAULT_UNREADABLE":
                return None
            raise

    def _take(self, entries: dict[str, Any]) -> None:
        fresh = [key for key in entries if key not in self._parts]
        for key in fresh:
            # What is not bytes becomes an empty part, which makes its update invalid.
            self._parts[key] = entries[key] if isinstance(entries[key], bytes) else b""
        # The vault may report an update of this program before it confirms it.
        if updates := self._complete(key for key in fresh if key not in self._stored_here):
            self._arrived(updates)

    def _forget(self, keys: Iterable[str]) -> None:
        for key in keys:
            self._stored_here.discard(key)
            self.removals += self._parts.pop(key, None) is not None

    def _complete(self, keys: Iterable[str]) -> list[StoredUpdate]:
        """The complete updates to which the keys belong."""
        matches = (_SUFFIX.fullmatch(key, len(self._prefix)) for key in keys)
        counts = {match[1]: int(match[2]) for match in matches if match and int(match[2]) <= len(self)}
        return [
            StoredUpdate(own, b"".join(self._parts[key] for key in own))
            for own in (self._keys_of(identifier, count) for identifier, count in counts.items())
            if all(key in self._parts for key in own)
        ]

    def _keys_of(self, identifier: str, count: int) -> list[str]:
        return [f"{self._prefix}{identifier}-{index}-{count}" for index in range(count)]

    def _is_own(self, key: str) -> bool:
        return _SUFFIX.fullmatch(key, len(self._prefix)) is not None
