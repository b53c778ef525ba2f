"""Applies a contract to sent and received messages (docs/guides/messages/contracts.md)."""

from __future__ import annotations

import contextlib
import json
import logging
from collections.abc import AsyncGenerator
from typing import TYPE_CHECKING, Any

from . import payloads
from .contracts import Contract, Side, _Misfit
from .errors import MyelinError

if TYPE_CHECKING:
    from .messages import Message

NO_VALUE: Any = b""
"""The default of a payload."""


def name_of(type: str | Contract[Any, Any]) -> str:
    return payloads.type_name(type if isinstance(type, str) else type.name)


def contract_of(type: str | Contract[Any, Any] | None) -> Contract[Any, Any] | None:
    return type if isinstance(type, Contract) else None


def outgoing(type: str | Contract[Any, Any], value: Any) -> tuple[str, Any]:
    """The name of a type, and the value to send. Raises ``FABRIC_PAYLOAD`` if a contract refuses it."""
    if isinstance(type, str):
        return payloads.type_name(type), value
    try:
        return name_of(type), _encoded(type, "input", None if value is NO_VALUE else value)
    except _Misfit as error:
        raise MyelinError("FABRIC_PAYLOAD", str(error), "usage") from None


def parse_input(contract: Contract[Any, Any], message: Message, *, is_awaited: bool) -> None:
    """Gives a message its parsed value. Raises ``Refused``, and logs that if the sender does not learn it."""
    message._contract = contract
    try:
        _parse(contract, "input", message)
    except _Misfit as error:
        if not is_awaited:
            _report(contract, "input", error)
        raise


def checked_answer(message: Message, result: Any) -> Any:
    """What to send for the result of a handler. Raises ``Refused``."""
    contract = message._contract
    if contract is None or not message.is_request:
        return result
    try:
        encoded = _encoded(contract, "output", result)
    except _Misfit as error:
        _report(contract, "output", error)
        raise
    return None if result is None and not message.is_streamed else encoded


def parse_answer(type: str | Contract[Any, Any], answer: Message) -> Message:
    """Gives an answer its parsed value. Raises ``FABRIC_PAYLOAD``."""
    if not isinstance(type, str):
        try:
            _parse(type, "output", answer)
        except _Misfit as error:
            raise MyelinError("FABRIC_PAYLOAD", str(error), "protocol") from None
    return answer


def parse_answers(
    type: str | Contract[Any, Any], parts: AsyncGenerator[Message, None]
) -> AsyncGenerator[Message, None]:
    async def parsed() -> AsyncGenerator[Message, None]:
        async with contextlib.aclosing(parts):
            async for part in parts:
                yield parse_answer(type, part)

    return parts if isinstance(type, str) else parsed()


def _encoded(contract: Contract[Any, Any], side: Side, value: Any) -> Any:
    sent = contract._dump(side, value)
    # Other types send text and None without JSON.
    is_bare = sent is None or isinstance(sent, str)
    return json.dumps(sent).encode() if is_bare else sent


def _parse(contract: Contract[Any, Any], side: Side, message: Message) -> None:
    try:
        value = message.value if message.buffer else None
    except ValueError, RecursionError:
        raise contract._misfit(side, "it is not JSON") from None
    vars(message)["value"] = contract._parse(side, value)


def _report(contract: Contract[Any, Any], side: Side, error: _Misfit) -> None:
    """Peers decide how many refusals there are, so only the first one is logged."""
    if side not in contract._reported:
        contract._reported.add(side)
        logging.getLogger("myelin").warning("%s; further refusals are not reported", error)
