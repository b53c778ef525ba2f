"""A handler waits for a message with asyncio.wait and a timeout."""

import asyncio
import contextlib

import myelin
from kit import asleep, run_job


async def handler(job):
    approval = asyncio.create_task(job.receive("approval"))
    await asyncio.wait([approval], timeout=3600)
    return approval.result().value


async def approve(job, _):
    await asleep(job)
    with contextlib.suppress(myelin.MyelinError):
        await job.send("approval", "yes")


run_job(handler, meanwhile=approve)
