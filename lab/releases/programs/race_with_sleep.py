"""A step races against a shorter sleep, and the loser is cancelled."""

import asyncio

from kit import effect, run_job


async def handler(job):
    work = asyncio.create_task(job.step("work", asyncio.sleep, 2))
    limit = asyncio.create_task(job.sleep("limit", 0.2))
    done, losers = await asyncio.wait([work, limit], return_when=asyncio.FIRST_COMPLETED)
    for loser in losers:
        loser.cancel()
    return await job.step("report", effect, "report", work in done)


run_job(handler)
