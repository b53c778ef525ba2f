"""Sends each text that it is told on each path, for test/values.e2e.test.ts."""

import asyncio
import sys
from collections.abc import AsyncIterator

import myelin


async def main() -> None:
    async with myelin.Agent(name="python") as agent:

        async def tell(message: myelin.Message) -> None:
            type, text = message.value
            await agent.request("node", type, text)
            await agent.send("node", type, text)
            await agent.post("node", type, text)
            await agent.send("node", type, text, delivery="at-least-once")
            await agent.mail("node", type, text)
            await agent.publish("texts", text, type=type)

        async def parts(message: myelin.Message) -> AsyncIterator[object]:
            yield message.text if isinstance(message.value, str) else message.value

        await agent.handle("json", tell)
        await agent.handle("ask", lambda message: message.value)
        await agent.handle("parts", parts)
        await agent.join((await asyncio.to_thread(sys.stdin.readline)).strip(), roles=["member"])
        print("true", flush=True)
        await asyncio.to_thread(sys.stdin.read)


asyncio.run(main())
