"""What a forked process inherits of an agent. It has copies of the objects and descriptors, but not the
threads, and all that it reads or writes there would be missing in its parent."""

from __future__ import annotations

import contextlib
import os
import weakref
from typing import Protocol, TypeVar

from .errors import AgentGone


class Inherited(Protocol):
    def forked(self) -> None:
        """Called in the child. It must not take a lock, and must not touch an event loop."""


class _File(Protocol):
    def fileno(self) -> int: ...


File = TypeVar("File", bound=_File)

_files: weakref.WeakSet[_File] = weakref.WeakSet()
_watched: weakref.WeakSet[Inherited] = weakref.WeakSet()
# Finalizers would act on the parent's event loop, whose selector the child shares.
_kept: list[object] = []


def watch(inherited: Inherited) -> None:
    _watched.add(inherited)


def keep(*inherited: object) -> None:
    """Keeps objects of the parent from being collected in the child."""
    _kept.extend(inherited)


def own(file: File) -> File:
    """Keeps a socket or pipe from children, whose copies would hide the end of this process."""
    _files.add(file)
    return file


def error() -> AgentGone:
    return AgentGone(
        "the agent belongs to the process from which this one was forked; "
        "call start() again in this process, or make a new Agent here"
    )


def _in_child() -> None:
    for file in list(_files):
        # The number stays taken, since the object still owns it. One that is closed has none.
        with contextlib.suppress(OSError, ValueError), open(os.devnull, "r+b", buffering=0) as nothing:
            os.dup2(nothing.fileno(), file.fileno(), inheritable=False)
    for inherited in list(_watched):
        inherited.forked()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_in_child)
