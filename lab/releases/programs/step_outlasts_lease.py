"""A plain step under gather takes longer than the lease of its worker."""
# since: 4a23c4cd

import asyncio
import time

from kit import run_job


def render():
    print("render")
    time.sleep(5)


async def handler(job):
    await asyncio.gather(job.step("render", render))
    return job.attempt


run_job(handler, worker={"lease": 2})
