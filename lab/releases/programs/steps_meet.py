"""Two plain steps under gather wait for each other."""
# since: 4a23c4cd

import asyncio
import threading

from kit import run_job

barrier = threading.Barrier(2)


def meet():
    try:
        barrier.wait(2)
    except threading.BrokenBarrierError:
        return "alone"
    return "together"


async def handler(job):
    return await asyncio.gather(job.step("first", meet), job.step("second", meet))


run_job(handler)
