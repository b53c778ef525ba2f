"""A plain handler crashes between two steps, and sleeps."""

from kit import effect, run_job


def handler(job):
    try:
        job.step("draft", effect, "draft")
        if job.attempt == 1:
            raise RuntimeError("a crash")
        job.sleep("pause", 0.3)
        return job.step("send", effect, "send", "sent")
    finally:
        print("finally")


run_job(handler)
