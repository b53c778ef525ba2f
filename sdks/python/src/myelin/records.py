"""What the agent says about peers, mail and itself. These are plain dictionaries with the keys of the
commands' ``--json``, and a later version can add keys. Times are Unix time in milliseconds."""

from __future__ import annotations

from typing import Literal, TypedDict


class Peer(TypedDict):
    """An agent with an open session. Unless ``isNameGiven``, its name is what it calls itself."""

    agent: str
    name: str
    roles: list[str]
    direction: Literal["in", "out"]
    transport: str
    remoteAddress: str
    security: str
    messagesSent: int
    messagesReceived: int
    bytesSent: int
    bytesReceived: int
    isNameGiven: bool


class MailReceipt(TypedDict):
    """Says how far a mail has come. ``myelin receipt verify`` checks ``encoded``."""

    level: Literal["sent", "stored", "delivered", "read"]
    id: str
    signer: str
    atMs: int
    encoded: str


class Undelivered(TypedDict):
    agent: str
    reason: str


class BroadcastOutcome(TypedDict):
    """The ids of the peers whose sessions have taken the message, and the others with the reason."""

    delivered: list[str]
    failed: list[Undelivered]


class _HealthLine(TypedDict):
    about: str
    state: Literal["ok", "warning", "fault"]
    says: str


class HealthLine(_HealthLine, total=False):
    check: str
    mend: str
    figures: dict[str, float]


class Health(TypedDict):
    """``state`` is that of the worst line."""

    state: Literal["ok", "warning", "fault"]
    lines: list[HealthLine]


class DeadLetter(TypedDict):
    """Mail that has ended unhandled. This agent has sent it if ``side`` is ``out``."""

    number: int
    side: Literal["in", "out"]
    peer: str
    reason: str
    atMs: int
    type: str
    id: str
    bytes: int


class _TrustEntry(TypedDict):
    agent: str
    roles: list[str]
    source: str
    addedMs: int


class TrustEntry(_TrustEntry, total=False):
    """An agent that may connect. You have given it ``name``, and it calls itself ``ownName``."""

    name: str
    isNameGiven: bool
    ownName: str
    postQuantum: dict[str, str]


class TrustRemoval(TypedDict):
    """The agent still takes part in what ``remaining`` lists, and may in what ``unchecked`` lists. With
    ``isConfigured``, the setting ``peers`` still names it."""

    entry: TrustEntry
    isConfigured: bool
    ended: list[dict[str, str]]
    remaining: list[dict[str, str]]
    unchecked: list[dict[str, str]]
