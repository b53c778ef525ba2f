"""The reviewer: a Pydantic AI agent on another machine, which needs no open port."""

import asyncio
import sys
from collections.abc import AsyncIterator

import myelin
from myelin.pydantic_ai import MyelinDurability
from pydantic_ai import Agent
from pydantic_ai.messages import ModelMessage
from pydantic_ai.models.function import AgentInfo, FunctionModel


async def stand_in(_messages: list[ModelMessage], _info: AgentInfo) -> AsyncIterator[str]:
    """Stands in for a language model."""
    line = 0
    try:
        for line in range(1, 21):
            yield f"Line {line} is fine. "
            await asyncio.sleep(0.25)
    finally:
        print(f"the reviewer has ended at line {line}", flush=True)


agent = myelin.Agent("reviewer")
reviewer = Agent(FunctionModel(stream_function=stand_in), capabilities=[MyelinDurability()])


@agent.jobs.worker("review", concurrency=16)
async def review(job: myelin.RunningJob) -> str:
    return (await reviewer.run(job.input)).output


async def main() -> None:
    async with agent:
        for token in sys.argv[1:]:
            await agent.join(token)
        await agent.jobs.serve()


asyncio.run(main())
