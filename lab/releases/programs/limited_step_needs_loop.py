"""A plain step with a time limit has an effect, and then needs the event loop."""
# since: 4a23c4cd

import asyncio

from kit import run_job


def reserve():
    print("reserve")
    return asyncio.get_running_loop().run_in_executor(None, int)


async def handler(job):
    return await job.with_options(time_limit=60).step("reserve", reserve)


run_job(handler)
