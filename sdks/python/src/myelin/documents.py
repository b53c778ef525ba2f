"""Lists, texts and maps that merge: Yjs documents in a vault, with the package pycrdt
(docs/guides/state/vault-documents.md).

::

    async with await open_document(vault, "plan") as plan:
        plan.doc.get("steps", type=pycrdt.Array).append("write the summary")
        await plan.save()
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import logging
from collections import deque
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, overload

from . import _sync_state
from ._calls import Flow
from ._merged_updates import MergedUpdates, merge
from ._stored_updates import StoredUpdate, StoredUpdates
from ._twin import Bridge
from .errors import AgentGone, MyelinError
from .vaults import Change, Vault

if TYPE_CHECKING:
    from pycrdt import Doc, TransactionEvent

__all__ = ["Document", "SyncDocument", "open_document"]

log = logging.getLogger("myelin")

# A snapshot is due after so many updates, or after one for each KiB of a larger document.
_SNAPSHOT_UPDATES_MIN = 256
_SNAPSHOT_BYTES_PER_UPDATE = 1024
# pycrdt has no event for the end of a transaction, so arrivals look for it this often, in seconds.
_TRANSACTION_POLL = 0.01


@overload
def open_document(vault: Vault, name: str) -> Coroutine[Any, Any, Document]: ...


@overload
def open_document(vault: _sync_state.Vault, name: str) -> SyncDocument: ...


def open_document(vault: Vault | _sync_state.Vault, name: str) -> Any:
    """Opens the document with this name, which is empty until its first edit. Its keys begin with
    the name and a slash. Await the result, unless the vault is one of ``myelin.sync``."""
    if isinstance(vault, _sync_state.Vault):
        return SyncDocument(vault._bridge, vault._inner, name)
    if not isinstance(vault, Vault):
        raise TypeError("open_document takes a vault; pass the result of: await agent.vault.open(name)")
    return _open(vault, name)


async def _open(vault: Vault, name: str, arrived: Callable[[list[bytes]], None] | None = None) -> Document:
    document = Document(vault, name, arrived)
    try:
        await document.refresh()
    except BaseException:
        document._disconnect()
        raise
    document._has_news = False
    document._plan_snapshot(0)
    return document


class Document:
    """A Yjs document in a vault. Errors in the background go to the logger ``myelin``."""

    def __init__(self, vault: Vault, name: str, arrived: Callable[[list[bytes]], None] | None) -> None:
        self._name = name
        self._arrived = arrived
        self._stored = StoredUpdates(vault, name, self._apply)
        self._merged = MergedUpdates()
        self.doc: Doc = self._merged.doc
        """Your edits of it are stored in the background, and those of others appear as they arrive."""
        self._subscription = self.doc.observe(self._edited)
        self._merged.doc.on_waiting = self._queue
        # Updates that arrive within a transaction of the program would count as its edits.
        self._held: list[StoredUpdate] = []
        # Yjs hides an edit that builds on a missing one, so none is stored without the earlier ones.
        self._unsaved: list[bytes] = []
        # Writes do not wait for snapshots, which wait for transactions.
        self._writing, self._snapshotting = asyncio.Lock(), asyncio.Lock()
        self._tasks: set[asyncio.Task[None]] = set()
        self._following: asyncio.Task[None] | None = None
        self._changes: Flow[Change] | None = None
        self._woken = asyncio.Event()
        self._is_closed = self._is_write_queued = self._has_news = False
        self._waiting_saves = self._checked_removals = 0
        self._snapshot_at_size = _SNAPSHOT_UPDATES_MIN

    async def save(self) -> None:
        """Returns when all your edits so far are on the disk of the agent. If it raises, they stay in
        ``doc``, and the next write tries them again."""
        self._require_open()
        _require_committed(self.doc)
        await self._save()

    async def refresh(self) -> None:
        """Returns when ``doc`` has all that the agent's copy of the vault had at the call."""
        self._require_open()
        if self._changes is None or self._changes.is_ended:
            changes = await self._stored.changes()
            if self._changes is not None:
                self._changes.close()
            self._changes = changes
            self._following = _start(self._follow(changes))
        await self._stored.read()
        if self._held:
            _require_committed(self.doc)
            self._apply_held()

    async def wait(self, timeout: float | None = None) -> bool:
        """Waits until updates of others have arrived since the opening or the last ``wait``. Returns
        False after ``timeout`` seconds."""

        async def news() -> None:
            while not self._has_news:
                self._woken.clear()
                if self._is_closed or self._changes is None or self._changes.is_ended:
                    await self.refresh()
                else:
                    await self._woken.wait()

        if not self._has_news:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(news(), timeout)
        has_news, self._has_news = self._has_news, False
        return has_news

    async def snapshot(self) -> None:
        """Saves, and replaces the stored updates with one that holds no deleted content."""
        await self.save()
        await self._snapshot(0)

    async def delete(self) -> None:
        """Closes the document without saving, and deletes all that the agent's copy has of it."""
        self._require_open()
        self._unsaved.clear()
        await self.aclose()
        await self._stored.delete_all()

    async def aclose(self) -> None:
        """Saves, and disconnects ``doc`` from the vault. It is closed even if saving fails."""
        if self._is_closed:
            return
        _require_committed(self.doc)
        self._is_closed = True
        try:
            await self._save()
            await asyncio.gather(*self._tasks)
        finally:
            self._disconnect()

    async def __aenter__(self) -> Document:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    def _disconnect(self) -> None:
        self._is_closed = True
        self._merged.doc.on_waiting = None
        self.doc.unobserve(self._subscription)
        # pycrdt lets only this thread free it.
        del self._subscription
        if self._changes is not None:
            self._changes.close()
        for task in self._tasks:
            task.cancel()
        self._woken.set()

    async def _follow(self, changes: Flow[Change]) -> None:
        try:
            async for change in changes:
                await self._log_failure(self._stored.take(change), "read")
        except MyelinError as error:
            log.warning('the document "%s" gets no updates until you call refresh(): %s', self._name, error)
        finally:
            self._woken.set()

    def _apply(self, updates: list[StoredUpdate]) -> None:
        is_first = not self._held
        self._held += updates
        if is_first:
            self._apply_held()

    def _apply_held(self) -> None:
        if self._is_closed or not self._held:
            return
        if _is_in_transaction(self.doc):
            asyncio.get_running_loop().call_later(_TRANSACTION_POLL, self._apply_held)
            return
        updates, self._held = self._held, []
        data = [update.data for update in updates]
        invalid = _apply_logged(self._merged, data)
        for update in updates:
            if update.data in invalid:
                advice = 'find its writer with "myelin vault history", and delete it'
                log.warning('the entry "%s" is no valid update, and is skipped; %s', update.keys[0], advice)
        if self._arrived is not None:
            self._arrived(data)
        self._has_news = True
        self._woken.set()

    def _edited(self, event: TransactionEvent) -> None:
        if not self._merged.is_applying:
            self._queue(event.update)

    def _queue(self, update: bytes) -> None:
        if self._is_closed:
            return
        self._unsaved.append(update)
        if not self._is_write_queued:
            self._is_write_queued = True
            self._in_background(self._write_unawaited(), "saved")

    def _in_background(self, work: Coroutine[Any, Any, None], what: str) -> None:
        task = _start(self._log_failure(work, what))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        task.add_done_callback(lambda _: work.close())

    async def _log_failure(self, work: Coroutine[Any, Any, None], what: str) -> None:
        try:
            await work
        except Exception as error:
            log.warning('the document "%s" was not %s: %s', self._name, what, error)

    async def _write_unawaited(self) -> None:
        try:
            await self._write()
        except Exception:
            # A waiting ``save`` tries again, and tells its caller.
            if self._waiting_saves == 0:
                raise

    async def _save(self) -> None:
        self._waiting_saves += 1
        try:
            # The write that the last edit has queued goes first.
            await asyncio.sleep(0)
            await self._write()
        finally:
            self._waiting_saves -= 1

    async def _write(self) -> None:
        async with self._writing:
            self._is_write_queued = False
            removals = self._stored.removals
            may_lack = removals != self._checked_removals
            if may_lack and self._unsaved:
                await self._stored.read()
            if not (count := len(self._unsaved)):
                return
            edits = merge(self._unsaved)
            await self._stored.store(self._with_lacking(edits) if may_lack else edits)
            del self._unsaved[:count]
            self._checked_removals = removals
        if len(self._stored) >= self._snapshot_at_size:
            # This also keeps a snapshot that fails from being tried after each write.
            self._snapshot_at_size = len(self._stored) + _SNAPSHOT_UPDATES_MIN
            self._in_background(self._snapshot(_SNAPSHOT_UPDATES_MIN), "compacted")

    def _with_lacking(self, edits: bytes) -> bytes:
        """Adds what ``doc`` has and the vault has lost, as by a revocation. The edits may build on it."""
        stored, merged = self._merge_stored()
        before = stored.doc.get_state()
        stored.apply([edits])
        if stored.covers(self.doc):
            return edits
        if merged:
            return merge([self.doc.get_update(before), edits])
        message = f'the document "{self._name}" was deleted; open it again to begin a new one'
        raise MyelinError("VAULT_UNKNOWN", message)

    async def _snapshot(self, size_min: int) -> None:
        async with self._snapshotting:
            await self._stored.read()
            # Another member may have been faster.
            if len(self._stored) < size_min:
                return self._plan_snapshot(0)
            stored, merged = self._merge_stored()
            left = len(self._stored) - sum(len(update.keys) for update in merged)
            if merged:
                await self._stored.store(stored.encode(), merged)
            self._plan_snapshot(left)

    def _merge_stored(self) -> tuple[MergedUpdates, list[StoredUpdate]]:
        """Returns a document of its own, without unsaved edits, and the updates that are in it."""
        updates = self._stored.updates()
        while True:
            stored = MergedUpdates()
            if not (invalid := stored.apply([update.data for update in updates])):
                return stored, updates
            # Half of one may have been applied, so the others begin again.
            updates = [update for update in updates if update.data not in invalid]

    def _plan_snapshot(self, left: int) -> None:
        """``left`` counts the keys that a snapshot cannot replace."""
        largest = max((len(update.data) for update in self._stored.updates()), default=0)
        self._snapshot_at_size = left + max(_SNAPSHOT_UPDATES_MIN, largest // _SNAPSHOT_BYTES_PER_UPDATE)

    def _require_open(self) -> None:
        if self._is_closed:
            raise MyelinError("VAULT_STORE", f'the document "{self._name}" is closed; open it again', "usage")


class SyncDocument:
    """A ``Document`` for ``myelin.sync``. Use it in the thread that has opened it.

    pycrdt does not let two threads share a transaction, so ``doc`` is a second copy, which gets the
    updates of others only within ``refresh`` and ``wait``.
    """

    def __init__(self, bridge: Bridge, vault: Vault, name: str) -> None:
        self._bridge = bridge
        self._incoming: deque[bytes] = deque()
        self._outgoing: deque[bytes] = deque()
        self._inner = bridge.run(_open(vault, name, self._incoming.extend))
        self._merged = MergedUpdates()
        self.doc: Doc = self._merged.doc
        """Your edits of it are stored in the background."""
        self._receive()
        self._subscription = self.doc.observe(self._edited)
        self._merged.doc.on_waiting = self._queue

    def save(self) -> None:
        """Returns when all your edits so far are on the disk of the agent. If it raises, they stay in
        ``doc``, and the next write tries them again."""
        self._run(self._inner.save)

    def refresh(self) -> None:
        """Brings ``doc`` up to date with the agent's copy of the vault."""
        self._run(self._inner.refresh)
        self._receive()

    def wait(self, timeout: float | None = None) -> bool:
        """Waits until updates of others have arrived since the opening or the last ``wait``, and applies
        them. Returns False after ``timeout`` seconds."""
        has_news: bool = self._run(lambda: self._inner.wait(timeout))
        self._receive()
        return has_news

    def snapshot(self) -> None:
        """Saves, and replaces the stored updates with one that holds no deleted content."""
        self._run(self._inner.snapshot)

    def delete(self) -> None:
        """Closes the document without saving, and deletes all that the agent's copy has of it."""
        try:
            self._run(self._inner.delete)
        finally:
            self._disconnect()

    def close(self) -> None:
        """Saves, and disconnects ``doc`` from the vault. It is closed even if saving fails."""
        if self._subscription is not None:
            _require_committed(self.doc)
            self._disconnect()
            self._run(self._inner.aclose)

    def __enter__(self) -> SyncDocument:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _run(self, method: Callable[[], Coroutine[Any, Any, Any]]) -> Any:
        async def run() -> Any:
            await self._send()
            return await method()

        _require_committed(self.doc)
        return self._bridge.run(run())

    def _edited(self, event: TransactionEvent) -> None:
        if not self._merged.is_applying:
            self._queue(event.update)

    def _queue(self, update: bytes) -> None:
        self._outgoing.append(update)
        # The next call raises it.
        with contextlib.suppress(AgentGone):
            self._bridge.submit(self._send())

    async def _send(self) -> None:
        while self._outgoing:
            update = self._outgoing.popleft()
            self._inner._queue(update)
            self._inner._merged.apply([update])

    def _receive(self) -> None:
        _apply_logged(self._merged, [self._incoming.popleft() for _ in range(len(self._incoming))])

    def _disconnect(self) -> None:
        if self._subscription is not None:
            self._merged.doc.on_waiting = None
            self.doc.unobserve(self._subscription)
            self._subscription = None


def _apply_logged(merged: MergedUpdates, updates: list[bytes]) -> list[bytes]:
    try:
        return merged.apply(updates)
    except Exception:
        log.exception("an observer of a document has failed")
        return []


def _is_in_transaction(doc: Doc) -> bool:
    # While a transaction is open, pycrdt returns that one, and has not reported its edits.
    return doc.transaction() is doc.transaction()


def _require_committed(doc: Doc) -> None:
    if _is_in_transaction(doc):
        raise RuntimeError("a transaction of the document is open; call this after its with block")


def _start(work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
    """The task is no part of a transaction of the vault that is open around its caller."""
    return contextvars.Context().run(asyncio.create_task, work)
