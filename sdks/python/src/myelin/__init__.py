"""Agents that identify themselves, find each other and talk, end-to-end encrypted and post-quantum.

::

    import asyncio, myelin

    async def main():
        async with myelin.Agent(name="alice") as alice:
            print(alice.id)

    asyncio.run(main())
"""

from ._msgpack import Extension
from ._queues import Inbox
from .agent import Agent
from .channels import Reader, Reply, Stream, Topic
from .contracts import Contract, contract
from .errors import AgentGone, MyelinError, Refused
from .groups import Group
from .history import HistoryEntry
from .job import Job, JobEvent, JobStatus, SignedResult
from .locks import LockLost
from .messages import Gap, Mail, Message, Publication, TopicGap
from .neural_comm import NeuralComm, SecureChannel, SwarmNetwork
from .payloads import Text
from .records import BroadcastOutcome, DeadLetter, Health, MailReceipt, Peer, TrustEntry
from .running_job import RunningJob
from .signals import Signal
from .vaults import Vault
from .workers import Worker

__all__ = [
    "Agent",
    "AgentGone",
    "BroadcastOutcome",
    "Contract",
    "DeadLetter",
    "Extension",
    "Gap",
    "Group",
    "Health",
    "HistoryEntry",
    "Inbox",
    "Job",
    "JobEvent",
    "JobStatus",
    "LockLost",
    "Mail",
    "MailReceipt",
    "Message",
    "MyelinError",
    "NeuralComm",
    "Peer",
    "Publication",
    "Reader",
    "Refused",
    "Reply",
    "RunningJob",
    "SecureChannel",
    "Signal",
    "SignedResult",
    "Stream",
    "SwarmNetwork",
    "Text",
    "Topic",
    "TopicGap",
    "TrustEntry",
    "Vault",
    "Worker",
    "contract",
]
