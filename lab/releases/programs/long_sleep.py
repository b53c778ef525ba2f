"""A handler with 20 steps holds a lock around a wait."""

import asyncio
import threading

from kit import asleep, run_job

lock = threading.Lock()


def handler(job):
    with lock:
        for page in range(20):
            job.step(f"page {page}", int)
        job.receive("due")


async def look(job, _):
    await asleep(job)
    await asyncio.sleep(1)
    print("the lock is held:", lock.locked())
    await job.send("due")


run_job(handler, meanwhile=look)
