"""What the programs share. It uses only what every compared release has."""

import asyncio
import json
import os

import myelin

OPTIONS = json.loads(os.environ["OPTIONS"])
"""Empty, unless the program runs with the option of its difference."""
LOOPBACK = "/ip4/127.0.0.1/tcp/0"


def run_job(handler, *, worker=None, meanwhile=None, **terms):
    """Runs one job, and prints its result or the code of its error."""

    async def main():
        async with myelin.Agent() as agent:
            await agent.jobs.work("q", handler, **(worker or {}), **OPTIONS.get("python", {}))
            job = await agent.jobs.submit("q", 1, backoff=0.005, **terms)
            if meanwhile is not None:
                await meanwhile(job, agent.jobs)
            try:
                print("result", await job.result())
            except myelin.MyelinError as error:
                print("result", error.code)

    asyncio.run(main())


async def asleep(job):
    while (status := await job.status()).sleep is None and status.ended is None:
        await asyncio.sleep(0.01)


def effect(name, value=None):
    print(name)
    return value


def failing(name, error=None):
    print(name)
    raise error or RuntimeError("no answer")
