"""A step returns a lock, and its handler catches every error."""

import threading

from kit import effect, run_job


def handler(job):
    try:
        job.step("connect", threading.Lock)
    except Exception:
        return job.step("fall back", effect, "fall back")


run_job(handler)
