"""Steps under gather are plain functions that return something to await."""

import asyncio

from kit import run_job


async def fetch(page):
    await asyncio.sleep(0.01)
    return page


async def handler(job):
    one = job.step("one", lambda: fetch(1))
    both = job.step("both", lambda: asyncio.gather(fetch(2), fetch(3)))
    return await asyncio.gather(one, both)


run_job(handler)
