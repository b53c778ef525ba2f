"""``NeuralComm``, ``SecureChannel`` and ``SwarmNetwork``: agents under the names of a neural
communication library. ``myelin.Agent`` offers all that they do, and more."""

from __future__ import annotations

import asyncio
import hashlib
import logging
import os
import tempfile
from base64 import urlsafe_b64encode
from collections.abc import AsyncIterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from .agent import Agent
from .channels import next_in
from .errors import MyelinError
from .messages import Message
from .swarm_network import SwarmNetwork

__all__ = ["NeuralComm", "SecureChannel", "SwarmNetwork"]

log = logging.getLogger("myelin")

_LISTEN = {
    "tcp": "/ip4/0.0.0.0/tcp/0",
    "websocket": "/ip4/0.0.0.0/tcp/0/ws",
    "quic": "/ip4/0.0.0.0/udp/0/quic-v1",
}
_CIPHERS = {
    "chacha20_poly1305": "chacha20-poly1305",
    "aes_256_gcm": "aes-256-gcm",
    "auto": None,
}
_DISCOVERY = ("mdns", "static")
_UNREAD_MAX = 256
_TYPES = ("data", "task-assignment", "status-update", "neural-update", "coordination")


class NeuralComm:
    """An agent that finds others in the local network.

    ::

        async with NeuralComm(transport="tcp", encryption="chacha20_poly1305", discovery="mdns") as comm:
            response = await comm.send_message(
                target="agent_123", message_type="task_assignment", payload=task
            )
            async for message in comm.message_stream():
                print(message.type, message.value)

    :param transport: ``tcp``, ``websocket`` or ``quic``. Without the package for QUIC, ``quic``
        falls back to TCP.
    :param encryption: the only cipher that is accepted; ``auto`` takes the fastest.
    :param discovery: ``mdns`` finds your other agents on this machine and in the local network;
        ``static`` only reaches the agents that you name.
    """

    def __init__(
        self,
        transport: str = "tcp",
        encryption: str = "auto",
        discovery: str = "mdns",
        *,
        home: str | os.PathLike[str] | None = None,
        name: str | None = None,
        settings: Mapping[str, Any] | None = None,
    ) -> None:
        listen = _chosen("transport", transport, _LISTEN)
        cipher = _chosen("encryption", encryption, _CIPHERS)
        _chosen("discovery", discovery, dict.fromkeys(_DISCOVERY))
        ciphers = {} if cipher is None else {"session.ciphers": cipher}
        options: dict[str, Any] = {"name": name, "mesh": discovery == "mdns"}
        self._make = partial(Agent, home, settings={**ciphers, **(settings or {})}, **options)
        self.agent = self._make(listen=listen)
        """The agent behind it."""

    async def __aenter__(self) -> NeuralComm:
        try:
            await self.agent.start()
        except MyelinError as error:
            if error.data.get("code") != "TRANSPORT_UNAVAILABLE":
                raise
            log.warning("QUIC is not installed, so the agent uses TCP")
            self.agent = self._make(listen=_LISTEN["tcp"])
            await self.agent.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.agent.close()

    async def send_message(
        self, target: str, message_type: str, payload: Any = b"", *, timeout: float | None = None
    ) -> Message:
        """Sends a message and returns the answer of the target. Its payload is empty if the target has
        handled the message and has nothing to say."""
        return await self.agent.request(target, message_type, payload, timeout=timeout)

    async def message_stream(self, *types: str) -> AsyncIterator[Message]:
        """What other agents send, of these types or of those that every agent knows. A message is
        answered when it has arrived here. Senders wait while many are unread."""
        arrived: asyncio.Queue[Message] = asyncio.Queue(_UNREAD_MAX)
        channels = [await self.agent.handle(type, arrived.put) for type in types or _TYPES]
        try:
            while True:
                yield await next_in(arrived, channels[0].link)
        finally:
            for channel in channels:
                await self.agent.remove(channel)


class SecureChannel:
    """A channel between agents that have the same secret, and that nobody else can join.

    ::

        async with SecureChannel(local_identity="agent_456", encryption_key=key) as channel:
            await channel.send("agent_123", b"hello")
            message = await channel.receive()

    Each agent has an identity of its own, and sessions with keys of their own. The secret only
    decides who belongs to the channel.
    """

    def __init__(
        self,
        local_identity: str,
        encryption_key: bytes,
        *,
        home: str | os.PathLike[str] | None = None,
        settings: Mapping[str, Any] | None = None,
    ) -> None:
        if len(encryption_key) < 16:
            raise ValueError("encryption_key has fewer than 16 bytes, so it could be guessed")
        self._key = _mesh_key(encryption_key)
        self._folder: tempfile.TemporaryDirectory[str] | None = None
        self._options = {"home": home, "name": local_identity, "settings": settings}
        self.agent: Agent | None = None
        # A sender waits while this is full.
        self._arrived: asyncio.Queue[Message] = asyncio.Queue(_UNREAD_MAX)

    async def __aenter__(self) -> SecureChannel:
        # The file is readable only by this user, and exists only as long as the channel.
        self._folder = tempfile.TemporaryDirectory(prefix="myelin-")
        folder = Path(self._folder.name)
        file = folder / "mesh.key"
        file.touch(0o600)
        file.write_text(self._key + "\n")
        options = {**self._options, "home": self._options["home"] or folder / "home"}
        self.agent = Agent(mesh=file, **options)  # type: ignore[arg-type]
        try:
            await self.agent.start()
            self._handling = await self.agent.handle("secure-channel", self._arrived.put)
        except BaseException:
            await self.__aexit__()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        if self.agent is not None:
            await self.agent.close()
        if self._folder is not None:
            self._folder.cleanup()

    async def send(self, to: str, payload: Any, *, timeout: float = 30) -> None:
        """Returns when the other side has the message. The other side is found by its identity,
        which can take some seconds after both have started."""
        agent = self._open()
        deadline = asyncio.get_running_loop().time() + timeout
        while True:
            try:
                left = deadline - asyncio.get_running_loop().time()
                return await agent.send(
                    to, "secure-channel", payload, delivery="at-least-once", ttl=max(left, 0.1)
                )
            except MyelinError as error:
                # Nobody has this name yet.
                if (
                    error.code not in ("NODE_PEER", "FABRIC_PEER_UNKNOWN")
                    or asyncio.get_running_loop().time() > deadline
                ):
                    raise
                await asyncio.sleep(0.1)

    async def receive(self, timeout: float | None = None) -> Message | None:
        """The next message, or None if there is none in time."""
        self._open()
        try:
            return await asyncio.wait_for(next_in(self._arrived, self._handling.link), timeout)
        except asyncio.TimeoutError:
            return None

    def _open(self) -> Agent:
        if self.agent is None:
            raise RuntimeError("the channel is closed; open it with: async with channel")
        return self.agent


def _chosen(option: str, value: str, choices: Mapping[str, Any]) -> Any:
    if value not in choices:
        raise ValueError(f"{option} must be one of {', '.join(choices)}, not {value!r}")
    return choices[value]


def _mesh_key(secret: bytes) -> str:
    """The text of a mesh key (spec/session-protocol.md) whose seed is derived from the secret."""
    seed = hashlib.sha256(b"myelin secure channel 1" + secret).digest()
    body = b"\x01" + seed
    checksum = hashlib.sha256(body).digest()[:4]
    return "myelin-mesh-" + urlsafe_b64encode(body + checksum).decode().rstrip("=")
