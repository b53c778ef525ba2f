"""Eight plain steps add one to a file each."""

import asyncio
import time
from pathlib import Path

from kit import run_job

count = Path("count")


def add():
    before = int(count.read_text() or 0)
    time.sleep(0.2)
    count.write_text(str(before + 1))


async def handler(job):
    await asyncio.gather(*(job.step(f"add {at}", add) for at in range(8)))
    return count.read_text() == "8"


count.write_text("0")
run_job(handler)
