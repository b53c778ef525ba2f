"""The exception of a job's handler or step, as the job keeps it."""

from __future__ import annotations

import traceback
from types import TracebackType

from .errors import Refused

_REASON_CHARACTERS_MAX = 2000
_STACK_CHARACTERS_MAX = 4000
_CAUSES_MAX = 8


def reason_of(error: BaseException, *, with_causes: bool = True) -> str:
    """The class and text of the exception and of its causes. A refusal has only its own words."""
    chain = chain_of(error) if with_causes and not isinstance(error, Refused) else [error]
    return _storable("; caused by ".join(map(_text, chain))[:_REASON_CHARACTERS_MAX])


def chain_of(error: BaseException) -> list[BaseException]:
    """The exception and its causes."""
    chain = [error]
    while len(chain) <= _CAUSES_MAX:
        last = chain[-1]
        cause = last.__cause__ if last.__suppress_context__ else last.__context__
        if cause is None:
            # A task group has its causes as members.
            members = getattr(last, "exceptions", None)
            cause = members[0] if isinstance(members, tuple) and members else None
        if not isinstance(cause, BaseException) or any(cause is one for one in chain):
            break
        chain.append(cause)
    return chain


def message_of(error: BaseException) -> str:
    try:
        return _storable(str(error)[:_REASON_CHARACTERS_MAX])
    except Exception:
        return ""


def frames_of(error: BaseException) -> TracebackType | None:
    """The traceback from the handler or step on."""
    frames = error.__traceback__
    while frames is not None and frames.tb_frame.f_globals.get("__package__") == __package__:
        frames = frames.tb_next
    return frames


def stack_of(error: BaseException) -> str:
    """Of a long traceback, the end says most."""
    # A long message must not push the frames out.
    pieces = traceback.format_exception(type(error), error, frames_of(error))
    most = _STACK_CHARACTERS_MAX // 4
    text = "".join(piece if len(piece) <= most else f"{piece[:most]}...\n" for piece in pieces)
    return _storable(text.rstrip()[-_STACK_CHARACTERS_MAX:])


def _text(error: BaseException) -> str:
    name, text = type(error).__name__, message_of(error)
    if text and not isinstance(error, Refused):
        text = f"{name}: {text}"
    return text or name


def _storable(text: str) -> str:
    return text.encode(errors="replace").decode()
