"""The first phase of closing: the program takes no more messages, and its running handlers and loops end."""

from __future__ import annotations

import logging

from ._child import until
from ._link import Link
from ._requests import Asked
from .errors import MyelinError
from .handling import Handling

log: logging.Logger = logging.getLogger("myelin")


def has_running_handlers(link: Link) -> bool:
    return bool(link.loop_bodies) or any(isinstance(one, Handling) and one.running for one in link.channels)


async def drain_handlers(link: Link, seconds: float, caller: object) -> None:
    """Sets the signals of the handlers, and waits for all but ``caller``, which is closing the agent.
    A signal would cut a streamed answer off, so that gets none before the end."""
    link.is_draining = True
    channels = list(link.channels)
    handlings = [one for one in channels if isinstance(one, Handling)]
    closing = MyelinError("FABRIC_CLOSED", "the agent is closing", "recoverable")
    for handling in handlings:
        link.close_channel(handling.id)
        for message in handling.running.values():
            if not message.is_streamed:
                message.signal.set(closing)
    for request in channels:
        if isinstance(request, Asked) and not request.is_streamed:
            request.ended(closing)

    def running() -> int:
        handlers = [work for one in handlings for work in one.running]
        return sum(work is not caller for work in [*handlers, *link.loop_bodies.values()])

    if not await until(lambda: running() == 0, seconds) and seconds > 0:
        log.warning("the agent closes, and %d messages have not been handled", running())
