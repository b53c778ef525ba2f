"""Myelin for OpenAI Agents (docs/frameworks/openai-agents.md): a remote agent as a tool, and an agent as a
worker."""

from __future__ import annotations

import contextlib
import json
from collections.abc import AsyncGenerator
from typing import Any

from agents import FunctionTool, Runner

from ._job_tool import JobTool, ToolError, as_text
from ._provider_errors import provider_errors
from ._queue_contracts import Queue
from .agent import Agent
from .running_job import RunningJob

__all__ = ["job_tool", "stream_answer"]


def job_tool(
    agent: Agent, queue: Queue, *, description: str, at: str | None = None, name: str | None = None
) -> FunctionTool:
    """Returns a tool that submits a job and gives its result. Cancelling the run cancels the job, and the
    next attempt of an enclosing job finds it again. The framework has no events for the progress of a tool.

    :param queue: a name, for which the model passes a text, or a contract, which gives the tool its schema.
    :param description: tells the model what the tool does.
    :param at: where the queue lives.
    :param name: the name of the tool. The default is that of the queue.
    """
    tool = JobTool(agent, queue, at, name)

    async def call(ctx: Any, text: str) -> str:
        try:
            arguments = json.loads(text or "{}")
        except ValueError:
            arguments = None
        if not isinstance(arguments, dict):
            return f"The tool {tool.name} needs a JSON object as its arguments."
        try:
            return as_text(await tool.call(arguments, position=ctx.usage.requests))
        except ToolError as error:
            return str(error)

    # The strict mode refuses schemas that contracts allow, such as a field that is a dict.
    return FunctionTool(tool.name, description, tool.schema, call, strict_json_schema=False)


async def stream_answer(job: RunningJob, agent: Any, input: Any, **options: Any) -> AsyncGenerator[str]:
    """Return this from a handler. It runs the agent, yields the model's text as parts of the job, and makes
    the final output its result. A final error of the provider is not retried, and its ``Retry-After`` counts.

    :param options: those of ``Runner.run_streamed``, such as ``context`` and ``session``.
    """
    answer = Runner.run_streamed(agent, input, **options)
    async with provider_errors(job), contextlib.aclosing(answer.stream_events()) as events:
        try:
            async for event in events:
                if event.type == "raw_response_event" and event.data.type == "response.output_text.delta":
                    yield event.data.delta
        except GeneratorExit:
            # The run has a task of its own, and closing its events would wait for that.
            answer.cancel()
            raise
    job.set_result(answer.final_output)
