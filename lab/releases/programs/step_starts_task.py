"""A plain step reserves a seat and starts a task."""

import asyncio

from kit import run_job

reserved, tasks = [], []


def reserve(seat):
    reserved.append(seat)
    tasks.append(asyncio.get_running_loop().create_task(asyncio.sleep(0)))


async def handler(job):
    await asyncio.gather(job.step("first", reserve, 1), job.step("second", reserve, 2))
    return sorted(reserved)


run_job(handler, attempts=1)
