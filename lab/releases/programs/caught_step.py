"""A handler catches a failed payment, and informs the customer."""

import myelin
from kit import effect, failing, run_job


def handler(job):
    try:
        job.step("charge", failing, "charge")
    except myelin.MyelinError:
        return job.step("inform", effect, "inform", "informed")


run_job(handler)
