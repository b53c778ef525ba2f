"""A handler branches on the class of the exception of its step."""

import myelin
from kit import failing, run_job


class Declined(Exception):
    pass


def handler(job):
    try:
        job.step("charge", failing, "charge", Declined("no funds"))
    except myelin.MyelinError as error:
        return isinstance(error.__cause__, Declined)


run_job(handler, attempts=1)
