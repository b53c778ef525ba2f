"""Behaviour that differs from that of an earlier release. A process is warned once, when it takes effect."""

from __future__ import annotations

import logging
from typing import Literal

Code = Literal[
    "JOB_STEP_BLOCKS",
    "MAIL_HELD",
    "MAIL_ENDED",
]

_TEXTS: dict[Code, str] = {
    "JOB_STEP_BLOCKS": "a plain step runs in the event loop and blocks the tasks beside it; pass"
    " parallel_steps=True to the worker to give such steps threads, or False to accept this",
    "MAIL_HELD": "a mail of a dropped reader is not delivered again while the program has a reference to it;"
    " call its ack() or release(), or close the reader",
    "MAIL_ENDED": "release() has no effect on a mail that was acknowledged or refused; end it once",
}

_given: set[Code] = set()


def is_given(code: Code) -> bool:
    return code in _given


def warn_once(code: Code) -> None:
    if code not in _given:
        _given.add(code)
        logging.getLogger("myelin").warning("%s: %s", code, _TEXTS[code])
