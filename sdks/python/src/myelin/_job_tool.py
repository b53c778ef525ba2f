"""A queue as a tool for a model, apart from any framework (docs/reference/jobs.md).

Each call is one job. Its idempotency key lets a retry find that job, and no other call has the same key.
A provider's id for a tool call is neither unique nor the same in a retry, so it never is the key by itself.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import re
from collections.abc import Awaitable, Callable, Collection, Hashable
from typing import Any

from pydantic_core import to_jsonable_python

from ._attempt import current
from ._call_names import digest
from ._queue_contracts import Queue, queue_parts
from ._step_execution import current_step
from .agent import Agent
from .contracts import contract
from .errors import MyelinError
from .job import Job
from .jobs import STOP_SECONDS

log = logging.getLogger("myelin")

Show = Callable[[dict[str, Any]], Awaitable[object]]
"""Takes the ``kind``, ``index`` and ``value`` of a part or a rewind."""

# What the providers accept as the name of a tool.
_NAME_CHARACTERS_MAX = 64
_NOT_IN_NAMES = re.compile(r"[^A-Za-z0-9_-]")
# The model can react to these. Other errors fail the run, so that its retry finds the job.
_TOOL_ERRORS = {"JOB_CANCELLED", "JOB_DEAD", "JOB_INPUT", "JOB_UNKNOWN"}


class ToolError(Exception):
    """The call has no result, and the text tells the model why."""


class JobTool:
    def __init__(
        self, agent: Agent, queue: Queue, at: str | None, name: str | None, reserved: Collection[str] = ()
    ) -> None:
        """:param reserved: the names of arguments that the framework takes for itself."""
        if not isinstance(agent, Agent):
            raise TypeError("job_tool needs a myelin.Agent; that of myelin.sync would block the event loop")
        self._agent, self._at = agent, at
        self._queue_name, given = queue_parts(queue)
        if given is None or given.input is Any:
            given = contract(self._queue_name, input=str, output=Any if given is None else given.output)
        self._contract = given
        self.name = name or _NOT_IN_NAMES.sub("_", self._queue_name)[:_NAME_CHARACTERS_MAX]
        self.schema, self._is_wrapped = _schema_of(given._adapters["input"].json_schema(), reserved)

    async def call(
        self,
        arguments: dict[str, Any],
        *,
        position: int | None,
        identity: tuple[Hashable, ...] | None = None,
        show: Show | None = None,
    ) -> Any:
        """Returns the result of the job as JSON's values, or raises ``ToolError``.

        :param position: how far the run has come. It keeps a resumed run from taking an earlier result.
        :param identity: is unique among all calls of all runs, and the same when the framework retries.
        """
        if self._is_wrapped and "input" not in arguments:
            raise ToolError(f'The tool {self.name} needs the argument "input".')
        input = arguments["input"] if self._is_wrapped else arguments
        key = _key_of((self._queue_name, self._at, json.dumps(input, default=repr), position), identity)
        remote = _RemoteJob(self._agent, self._submit(input, key))
        try:
            return _as_json(await remote.follow(show))
        except MyelinError as error:
            if error.code not in _TOOL_ERRORS:
                raise
            raise ToolError(f"The tool {self.name} has no result: {error.message}") from error

    async def _submit(self, input: Any, key: str | None) -> Job:
        job = await self._agent.jobs.submit(self._contract, input, at=self._at, idempotency_key=key)
        # A run that was stopped has cancelled its job, and needs it again when it is resumed.
        if key is not None and (await job.status()).state == "cancelled":
            await job.retry()
        return job


def as_text(result: Any) -> str:
    return result if isinstance(result, str) else json.dumps(result, ensure_ascii=False)


def _schema_of(schema: dict[str, Any], reserved: Collection[str]) -> tuple[dict[str, Any], bool]:
    """The arguments of a tool are an object, so any other input is wrapped as its field ``input``."""
    shared = {"$defs": schema.pop("$defs")} if "$defs" in schema else {}
    if "$ref" in schema:
        # A recursive model is only a reference to its definition.
        schema = shared["$defs"][schema["$ref"].rpartition("/")[2]]
    if "properties" in schema and schema["properties"].keys().isdisjoint(reserved):
        return schema | shared, False
    wrapper = {"type": "object", "properties": {"input": schema}, "required": ["input"]}
    return wrapper | {"additionalProperties": False} | shared, True


def _key_of(facts: tuple[object, ...], identity: tuple[Hashable, ...] | None) -> str | None:
    if (attempt := current.get()) is None:
        return None if identity is None else f"tool-{digest(facts, identity)}"
    step = current_step.get()
    names = attempt.job._names if step is None else step.names
    return f"tool-{attempt.job.id}-{names.name(attempt.job.keeper, facts, call=identity)}"


def _as_json(value: Any) -> Any:
    return to_jsonable_python(value, bytes_mode="base64", fallback=str)


class _RemoteJob:
    """The job of one call. It is cancelled with its caller, unless that is a job which will run again."""

    def __init__(self, agent: Agent, submitting: Awaitable[Job]) -> None:
        attempt = current.get()
        self._signal = None if attempt is None else attempt.job.signal
        # The job may be stored although its caller has left, and only the answer has its id.
        self._submitting = asyncio.ensure_future(submitting)
        self._submitting.add_done_callback(lambda task: task.cancelled() or task.exception())
        self._stopping: asyncio.Future[None] | None = None
        # A framework need not wait for a tool that it has cancelled, so the agent does before it closes.
        self._open_calls = agent.jobs._tool_calls
        self._open_calls.add(self.stop)

    async def follow(self, show: Show | None) -> Any:
        try:
            job = await asyncio.shield(self._submitting)
            if show is not None:
                async with contextlib.aclosing(job.events()) as events:
                    async for event in events:
                        await show({"kind": event.kind, "index": event.index, "value": _as_json(event.value)})
            return await job.result()
        except asyncio.CancelledError:
            await asyncio.wait({self.stop()}, timeout=STOP_SECONDS)
            raise
        finally:
            if self._stopping is None:
                self._open_calls.discard(self.stop)

    def stop(self) -> asyncio.Future[None]:
        if self._stopping is None:
            reason = None if self._signal is None else self._signal.reason
            is_needed_again = reason is not None and reason.code != "JOB_CANCELLED"
            self._stopping = asyncio.ensure_future(asyncio.sleep(0) if is_needed_again else self._cancel())
            self._stopping.add_done_callback(lambda _: self._open_calls.discard(self.stop))
        return self._stopping

    async def _cancel(self) -> None:
        try:
            await (await self._submitting).cancel()
        except MyelinError as error:
            if error.code not in _TOOL_ERRORS:
                log.warning("the job of a stopped tool call may still run: %s", error)
