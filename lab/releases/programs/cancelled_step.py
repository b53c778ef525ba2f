"""A timeout cancels a step, which would be quick in the next run."""

import asyncio

from kit import run_job

delays = [60, 0]


async def fetch():
    print("fetch")
    return await asyncio.sleep(delays.pop(0), "a page")


async def handler(job):
    try:
        page = await asyncio.wait_for(job.step("fetch", fetch), 1)
    except asyncio.TimeoutError:
        page = None
    await job.sleep("pause", 0.3)
    return page


run_job(handler)
