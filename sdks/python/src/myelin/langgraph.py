"""Myelin for LangGraph (docs/frameworks/langgraph.md): a remote agent as a tool, and a graph as a worker."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import AsyncGenerator, Hashable
from typing import Any

from langchain_core.messages import AIMessage
from langchain_core.tools import BaseTool, StructuredTool, ToolException
from langgraph.prebuilt import ToolRuntime

from ._job_tool import JobTool, ToolError, as_text
from ._provider_errors import provider_errors
from ._queue_contracts import Queue
from .agent import Agent
from .running_job import RunningJob

__all__ = ["job_tool", "stream_answer"]

# LangChain would replace or drop arguments with these names.
_RESERVED = ("callbacks", "config", "run_manager", "runtime", "self")
# How many of the latest ids of tool calls are remembered. The calls of one node begin together.
_CALL_IDS_MAX = 4096


def job_tool(
    agent: Agent, queue: Queue, *, description: str, at: str | None = None, name: str | None = None
) -> BaseTool:
    """Returns a tool that submits a job, shows its parts in the stream mode ``tools``, and gives the result.
    Cancelling the run cancels the job, and a retry finds it again.

    :param queue: a name, for which the model passes a text, or a contract, which gives the tool its schema.
    :param description: tells the model what the tool does.
    :param at: where the queue lives.
    :param name: the name of the tool. The default is that of the queue.
    """
    tool = JobTool(agent, queue, at, name, _RESERVED)

    async def call(runtime: ToolRuntime = None, **arguments: Any) -> str:
        async def show(progress: dict[str, Any]) -> None:
            runtime.emit_output_delta(progress)

        try:
            if runtime is None or runtime.execution_info is None:
                return as_text(await tool.call(arguments, position=None))
            step = runtime.config["metadata"].get("langgraph_step")
            return as_text(await tool.call(arguments, position=step, identity=_identity(runtime), show=show))
        except ToolError as error:
            raise ToolException(str(error)) from error

    return StructuredTool(
        name=tool.name,
        description=description,
        args_schema=tool.schema,
        coroutine=call,
        handle_tool_error=True,
    )


async def stream_answer(
    job: RunningJob, graph: Any, input: Any, *, node: str = "model", **options: Any
) -> AsyncGenerator[str]:
    """Return this from a handler. It runs the graph, yields the model's text as parts of the job, and makes
    the text of the last message its result. A final error of the provider is not retried, and its
    ``Retry-After`` counts.

    :param node: the node whose text is streamed. The default is that of ``create_agent``.
    :param options: those of ``astream``, such as ``config`` and ``context``.
    """
    stream = graph.astream(input, stream_mode=["messages", "values"], **options)
    state = None
    async with provider_errors(job), contextlib.aclosing(stream):
        async for mode, item in stream:
            if mode == "values":
                state = item if "messages" in item else state
            elif item[1]["langgraph_node"] == node and isinstance(item[0], AIMessage) and item[0].text:
                yield str(item[0].text)
    if state is not None:
        job.set_result(str(state["messages"][-1].text))


def _identity(runtime: ToolRuntime) -> tuple[Hashable, ...]:
    """A task keeps its id when its node is retried or its thread is resumed. Calls in one task may have one
    id, but each has its own runtime."""
    task = runtime.execution_info
    call = (task.thread_id, task.checkpoint_id, task.task_id, runtime.tool_call_id)
    numbers = _numbers_of(call, task.node_first_attempt_time, task.node_attempt)
    return (*call, numbers.setdefault(id(runtime), len(numbers)))


@functools.lru_cache(maxsize=_CALL_IDS_MAX)
def _numbers_of(*_: Hashable) -> dict[int, int]:
    return {}
