"""What a forked process inherits of an agent. It has copies of the objects and descriptors, but not the
threads, and all that it reads or writes there would be missing in its parent."""

from __future__ import annotations

import os
import weakref
from typing import Protocol

from .errors import AgentGone


class Inherited(Protocol):
    def forked(self) -> None:
        """Called in the child. It must not take a lock, and must not touch an event loop."""


_watched: weakref.WeakSet[Inherited] = weakref.WeakSet()
# Finalizers would act on the parent's event loop, whose selector the child shares.
_kept: list[object] = []


def watch(inherited: Inherited) -> None:
    _watched.add(inherited)


def keep(*inherited: object) -> None:
    """Keeps objects of the parent from being collected in the child."""
    _kept.extend(inherited)


def release(descriptor: int) -> None:
    """Lets go of what a descriptor refers to. Its number stays taken, since an object still owns it."""
    if descriptor >= 0:
        nothing = os.open(os.devnull, os.O_RDWR)
        os.dup2(nothing, descriptor, inheritable=False)
        os.close(nothing)


def error() -> AgentGone:
    return AgentGone(
        "the agent belongs to the process from which this one was forked; "
        "call start() again in this process, or make a new Agent here"
    )


def _in_child() -> None:
    for inherited in list(_watched):
        inherited.forked()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_in_child)
