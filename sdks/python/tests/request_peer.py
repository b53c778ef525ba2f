"""The Python side of test/requests.e2e.test.ts. It joins, serves, and asks when it is told to."""

import asyncio
import json
import sys
from itertools import count, islice

import myelin
import myelin.sync


def say(value):
    sys.stdout.write(json.dumps(value) + "\n")
    sys.stdout.flush()


def hold_in_thread(message):
    say(["began", message.time_left is not None and message.time_left <= 60])
    message.signal.wait()
    say(["stopped", message.signal.reason.code])


async def hold_in_task(message):
    say(["began", message.time_left is not None and message.time_left <= 60])
    try:
        await asyncio.Event().wait()
    except asyncio.CancelledError:
        say(["stopped", message.signal.reason.code])
        raise


def words(message):
    yield from message.text.split()
    if message.text.endswith("!"):
        raise myelin.Refused("too loud")


async def endless(message):
    made = 0
    try:
        for made in count(1):
            yield f"{made} ".ljust(10_000)
    finally:
        say(["made", made])


HANDLERS = {"hold-task": hold_in_task, "words": words, "endless": endless}


async def asynchronous(token):
    async def hold(message):
        await asyncio.to_thread(hold_in_thread, message)

    async with myelin.Agent(name="async") as agent:
        for type, handler in {**HANDLERS, "hold-thread": hold}.items():
            await agent.handle(type, handler)
        await agent.join(token)
        say(agent.id)
        asking = None
        while word := (await asyncio.to_thread(sys.stdin.readline)).strip():
            if word == "count":
                say([part.text async for part in agent.request_stream("host", "count")])
            elif word == "leave":
                async for _ in agent.request_stream("host", "forever"):
                    break
            elif word == "hold":
                asking = asyncio.ensure_future(agent.request("host", "hold"))
            elif word == "cancel":
                asking.cancel()


def blocking(token):
    with myelin.sync.Agent(name="sync") as agent:
        for type, handler in {**HANDLERS, "hold-thread": hold_in_thread}.items():
            agent.handle(type, handler)
        agent.join(token)
        say(agent.id)
        while word := sys.stdin.readline().strip():
            if word == "count":
                say([part.text for part in agent.request_stream("host", "count")])
            elif word == "leave":
                list(islice(agent.request_stream("host", "forever"), 1))
            elif word == "hold":
                try:
                    agent.request("host", "hold")
                except KeyboardInterrupt:
                    say("interrupted")


if __name__ == "__main__":
    mode, token = sys.argv[1:]
    asyncio.run(asynchronous(token)) if mode == "async" else blocking(token)
