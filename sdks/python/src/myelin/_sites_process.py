"""``myelin learn simulate``, the one process with the agents and guards of all simulated sites."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from typing import Any

from ._frames import Buffer
from ._guard_process import LENGTHS, GuardProcess


class SitesProcess:
    """The guards share its pipes, so they are called one at a time."""

    def __init__(self, sites: int) -> None:
        self._pipes = GuardProcess([str(sites)], name="simulate")
        self._calling = asyncio.Lock()

    async def doors(self) -> list[str]:
        """Waits until the agents run, and returns their sockets, which lie in a folder of their own."""
        greeting, _ = await self._pipes.ask()
        return list(greeting["doors"])

    async def ask(self, site: int, *parts: Buffer) -> tuple[dict[str, Any], bytes]:
        async with self._calling:
            return await self._pipes.ask(LENGTHS.pack(site, sum(map(len, parts))), *parts)

    async def close(self) -> None:
        await self._pipes.close(is_patient=True)


class SiteGuard:
    """The link to the guard of one site."""

    def __init__(self, process: SitesProcess, site: int, words: Sequence[str]) -> None:
        self._process, self._site, self._words = process, site, words

    async def ask(self, *parts: Buffer) -> tuple[dict[str, Any], bytes]:
        """The first call has no parts, and starts the guard."""
        return await self._process.ask(self._site, *(parts or [json.dumps(list(self._words)).encode()]))

    async def close(self) -> None:
        await self._process.ask(self._site)
