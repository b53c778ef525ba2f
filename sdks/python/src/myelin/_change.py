"""Waiting for something to happen on a link."""

from __future__ import annotations

import asyncio

from ._link import Link


class Change:
    """Wakes the tasks that wait for something to happen on a link."""

    def __init__(self, link: Link) -> None:
        self._link = link
        self.outlives_link = False
        self._waiters: list[asyncio.Future[bool]] = []

    async def wait(self, timeout: float | None = None) -> bool:
        """False if nothing happens in time. Unlike ``wait_for``, it takes nothing that could be lost."""
        link = self._link
        if self.outlives_link:
            link.check_loop()
        else:
            link.check()
        waiter: asyncio.Future[bool] = link.loop.create_future()
        timer = None if timeout is None else link.loop.call_later(timeout, _settle, waiter, False)
        self._waiters.append(waiter)
        try:
            return await waiter
        finally:
            self._waiters.remove(waiter)
            if timer is not None:
                timer.cancel()

    def wake(self) -> None:
        for waiter in self._waiters:
            _settle(waiter, True)


def _settle(waiter: asyncio.Future[bool], has_changed: bool) -> None:
    if not waiter.done():
        waiter.set_result(has_changed)
