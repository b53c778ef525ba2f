"""A worker to be killed. It prints each call of its model and tools, and with ``hang`` it stops in the middle
of its answer."""

import asyncio
import sys

from pydantic_ai import Agent
from pydantic_ai.models.function import DeltaToolCall, FunctionModel

import myelin
from myelin.pydantic_ai import MyelinDurability, job_tool

home, queue, remote_queue, mode = sys.argv[1:]


async def stream(messages, _):
    turn = len(messages) // 2
    print("model", turn, flush=True)
    if turn == 0:
        yield "Let me see. "
        yield {1: DeltaToolCall("look_up", "{}", tool_call_id="call_0")}
    elif turn == 1:
        yield {0: DeltaToolCall("review", '{"input": "draft"}', tool_call_id="call_0")}
    else:
        yield "It is "
        if mode == "hang":
            await asyncio.Event().wait()
        yield messages[-1].parts[0].content


def look_up() -> str:
    print("tool", flush=True)
    return "found"


bob = myelin.Agent(home)
tools = [look_up, job_tool(bob, remote_queue, name="review", description="Ask the reviewer.")]
agent = Agent(FunctionModel(stream_function=stream), tools=tools, capabilities=[MyelinDurability()])


@bob.jobs.worker(queue)
async def chat(job):
    return (await agent.run(job.input)).output


asyncio.run(bob.jobs.serve())
