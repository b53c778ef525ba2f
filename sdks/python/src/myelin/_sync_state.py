"""The types of vaults, clusters and claims in ``myelin.sync``."""

from __future__ import annotations

import builtins
import contextlib
from collections.abc import Iterator
from typing import Generic

from . import claims, clusters, decisions, locks, transactions, vaults
from ._calls import Flow, Item
from ._loop import NotRunning
from ._twin import Twin, blocking


class Changes(Twin[Flow[Item]], Generic[Item], of=Flow):
    """Reads changes with ``for``."""

    def __iter__(self) -> Iterator[Item]:
        return super().__iter__()

    def next(self, timeout: float | None = None) -> Item | None:
        """The next change, or None if there is none in time."""
        item: Item | None = self._bridge.call(self._inner.next, timeout)
        return item

    def close(self) -> None:
        with contextlib.suppress(NotRunning):
            self._bridge.call(self._inner.close)

    def __exit__(self, *_: object) -> None:
        self.close()


class Transaction(Twin[transactions.Transaction], of=transactions.Transaction):
    get = blocking(transactions.Transaction.get)
    set = blocking(transactions.Transaction.set)
    delete = blocking(transactions.Transaction.delete)
    add = blocking(transactions.Transaction.add)
    append = blocking(transactions.Transaction.append)

    def __enter__(self) -> Transaction:
        super().__enter__()
        # What the event loop has noted in its own context, this thread needs in its.
        self._inner._surround()
        return self


class Vault(Twin[vaults.Vault], of=vaults.Vault):
    id: str
    name: str
    founder: str

    get = blocking(vaults.Vault.get)
    contains = blocking(vaults.Vault.contains)
    keys = blocking(vaults.Vault.keys)
    set = blocking(vaults.Vault.set)
    delete = blocking(vaults.Vault.delete)
    add = blocking(vaults.Vault.add)
    append = blocking(vaults.Vault.append)
    updates = blocking(vaults.Vault.updates)
    transaction = blocking(vaults.Vault.transaction, Transaction)
    version = blocking(vaults.Vault.version)
    has = blocking(vaults.Vault.has)
    sync = blocking(vaults.Vault.sync)
    changes = blocking(vaults.Vault.changes, Changes[vaults.Change])
    history = blocking(vaults.Vault.history)
    permit = blocking(vaults.Vault.permit)
    revoke = blocking(vaults.Vault.revoke)
    members = blocking(vaults.Vault.members)
    conflicts = blocking(vaults.Vault.conflicts)
    recover = blocking(vaults.Vault.recover)
    hand_over = blocking(vaults.Vault.hand_over)
    owners = blocking(vaults.Vault.owners)
    lack = blocking(vaults.Vault.lack)
    prove = blocking(vaults.Vault.prove)


class Vaults(Twin[vaults.Vaults], of=vaults.Vaults):
    open = blocking(vaults.Vaults.open, Vault)
    create = blocking(vaults.Vaults.create, Vault)
    join = blocking(vaults.Vaults.join, Vault)
    decline = blocking(vaults.Vaults.decline)
    forget = blocking(vaults.Vaults.forget)
    list = blocking(vaults.Vaults.list, builtins.list[Vault])
    offers = blocking(vaults.Vaults.offers)
    ask = blocking(vaults.Vaults.ask)


class Lock(Twin[locks.Lock], of=locks.Lock):
    key: str
    fence: int
    is_lost: bool

    assert_held = blocking(locks.Lock.assert_held)
    wait_lost = blocking(locks.Lock.wait_lost)


class Judging(Twin[decisions.Judging], of=decisions.Judging):
    close = blocking(decisions.Judging.aclose)


class Cluster(Twin[clusters.Cluster], of=clusters.Cluster):
    get = blocking(clusters.Cluster.get)
    put = blocking(clusters.Cluster.put)
    delete = blocking(clusters.Cluster.delete)
    list = blocking(clusters.Cluster.list)
    changes = blocking(clusters.Cluster.changes, Changes[clusters.Change])
    lock = blocking(clusters.Cluster.lock, Lock)
    propose = blocking(clusters.Cluster.propose)
    judge = blocking(clusters.Cluster.judge, Judging)
    decisions = blocking(clusters.Cluster.decisions)
    vote = blocking(clusters.Cluster.vote)
    start = blocking(clusters.Cluster.start)
    join = blocking(clusters.Cluster.join)
    is_member = blocking(clusters.Cluster.is_member)
    status = blocking(clusters.Cluster.status)
    add = blocking(clusters.Cluster.add)
    remove = blocking(clusters.Cluster.remove)
    transfer = blocking(clusters.Cluster.transfer)
    leave = blocking(clusters.Cluster.leave)


class Claims(Twin[claims.Claims], of=claims.Claims):
    start = blocking(claims.Claims.start)
    hand_over = blocking(claims.Claims.hand_over)
    is_member = blocking(claims.Claims.is_member)
    members = blocking(claims.Claims.members)
    take = blocking(claims.Claims.take)
    release = blocking(claims.Claims.release)
    fund = blocking(claims.Claims.fund)
    spend = blocking(claims.Claims.spend)
    names = blocking(claims.Claims.names)
    budgets = blocking(claims.Claims.budgets)
    prove = blocking(claims.Claims.prove)
