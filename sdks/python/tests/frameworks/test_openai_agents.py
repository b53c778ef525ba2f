"""The tool and the worker for OpenAI Agents."""

import uuid

from agents import Agent, Model, ModelResponse, Runner, Usage, set_tracing_disabled
from agents.testing import assistant_message, function_call
from openai.types.responses import Response, ResponseCompletedEvent, ResponseTextDeltaEvent

from myelin.openai_agents import job_tool, stream_answer

from ..job_case import JobCase
from .framework_case import FrameworkTests

set_tracing_disabled(True)


class Scripted(Model):
    """The framework refuses an id that a run has used, so each call gets a new one, also in a retry."""

    def __init__(self, script, tool):
        self.script, self.tool = script, tool

    async def get_response(self, *args, **options):
        events = [event async for event in self.stream_response(*args, **options)]
        return ModelResponse(events[-1].response.output, Usage(requests=1), None)

    async def stream_response(self, system_instructions, input, *_, **__):
        text, calls = "", []
        async for item in self.script([one["output"] for one in input if "output" in one]):
            if isinstance(item, str):
                text += item
                yield ResponseTextDeltaEvent.model_construct(type="response.output_text.delta", delta=item)
            else:
                calls.append(function_call(self.tool, item, call_id=uuid.uuid4().hex))
        response = Response.model_construct(id="response", output=calls or [assistant_message(text)])
        yield ResponseCompletedEvent.model_construct(type="response.completed", response=response)


class OpenAiAgents(FrameworkTests, JobCase):
    job_tool = job_tool

    def build(self, script, tool):
        return Agent(name="Asker", model=Scripted(script, tool.name), tools=[tool])

    async def ask(self, agent):
        return (await Runner.run(agent, "hi")).final_output

    def handler(self, agent):
        async def handle(job):
            return stream_answer(job, agent, job.input)

        return handle

    def schema_of(self, tool):
        return tool.params_json_schema
