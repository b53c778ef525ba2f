"""The channel of an inbox that the program has dropped while it still works on a mail from there."""

from __future__ import annotations

import contextlib
import weakref
from collections.abc import Collection, Iterable

from . import _frames as f
from ._link import Link
from ._warnings import warn_once
from .messages import Mail


class HeldMail:
    """Takes no further mail, and closes when each mail that the program has is ended or dropped."""

    def __init__(self, link: Link, id: int, taken: Iterable[tuple[Mail, int]]) -> None:
        self.id = id
        self.types: dict[int, str] = {}
        """Of the mails that it holds, by their numbers."""
        self._link = link
        link.add_channel(id, self)
        link.tell(f.head(f.CANCEL, id))
        for mail, number in taken:
            self.types[number] = mail.type
            ending = weakref.finalize(mail, self._end_soon, number)
            ending.atexit = False
            mail._ended = ending

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        Mail(peer, type, options, payload, number, self._link).release()

    def ended(self, error: Exception | None) -> None:
        self.types.clear()

    def _end_soon(self, number: int) -> None:
        """The collector may call this in any thread, and after the loop has closed."""
        self.types.pop(number, None)
        if not self.types:
            with contextlib.suppress(RuntimeError):
                self._link.loop.call_soon_threadsafe(self._link.close_channel, self.id)


def warn_of_held_mail(link: Link, types: Collection[str]) -> None:
    """For a new reader of these types, or of all, which will not get that mail."""
    held = [
        one for channel in link.channels if isinstance(channel, HeldMail) for one in [*channel.types.values()]
    ]
    if any(not types or one in types for one in held):
        warn_once("MAIL_HELD")
