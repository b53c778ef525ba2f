"""Warnings that a process gets once."""

from __future__ import annotations

import logging
from typing import Literal

Code = Literal["JOB_STEP_BLOCKS"]

_TEXTS: dict[Code, str] = {
    "JOB_STEP_BLOCKS": "a plain step runs in the event loop and blocks the tasks beside it; pass"
    " parallel_steps=True to the worker to give such steps threads, or False to accept this",
}

_given: set[Code] = set()


def is_given(code: Code) -> bool:
    return code in _given


def warn_once(code: Code) -> None:
    if code not in _given:
        _given.add(code)
        logging.getLogger("myelin").warning("%s: %s", code, _TEXTS[code])
