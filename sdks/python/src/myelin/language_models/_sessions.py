"""The sessions of a stage, and the bound on their memory."""

from __future__ import annotations

import asyncio
import secrets
import time
from dataclasses import dataclass, field

from .._stage_passes import Fault
from ._kept_overrides import KeptOverrides
from ._layers import State
from ._wire import Tensors

_SESSIONS_MAX = 1024
# A caller rebuilds a session that it has lost, so an idle one can give way to an active one.
_IDLE_SECONDS = 30.0


@dataclass(frozen=True)
class Neighbour:
    """The stage before or after this one, and the caller's session there."""

    agent: str
    name: str
    session: str


@dataclass(eq=False)
class Session:
    id: str
    caller: str
    state: State
    previous: Neighbour | None
    next: Neighbour | None
    keeps_overrides: bool = False
    """Whether its caller expects to use the overrides of its first step in later sessions."""
    step: int = 0
    """The number of the last step that has begun."""
    inputs: dict[int, asyncio.Future[Tensors]] = field(default_factory=dict)
    """For the step that has begun and the next one, since an input can arrive before its command."""
    ahead: Tensors = field(default_factory=dict)
    """The tensors of the next command, if they have come before it."""
    bytes: dict[str, int] = field(default_factory=dict)
    is_busy: bool = False
    used: float = field(default_factory=time.monotonic)
    ended: asyncio.Event = field(default_factory=asyncio.Event)

    def input(self, step: int) -> asyncio.Future[Tensors]:
        if step not in self.inputs:
            self.inputs[step] = asyncio.get_running_loop().create_future()
        return self.inputs[step]


class Sessions:
    def __init__(self, bytes_max: int) -> None:
        self.bytes_max = bytes_max
        self.kept = KeptOverrides()
        """They have the room that the sessions leave."""
        self._open: dict[str, Session] = {}

    def __len__(self) -> int:
        return len(self._open)

    @property
    def bytes(self) -> int:
        return self._bytes_beside(None)

    def get(self, id: str) -> Session:
        if id not in self._open:
            raise Fault("it no longer has this session", "lost")
        return self._open[id]

    def add(self, session: Session) -> None:
        if session.id in self._open:
            raise Fault("this session is open already")
        if len(self._open) >= _SESSIONS_MAX and not self._evict_one():
            raise Fault(f"it has {_SESSIONS_MAX} sessions, and takes no more", "full")
        self._open[session.id] = session

    def reserve(self, session: Session, sizes: dict[str, int], running: int = 0) -> None:
        """Sets some sizes of a session, if there is room for them and for a running pass."""
        needed = sum((session.bytes | sizes).values()) + running
        if needed > self.bytes_max:
            text = f"this call needs {needed:,} bytes, and its limit is {self.bytes_max:,}"
            raise Fault(f"{text}; use a smaller batch or a shorter text, or raise its memory", "full")
        session.used = time.monotonic()
        while (taken := self._bytes_beside(session)) + needed > self.bytes_max:
            if not self._evict_one():
                text = f"this call needs {needed:,} bytes, and others use {taken:,} of {self.bytes_max:,}"
                raise Fault(f"{text}; try again later, or add a stage", "full")
        session.bytes |= sizes
        self.kept.shrink_to(self.bytes_max - taken - needed)

    def end(self, session: Session) -> None:
        if self._open.get(session.id) is session:
            del self._open[session.id]
        session.ended.set()
        for waiting in session.inputs.values():
            if not waiting.done():
                waiting.set_result({})

    def end_all(self) -> None:
        for session in list(self._open.values()):
            self.end(session)
        self.kept.shrink_to(-1)

    def _bytes_beside(self, own: Session | None) -> int:
        """Overrides that sessions share count once."""
        counted, total = {id(own and own.state.overrides)}, 0
        for session in self._open.values():
            if session is not own:
                is_counted = id(session.state.overrides) in counted
                total += sum(session.bytes.values()) - is_counted * session.bytes.get("overrides", 0)
                counted.add(id(session.state.overrides))
        return total

    def _evict_one(self) -> bool:
        since = time.monotonic() - _IDLE_SECONDS
        idle = [one for one in self._open.values() if not one.is_busy and one.used < since]
        if idle:
            self.end(min(idle, key=lambda one: one.used))
        return bool(idle)


def session_id() -> str:
    return secrets.token_urlsafe(9)
