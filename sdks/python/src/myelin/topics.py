"""Retained topics, from which a reader resumes after a restart
(docs/guides/messages/topics.md#retain-a-topic)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Literal

from . import _frames as f
from ._calls import given, milliseconds
from ._queues import Inbox, open_queue
from .methods import Methods

if TYPE_CHECKING:
    from . import method_types as t
    from .agent import Agent


class Topics:
    """``agent.topics``"""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._methods = Methods(lambda: agent.link)

    async def retain(self, topic: str, *, keep: float | None = None, bytes_max: int | None = None) -> None:
        """From now on, and after restarts, stores what this agent publishes under a topic or a prefix.
        ``keep`` is in seconds. The defaults are seven days and 256 MiB."""
        await self._methods.topic_retain(topic=topic, keep_ms=milliseconds(keep), bytes_max=bytes_max)

    async def inbox(
        self,
        topic: str,
        *,
        sender: str | None = None,
        name: str | None = None,
        after: int | Literal["now"] | None = None,
        attempts_max: int | None = None,
        dead_letters: bool = False,
    ) -> Inbox:
        """Reads what ``sender`` has retained, from the cursor that is stored under ``name``. A loop
        acknowledges each publication when it asks for the next one."""
        options = given(name=name, after=after, attemptsMax=attempts_max, **{"from": sender})
        options["deadLetters"] = dead_letters
        return await open_queue(self._agent, f.READ, options, topic, f.TOPIC_FLAG)

    async def retained(self) -> t.TopicListResult:
        """Lists the topics that this agent retains, and its readers."""
        return await self._methods.topic_list()

    async def forget(self, topic: str, *, reader: str | None = None) -> None:
        """Stops retaining a topic and deletes it. With ``reader``, only its cursors and dead letters."""
        await self._methods.topic_forget(topic=topic, reader=reader)
