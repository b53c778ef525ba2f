"""A calling program, as its stages see it: one ``Agent`` object in one process."""

from __future__ import annotations

import asyncio
import contextlib
import os
import secrets
import weakref
from collections import defaultdict, deque
from concurrent.futures import Future

from . import _stage_values as values
from ._piece_client import SESSION_ENDS
from ._stage_loop import Loop
from .agent import Agent
from .errors import AgentGone, MyelinError

# After a lost connection. Together they are within the time for which a stage waits.
_RETRY_SECONDS = (1, 4, 10, 20, 20)
_UNSERVED = ("FABRIC_NO_HANDLER", "FABRIC_TYPE_UNKNOWN", "FABRIC_HANDLER_REFUSED", "FABRIC_HANDLER_FAILED")


class Program:
    def __init__(self) -> None:
        self.id = secrets.token_hex(16)
        self.dropped: defaultdict[tuple[str, str], deque[str]] = defaultdict(deque)
        """For each stage, the batches and copies that have been collected here. The next call frees them."""
        self.loops: dict[str, Loop] = {}
        """By the run of their stage."""
        self._holds: dict[tuple[str, str], Future[None]] = {}

    def hold(self, agent: Agent, to: str, type: str) -> None:
        """Keeps a request open at a stage, so that the stage learns of the end of this program."""
        held, link = self._holds.get((to, type)), agent._life._link
        if (held is None or held.done()) and link is not None and link.loop.is_running():
            self._holds[to, type] = asyncio.run_coroutine_threadsafe(self._hold(agent, to, type), link.loop)

    async def _hold(self, agent: Agent, to: str, type: str) -> None:
        call = {"action": "hold", "program": self.id, "id": ""}
        loop, pauses = asyncio.get_running_loop(), iter(_RETRY_SECONDS)
        while True:
            began = loop.time()
            try:
                async with contextlib.aclosing(agent.request_stream(to, type, values.encode(call))) as parts:
                    async for _ in parts:
                        return
            except AgentGone:
                return
            except MyelinError as error:
                if error.code in SESSION_ENDS and loop.time() - began > _RETRY_SECONDS[0]:
                    pauses = iter(_RETRY_SECONDS)
                pause = next(pauses, None)
                if pause is None or error.kind != "recoverable" or error.code in _UNSERVED:
                    return
                await asyncio.sleep(pause)


_programs: weakref.WeakKeyDictionary[Agent, dict[int, Program]] = weakref.WeakKeyDictionary()


def program_of(agent: Agent) -> Program:
    """A forked process is a program of its own."""
    programs = _programs.setdefault(agent, {})
    return programs.get(os.getpid()) or programs.setdefault(os.getpid(), Program())
