"""A step waits out a rate limit, inside a try block."""

from kit import run_job

statuses = [429, 200]


def handler(job):
    def call():
        try:
            if statuses.pop(0) == 429:
                job.retry_after(0.01)
            print("first service")
        except Exception:
            print("second service")

    job.step("call", call)
    return job.attempt


run_job(handler)
