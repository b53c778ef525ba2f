"""Sends more than its link carries in the time that a closing agent gets without progress, and ends."""

import asyncio
import os
import sys

import myelin


async def main(token, count):
    async with myelin.Agent() as agent:
        await agent.join(token)
        async with await agent.stream("host", "file") as stream:
            await stream.write(os.urandom(500_000))
        print("true", flush=True)
        for _ in range(int(count)):
            await agent.send("host", "data", os.urandom(10_000))
    print("true", flush=True)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
