"""Myelin for Pydantic AI (docs/frameworks/pydantic-ai.md): a remote agent as a tool, and an agent whose
model calls and tool calls are stored steps."""

from __future__ import annotations

import asyncio
from contextvars import Context
from dataclasses import dataclass
from typing import Any, Literal

from pydantic_ai import CustomEvent, RunContext, Tool, ToolFailed

from ._job_tool import JobTool, ToolError
from ._pydantic_ai_steps import MyelinDurability
from ._queue_contracts import Queue
from ._step_execution import current_step
from .agent import Agent

__all__ = ["JobProgressEvent", "MyelinDurability", "job_tool"]


@dataclass(kw_only=True)
class JobProgressEvent(CustomEvent, name="myelin.job_progress"):  # type: ignore[misc, call-arg]
    """A part of the job of a ``job_tool``, or a ``rewind``: keep only the first ``index`` parts."""

    kind: Literal["part", "rewind"]
    index: int
    value: Any


def job_tool(
    agent: Agent, queue: Queue, *, description: str, at: str | None = None, name: str | None = None
) -> Tool[Any]:
    """Returns a tool that submits a job, emits a ``JobProgressEvent`` for each part, and gives the result.
    Cancelling the run cancels the job, and a retry finds it again.

    :param queue: a name, for which the model passes a text, or a contract, which gives the tool its schema.
    :param description: tells the model what the tool does.
    :param at: where the queue lives.
    :param name: the name of the tool. The default is that of the queue.
    """
    tool = JobTool(agent, queue, at, name)

    async def call(ctx: RunContext[Any], /, **arguments: Any) -> Any:
        async def show(progress: dict[str, Any]) -> None:
            emitting = ctx.emit(JobProgressEvent(**progress))
            # In the context of a step, each event would be stored in its result, whose size is limited.
            is_in_step = current_step.get() is not None
            await (asyncio.create_task(emitting, context=Context()) if is_in_step else emitting)

        identity = None if ctx.run_id is None else (ctx.run_id, ctx.run_step, ctx.tool_call_id)
        try:
            return await tool.call(arguments, position=len(ctx.messages), identity=identity, show=show)
        except ToolError as error:
            raise ToolFailed(str(error)) from error

    return Tool.from_schema(call, tool.name, description, tool.schema, takes_ctx=True)
