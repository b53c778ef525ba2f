"""A plain handler gives a coroutine function to a step."""

from kit import run_job


async def send():
    print("send")


run_job(lambda job: job.step("send", send))
