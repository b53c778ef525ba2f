"""For a coordinator without streams of weights, those that do not fit one message travel in pieces, each with
its place in the file as ``term``."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from .errors import MyelinError

if TYPE_CHECKING:
    from .agent import Agent

# How long a message with weights may take on a slow line.
SECONDS = 600
_MESSAGE_BYTES_MAX = (16 << 20) - (64 << 10)
_PIECE_BYTES = 4 << 20
_MODEL_BYTES_MAX = 1 << 31


def possible_size(size: Any) -> int:
    if not isinstance(size, int | float) or not 0 < size <= _MODEL_BYTES_MAX:
        raise MyelinError("LEARNING_TASK_INVALID", "a task has weights of an impossible size", "protocol")
    return int(size)


def printable(text: str) -> str:
    """The text is the coordinator's."""
    return "".join(sign if sign.isprintable() else " " for sign in text[:2000])


async def fetch(agent: Agent, coordinator: str, size: Any) -> bytearray | None:
    """Returns the weights of the present task. None if the round has gone on without this worker."""
    file, size = bytearray(), possible_size(size)
    while len(file) < size:
        answer = await _ask(agent, coordinator, "get-piece", len(file), b"")
        if answer["action"] != "piece" or not answer["body"]:
            return None
        file += answer["body"]
    return file


async def send_ahead(agent: Agent, coordinator: str, file: memoryview) -> bytes | None:
    """Sends what does not fit the message of an update, and returns the rest. None if it is too late."""
    at = 0
    while len(file) - at > _MESSAGE_BYTES_MAX:
        answer = await _ask(agent, coordinator, "put-piece", at, bytes(file[at : at + _PIECE_BYTES]))
        if answer["action"] != "stored":
            return None
        at += _PIECE_BYTES
    return bytes(file[at:])


async def _ask(agent: Agent, coordinator: str, action: str, at: int, body: bytes) -> Any:
    question = {"action": action, "term": at, "body": body}
    try:
        return (await agent.request(coordinator, "coordination", question, timeout=SECONDS)).value
    except MyelinError as error:
        if error.code != "FABRIC_HANDLER_REFUSED":
            raise
        raise MyelinError("LEARNING_WEIGHTS_INVALID", error.message, "usage") from error
