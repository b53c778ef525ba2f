"""The tool and the stored steps for Pydantic AI."""

import asyncio
import contextlib
import itertools
import json
import sys
from pathlib import Path

from fastmcp import FastMCP
from pydantic_ai import Agent, ModelHTTPError, ModelRateLimitError, ModelResponse, TextPart, ToolCallPart
from pydantic_ai.capabilities import ModelFallback
from pydantic_ai.mcp import MCPToolset
from pydantic_ai.models.function import DeltaToolCall, FunctionModel
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider

from myelin.pydantic_ai import JobProgressEvent, MyelinDurability, job_tool

from ..fake_door import PATIENCE, soon
from ..job_case import JobCase
from .framework_case import FrameworkTests, ask_once, asking


def model_of(script, name=None):
    def items(messages):
        parts = [part for message in messages for part in message.parts if part.part_kind == "tool-return"]
        return script([part.model_response_str() for part in parts])

    async def answer(messages, _):
        made = enumerate([item async for item in items(messages)])
        parts = [
            TextPart(it) if isinstance(it, str) else ToolCallPart(name, it, f"call_{n}") for n, it in made
        ]
        return ModelResponse(parts)

    async def stream(messages, _):
        numbers = itertools.count()
        async with contextlib.aclosing(items(messages)) as made:
            async for item in made:
                n = next(numbers)
                call = DeltaToolCall(name, json.dumps(item), tool_call_id=f"call_{n}")
                yield item if isinstance(item, str) else {n: call}

    return FunctionModel(answer, stream_function=stream)


class PydanticAi(FrameworkTests, JobCase):
    job_tool = job_tool

    def build(self, script, tool):
        return Agent(model_of(script, tool.name), tools=[tool], capabilities=[MyelinDurability()])

    async def ask(self, agent):
        return (await agent.run("hi")).output

    def handler(self, agent):
        async def handle(job):
            return (await agent.run(job.input)).output

        return handle

    def schema_of(self, tool):
        return tool.tool_def.parameters_json_schema

    def provider_error(self, status, headers=None):
        return ModelHTTPError(status, "scripted", headers=headers)

    async def test_parts_are_events_and_are_not_stored_in_the_step(self):
        agent, seen = self.build(ask_once, self.tool), []

        async def listen(_, events):
            async for event in events:
                if isinstance(event, JobProgressEvent):
                    seen.append((event.tool_call_id, event.kind, event.index, event.value))
                    self.remote.may_end.set()

        async def run(_=None):
            self.remote.may_end.clear()
            return (await agent.run("hi", event_stream_handler=listen)).output

        await soon(run())
        job = await self.run_job(run)
        await job.result(PATIENCE)
        self.assertEqual(seen, [("call_0", "part", 0, "reading")] * 2)
        history = await job.history(with_results=True)
        self.assertEqual(len(history), 3)
        self.assertNotIn("reading", repr(history))

    async def test_without_stored_steps_a_retry_finds_the_remote_job(self):
        agent = Agent(model_of(ask_once, self.tool.name), tools=[self.tool])

        async def handler(job):
            answer = await self.ask(agent)
            return answer if job.attempt > 1 else 1 / 0

        self.assertEqual(await (await self.run_job(handler, backoff=0.01)).result(PATIENCE), "draft 1")

    async def start_worker(self, mode):
        program = Path(__file__).with_name("pydantic_ai_worker.py")
        words = (program, self.home, self.queue, self.remote_queue, mode)
        worker = await asyncio.create_subprocess_exec(sys.executable, *words, stdout=asyncio.subprocess.PIPE)
        self.addAsyncCleanup(self.kill, worker)
        return worker

    async def kill(self, worker):
        if worker.returncode is None:
            worker.kill()
        return (await worker.communicate())[0].decode().splitlines()

    async def test_after_each_kill_only_the_unfinished_call_runs_again(self):
        self.remote.may_end.clear()
        job, parts = await self.jobs.submit(self.queue, "hi"), []

        async def follow():
            async for part in job.parts(on_rewind=lambda count: parts.__delitem__(slice(count, None))):
                parts.append(part)

        reader = asyncio.create_task(follow())
        worker = await self.start_worker("hang")
        await self.remote_is_running()
        self.assertEqual(await self.kill(worker), ["model 0", "tool", "model 1"])
        worker = await self.start_worker("hang")
        self.remote.may_end.set()
        await self.until(lambda: "It is " in parts)
        self.assertEqual(await self.kill(worker), ["model 2"])
        worker = await self.start_worker("end")
        await soon(reader)
        self.assertEqual(await self.kill(worker), ["model 2"])
        self.assertEqual(("".join(parts), await job.result()), ("Let me see. It is draft 1", "It is draft 1"))

    async def test_runs_that_begin_in_another_order_keep_their_answers(self):
        prompts = []

        async def stream(messages, _):
            prompts.append(messages[0].parts[0].content)
            yield prompts[-1].upper()

        agent = Agent(FunctionModel(stream_function=stream), capabilities=[MyelinDurability()])

        async def handler(job):
            runs = await asyncio.gather(*map(agent.run, "ab" if job.attempt == 1 else "ba"))
            return [run.output for run in runs] if job.attempt > 1 else 1 / 0

        job = await self.run_job(handler, backoff=0.01)
        self.assertEqual((await job.result(PATIENCE), sorted(prompts)), (["B", "A"], ["a", "b"]))

    async def test_an_agent_inside_a_tool_is_part_of_that_step(self):
        inner = self.build(ask_once, self.tool)

        async def delegate() -> str:
            return (await self.ask(inner)).upper()

        outer = Agent(model_of(asking({}), "delegate"), tools=[delegate], capabilities=[MyelinDurability()])
        job = await self.run_job(self.handler(outer), "hi")
        self.assertEqual([part async for part in job.parts(timeout=PATIENCE)], ["DRAFT 1"])

    async def test_the_calls_of_a_tool_server_are_stored(self):
        server, calls = FastMCP(), []

        @server.tool
        def count() -> str:
            calls.append(None)
            return f"call {len(calls)}"

        toolsets = [MCPToolset(server, id="counter")]
        agent = Agent(model_of(asking({}), "count"), toolsets=toolsets, capabilities=[MyelinDurability()])

        async def handler(job):
            async with agent.run_stream("hi") as answer:
                output = await answer.get_output()
            return output if job.attempt > 1 else 1 / 0

        job = await self.run_job(handler, backoff=0.01)
        self.assertEqual((await job.result(PATIENCE), len(calls)), ("call 1", 1))

    async def test_the_package_imports_no_framework(self):
        frameworks = {"agents", "langchain_core", "langgraph", "pydantic", "pydantic_ai"}
        program = f"import sys, myelin, myelin.sync; assert sys.modules.keys().isdisjoint({frameworks})"
        process = await asyncio.create_subprocess_exec(sys.executable, "-c", program)
        self.assertEqual(await soon(process.wait()), 0)

    async def test_a_fallback_and_the_handler_see_the_class_of_the_error(self):
        async def limited(_):
            raise ModelHTTPError.for_category(ModelRateLimitError, status_code=429, model_name="scripted")
            yield

        async def refusing(_):
            raise self.provider_error(400)
            yield

        second = model_of(refusing)
        fallback = ModelFallback(second, fallback_on=ModelRateLimitError)
        agent = Agent(model_of(limited), capabilities=[fallback, MyelinDurability(models={"second": second})])

        async def handler(_):
            try:
                await agent.run("hi")
            except ModelHTTPError as error:
                return error.status_code

        self.assertEqual(await (await self.run_job(handler, backoff=0.01)).result(PATIENCE), 400)

    async def test_the_client_of_the_provider_adds_no_retries(self):
        requests = []

        async def serve(reader, writer):
            requests.append(await reader.readuntil(b"}"))
            writer.write(b"HTTP/1.1 500 Error\r\ncontent-length: 0\r\nconnection: close\r\n\r\n")
            await reader.read()
            writer.close()

        server = await self.enterAsyncContext(await asyncio.start_server(serve, "127.0.0.1", 0))
        url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        model = OpenAIChatModel("scripted", provider=OpenAIProvider(base_url=url, api_key="none"))
        job = await self.run_job(
            self.handler(Agent(model, capabilities=[MyelinDurability()])), "hi", backoff=0.01
        )
        await self.fails("JOB_DEAD", job.result(PATIENCE), "500")
        self.assertEqual(len(requests), 5)
