"""Behaviour that differs from that of an earlier release. A process is warned once, when it takes effect."""

from __future__ import annotations

import logging
from typing import Literal

Code = Literal[
    "JOB_STEP_REPEATED",
    "JOB_CAUSE_COPIED",
    "JOB_STEP_UNSTORABLE",
    "JOB_STEP_OVERTAKEN",
    "JOB_STEP_CANCELLED",
    "JOB_STEP_BLOCKS",
    "JOB_RUN_KEPT",
    "JOB_NOT_AWAITED",
    "MAIL_HELD",
    "MAIL_ENDED",
]

_LEGACY = ". Pass legacy_steps=True to the worker for the earlier rules, or False for these"

_TEXTS: dict[Code, str] = {
    "JOB_STEP_REPEATED": "a step that has failed is tried up to five times before its handler gets the error;"
    " give the step or the job the option attempts" + _LEGACY,
    "JOB_CAUSE_COPIED": "the __cause__ of a failed step is a stored copy, which lacks the class or a field of"
    " the exception; test its class_names and plain fields" + _LEGACY,
    "JOB_STEP_UNSTORABLE": "a value that cannot be stored has failed only its step, so the handler can catch"
    " that and continue" + _LEGACY,
    "JOB_STEP_OVERTAKEN": "a wait has ended while a step was running, and the handler has continued before"
    " the end of that step" + _LEGACY,
    "JOB_STEP_CANCELLED": "a step that an earlier run has cancelled does not run again, and raises"
    " TimeoutError" + _LEGACY,
    "JOB_STEP_BLOCKS": "a plain step runs in the event loop and blocks the tasks beside it; pass"
    " parallel_steps=True to the worker to give such steps threads, or False to accept this",
    "JOB_RUN_KEPT": "a run with many steps is kept in memory while its job sleeps, so its with and finally"
    " wait, and its handler may not begin again; pass keep_runs=0 to the worker to prevent that, or a time"
    " to accept it",
    "JOB_NOT_AWAITED": "a handler has ended before one of its steps or waits had succeeded, and that call is"
    " dropped; await each of them",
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
