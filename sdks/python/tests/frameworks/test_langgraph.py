"""The tool and the worker for LangGraph."""

import asyncio
from typing import Any

from langchain.agents import create_agent
from langchain_core.exceptions import ContextOverflowError
from langchain_core.language_models import BaseChatModel
from langchain_core.language_models.chat_models import agenerate_from_stream
from langchain_core.messages import AIMessage, AIMessageChunk
from langchain_core.outputs import ChatGenerationChunk
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from langgraph.types import RetryPolicy

from myelin.langgraph import job_tool, stream_answer

from ..fake_door import PATIENCE, soon
from ..job_case import JobCase
from .framework_case import FrameworkTests, ask_once


class Model(BaseChatModel):
    script: Any
    tool: str
    _llm_type = "scripted"

    def bind_tools(self, *_, **__):
        return self

    def _generate(self, *_, **__):
        raise NotImplementedError

    async def _agenerate(self, messages, *_, **__):
        return await agenerate_from_stream(self._astream(messages))

    async def _astream(self, messages, *_, **__):
        turn = messages[max(at for at, message in enumerate(messages) if message.type == "human") :]
        calls = []
        async for item in self.script([message.text for message in turn if message.type == "tool"]):
            if isinstance(item, str):
                yield ChatGenerationChunk(message=AIMessageChunk(item))
            else:
                calls.append({"name": self.tool, "args": item, "id": f"call_{len(calls) + len(turn) // 2}"})
        yield ChatGenerationChunk(message=AIMessageChunk("", tool_calls=calls, chunk_position="last"))


class LangGraph(FrameworkTests, JobCase):
    job_tool = job_tool

    def build(self, script, tool, **options):
        return create_agent(Model(script=script, tool=tool.name), [tool], **options)

    async def ask(self, graph, **options):
        return (await graph.ainvoke({"messages": "hi"}, **options))["messages"][-1].text

    def handler(self, graph):
        async def handle(job):
            return stream_answer(job, graph, {"messages": job.input})

        return handle

    def schema_of(self, tool):
        return tool.args_schema

    async def test_parts_are_deltas_of_the_tool(self):
        stream = self.build(ask_once, self.tool).astream({"messages": "hi"}, stream_mode="tools")
        deltas = [event["delta"] async for event in stream if event["event"] == "tool-output-delta"]
        self.assertEqual(deltas, [{"kind": "part", "index": 0, "value": "reading"}])

    async def test_a_retried_node_finds_its_jobs_although_their_calls_have_one_id(self):
        tools, errors = ToolNode([self.tool]), []

        async def flaky(state):
            update = await tools.ainvoke(state)
            if errors:
                raise errors.pop()
            return update

        builder = StateGraph(MessagesState).add_node(
            flaky, retry_policy=RetryPolicy(initial_interval=0.01, jitter=False)
        )
        graph = builder.add_edge(START, "flaky").compile()
        call = {"name": self.tool.name, "args": {"input": "a"}, "id": "call_0"}

        async def run(_=None):
            errors.append(ConnectionError())
            state = await graph.ainvoke({"messages": [AIMessage("", tool_calls=[call, call])]})
            return sorted(message.text for message in state["messages"][1:])

        self.assertEqual(await run(), ["a 1", "a 2"])
        self.assertEqual(await (await self.run_job(run)).result(PATIENCE), ["a 3", "a 4"])

    async def test_threads_and_turns_share_nothing_and_a_stopped_thread_resumes(self):
        graph = self.build(ask_once, self.tool, checkpointer=InMemorySaver())
        one, two = ({"configurable": {"thread_id": name}} for name in ("one", "two"))
        self.remote.may_end.clear()
        run = asyncio.create_task(self.ask(graph, config=one))
        await self.remote_is_running()
        run.cancel()
        await self.until(lambda: run.done() and self.remote.aborts)
        self.remote.may_end.set()
        self.assertEqual((await soon(graph.ainvoke(None, one)))["messages"][-1].text, "draft 2")
        self.assertEqual([await self.ask(graph, config=it) for it in (one, two)], ["draft 3", "draft 4"])

    async def test_the_tool_works_without_a_graph(self):
        self.assertEqual(await self.tool.ainvoke({"input": "draft"}), "draft 1")

    async def test_an_error_that_langchain_calls_final_is_not_retried(self):
        job = await self.run_job(self.failing([ContextOverflowError("too long")], []), "hi")
        await self.fails("JOB_DEAD", job.result(PATIENCE), "too long")
