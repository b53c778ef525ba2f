"""The transactions of a vault (docs/reference/state.md#values-in-vaults)."""

from __future__ import annotations

import asyncio
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any

from . import _msgpack
from ._calls import Flow, call, exact, follow
from ._link import Link
from ._plain import naming_field
from .locks import Lock, requiring

if TYPE_CHECKING:
    from .agent import Agent

# The transactions in whose blocks the running code is, the outermost first.
_around: ContextVar[tuple[Transaction, ...]] = ContextVar("myelin_transactions", default=())


class Transaction:
    """Changes that take effect together or not at all.

    ::

        async with vault.transaction() as changes:
            changes.set("next", await changes.get("next", 0) + 1)

    From its first ``get`` to its end, other transactions at this agent wait, and so do changes of the
    entries that it has read. Other agents never wait: between them the last writer wins.
    """

    def __init__(self, agent: Agent, vault: str, lock: Lock | None = None) -> None:
        self._agent = agent
        self._lock = lock
        self._vault = vault
        self._is_open = self._is_used = False
        self._unsent: list[dict[str, Any]] = []
        self._outer: Transaction | None = None
        self._turn: Flow[int] | None = None
        self._number = 0
        self._is_spoilt = False
        self._sending = asyncio.Lock()

    async def get(self, key: str, default: Any = None) -> Any:
        """The value with the changes of this transaction so far, or ``default`` if there is none."""
        exact(key)
        async with self._sending:
            self._require_open()
            await self._take_turn()
            return (await self._send("vault-get", key=key)).get("value", default)

    def set(self, key: str, value: Any) -> None:
        self._change(kind="set", key=key, value=value)

    def delete(self, key: str) -> None:
        self._change(kind="delete", key=key)

    def add(self, key: str, amount: float = 1) -> None:
        self._change(kind="add", key=key, value=amount)

    def append(self, key: str, update: bytes) -> None:
        self._change(kind="append", key=key, value=update)

    async def __aenter__(self) -> Transaction:
        if self._is_used:
            raise RuntimeError("a transaction is used once; call transaction() again")
        self._is_open = self._is_used = True
        self._outer = _innermost(self._vault)
        self._surround()
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        self._is_open = False
        try:
            if kind is None:
                async with self._sending:
                    if self._unsent or self._turn is not None:
                        with requiring(self._lock, self._agent.link) as held:
                            await self._send("vault-commit", **held)
        finally:
            if self._turn is not None:
                self._turn.close()

    def _surround(self) -> None:
        _around.set((*(other for other in _around.get() if other._is_open), self))

    def _change(self, **change: Any) -> None:
        self._require_open()
        for part in change.values():
            naming_field(exact, part, "stored")
        # The caller may go on using what it has passed.
        self._unsent.append(_msgpack.decode(_msgpack.encode(change)))

    def _require_open(self) -> None:
        if not self._is_open:
            raise RuntimeError("the transaction is not open; use it inside: async with vault.transaction()")

    async def _take_turn(self) -> None:
        if self._turn is not None:
            return
        if self._outer is not None and self._outer._is_open:
            async with self._outer._sending:
                await self._outer._take_turn()
        link = self._agent.link
        turn = await follow(link, "vault-transaction", within(link, self._vault), _number)
        try:
            number = await anext(turn)
            self._require_open()
        except BaseException:
            turn.close()
            raise
        self._turn, self._number = turn, number

    async def _send(self, method: str, **params: Any) -> Any:
        if self._is_spoilt:
            raise RuntimeError("nothing was stored, because an earlier step of the transaction has failed")
        changes, self._unsent = self._unsent, []
        # Its number counts only on the connection that has given it.
        link = self._agent.link if self._turn is None else self._turn.link
        own = within(link, self._vault) if self._turn is None else {"transaction": self._number}
        try:
            return await call(link, method, {"vault": self._vault, **own, "changes": changes, **params})
        except BaseException:
            self._is_spoilt = bool(changes)
            raise


def within(link: Link, vault: str) -> dict[str, Any]:
    """Names a vault, and the transaction for which a call must not wait because it comes from its block."""
    for one in _around.get():
        if one._vault == vault and one._is_open and one._turn is not None and one._turn.link is link:
            return {"vault": vault, "within": one._number}
    return {"vault": vault}


def _innermost(vault: str) -> Transaction | None:
    return next((one for one in reversed(_around.get()) if one._vault == vault and one._is_open), None)


def _number(told: dict[str, int]) -> int:
    return told["transaction"]
