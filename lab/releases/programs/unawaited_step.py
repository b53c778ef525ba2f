"""An async handler forgets to await its step."""

from kit import effect, run_job


async def handler(job):
    job.step("send", effect, "send")
    return "sent"


run_job(handler)
