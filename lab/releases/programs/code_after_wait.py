"""A handler has an effect after it has gathered a wait for a message."""

import asyncio

from kit import asleep, run_job


async def branch(job):
    await asyncio.gather(job.receive("approval"), return_exceptions=True)
    print("after the wait")


async def handler(job):
    await asyncio.wait([asyncio.create_task(branch(job))])


async def approve(job, _):
    await asleep(job)
    await asyncio.sleep(0.5)
    print("approved")
    await job.send("approval")


run_job(handler, meanwhile=approve)
