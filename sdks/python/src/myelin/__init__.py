"""Agents that identify themselves, find each other and talk, end-to-end encrypted and post-quantum.

::

    import asyncio, myelin

    async def main():
        async with myelin.Agent(name="alice") as alice:
            print(alice.id)

    asyncio.run(main())
"""

from ._msgpack import Extension
from .agent import Agent
from .channels import Inbox, Reader, Reply, Stream, Topic
from .errors import AgentGone, MyelinError, Refused
from .groups import Group
from .locks import LockLost
from .messages import Mail, Message, Publication
from .neural_comm import NeuralComm, SecureChannel, SwarmNetwork
from .signals import Signal
from .vaults import Vault

__all__ = [
    "Agent",
    "AgentGone",
    "Extension",
    "Group",
    "Inbox",
    "LockLost",
    "Mail",
    "Message",
    "MyelinError",
    "NeuralComm",
    "Publication",
    "Reader",
    "Refused",
    "Reply",
    "SecureChannel",
    "Signal",
    "Stream",
    "SwarmNetwork",
    "Topic",
    "Vault",
]
