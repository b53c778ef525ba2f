"""The Python side of test/traces.e2e.test.ts. Its handlers call the host, and it says which spans it has."""

import asyncio
import json
import sys

from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

import myelin
import myelin.sync

exporter = InMemorySpanExporter()
tracer = trace.get_tracer("test")


def say(value):
    print(json.dumps(value), flush=True)


def register_sdk():
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    trace.set_tracer_provider(provider)


def spans():
    def described(span):
        parent = {} if span.parent is None else {"parentId": f"{span.parent.span_id:016x}"}
        return {"name": span.name, "id": f"{span.context.span_id:016x}", **parent}

    return [described(span) for span in exporter.get_finished_spans()]


def parts(message):
    yield b"first"
    with tracer.start_as_current_span("model"):
        yield b"second"


def model():
    tracer.start_span("model").end()


def in_loop(token):
    async def main():
        async with myelin.Agent() as agent:
            host = (await agent.join(token, roles=["member"]))["agent"]

            async def ask(message):
                with tracer.start_as_current_span("model"):
                    await agent.request(host, "lookup")

            async def flow(job):
                await job.step("read", model)
                await job.child("refund", "leaf")

            for type, handler in {"ask": ask, "parts": parts}.items():
                await agent.handle(type, handler)
            await agent.jobs.work("flow", flow, at=host)
            news = await agent.subscribe("news")
            register_sdk()
            say(agent.id)
            while word := (await asyncio.to_thread(sys.stdin.readline)).strip():
                if word == "call":
                    with tracer.start_as_current_span("python"):
                        await agent.post(host, "lookup")
                        await agent.mail(host, "lookup", receipt="read")
                say((await anext(news)).trace if word == "read" else spans())

    asyncio.run(main())


def in_threads(token):
    with myelin.sync.Agent() as agent:
        host = agent.join(token, roles=["member"])["agent"]

        def ask(message):
            with tracer.start_as_current_span("model"):
                agent.request(host, "lookup")

        def flow(job):
            job.step("read", model)
            job.child("refund", "leaf")

        for type, handler in {"ask": ask, "parts": parts}.items():
            agent.handle(type, handler)
        agent.jobs.work("flow", flow, at=host)
        news = iter(agent.subscribe("news"))
        register_sdk()
        say(agent.id)
        while word := sys.stdin.readline().strip():
            if word == "call":
                with tracer.start_as_current_span("python"):
                    agent.post(host, "lookup")
                    agent.mail(host, "lookup", receipt="read")
            say(next(news).trace if word == "read" else spans())


if __name__ == "__main__":
    {"async": in_loop, "sync": in_threads}[sys.argv[1]](sys.argv[2])
