"""What the error of a model's provider means for a job. The clients of the providers and the frameworks
have no common class, but they name their fields alike."""

from __future__ import annotations

import contextlib
import time
from collections.abc import AsyncGenerator, Iterator
from email.utils import parsedate_to_datetime
from typing import Any

from ._failures import chain_of, reason_of
from .errors import Refused
from .running_job import RunningJob

# The client errors of HTTP that may pass: timeout, conflict and rate limit.
_PASSING_STATUSES = {408, 409, 429}
# These retries cost no attempt, so they must not follow each other at once. The agent allows a day.
_DELAY_SECONDS_MIN = 1
_DELAY_SECONDS_MAX = 86_400


@contextlib.asynccontextmanager
async def provider_errors(job: RunningJob) -> AsyncGenerator[None]:
    """A final error becomes a refusal, and ``Retry-After`` postpones the job, or the step that runs."""
    try:
        yield
    except Refused:
        raise
    except Exception as error:
        if _is_final(error):
            raise refusal_for(error) from error
        if (seconds := _delay_of(error)) is not None:
            await job.retry_after(min(max(_DELAY_SECONDS_MIN, seconds), _DELAY_SECONDS_MAX))
        raise


def refusal_for(error: Exception) -> Refused:
    return Refused(reason_of(error, with_causes=False))


def _is_final(error: BaseException) -> bool:
    for one in _causes(error):
        if isinstance(one, BaseExceptionGroup):
            # Each model of a fallback has failed.
            return all(map(_is_final, one.exceptions))
        if isinstance(status := getattr(one, "status_code", None), int):
            return 400 <= status < 500 and status not in _PASSING_STATUSES
        if isinstance(is_retryable := getattr(one, "is_retryable", None), bool):
            return not is_retryable
    return False


def _delay_of(error: BaseException) -> float | None:
    for one in _causes(error):
        if isinstance(one, BaseExceptionGroup):
            delays = [_delay_of(member) for member in one.exceptions if not _is_final(member)]
            return None if None in delays else min(delay or 0 for delay in delays)
        if isinstance(seconds := getattr(one, "retry_after", None), int | float):
            return seconds
        if hasattr(headers := getattr(getattr(one, "response", None), "headers", None), "get"):
            return _delay_in(headers)
    return None


def _delay_in(headers: Any) -> float | None:
    """RFC 9110 §10.2.3 allows seconds or a date. OpenAI and Anthropic also send milliseconds."""
    with contextlib.suppress(TypeError, ValueError):
        return float(headers.get("retry-after-ms")) / 1000
    with contextlib.suppress(TypeError, ValueError):
        return float(headers.get("retry-after"))
    with contextlib.suppress(TypeError, ValueError):
        return float(parsedate_to_datetime(headers.get("retry-after")).timestamp() - time.time())
    return None


def _causes(error: BaseException) -> Iterator[BaseException]:
    """An error that was merely being handled says nothing about this one."""
    for one in chain_of(error):
        yield one
        if one.__cause__ is None:
            return
