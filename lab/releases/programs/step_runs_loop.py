"""A plain step under gather calls asyncio.run, as the blocking calls of many libraries do."""
# since: 4a23c4cd

import asyncio

from kit import run_job


def ask():
    return asyncio.run(asyncio.sleep(0, "an answer"))


async def handler(job):
    return await asyncio.gather(job.step("ask", ask))


run_job(handler, attempts=1)
