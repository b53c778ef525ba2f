"""The attempts, time limits and stored errors of steps, and cleaning up after a cancellation."""

import asyncio
import logging
import threading
import time
import traceback

from myelin import MyelinError

from .fake_door import PATIENCE
from .job_case import JobCase, both, read


class Declined(Exception):
    def __init__(self, status_code):
        super().__init__(f"declined with {status_code}")
        self.status_code, self.api_key, self.response = status_code, "not for the journal", object()


def decline():
    raise Declined(402) from KeyError("card")


class Failures(JobCase):
    async def test_passing_failures_of_different_steps_do_not_add_up(self):
        def flaky(job):
            if job.step_attempt < 3:
                raise ConnectionError
            return job.step_attempt

        def steps(job):
            total = 0
            for turn in range(8):
                total += yield job.with_options(attempts=3, backoff=0).step(f"ask {turn}", flaky, job)
            return [total, job.step_attempt]

        for handler in both(steps):
            self.assertEqual(await (await self.run_job(handler)).result(PATIENCE), [24, None])

    async def test_each_run_sees_the_same_error(self):
        seen = []

        def steps(job):
            try:
                yield job.with_options(attempts=2, backoff=0).step("pay", decline)
            except MyelinError as error:
                cause, inner = error.__cause__, error.__cause__.__cause__
                self.assertNotIsInstance(cause, Declined)
                self.assertIsNone(error.__context__)
                facts = (type(cause).__name__, str(cause), vars(cause), isinstance(inner, KeyError))
                seen.append((str(error), *facts, str(inner)))
            yield job.sleep("nap", 0)

        for handler in both(steps):
            await (await self.run_job(handler)).result(PATIENCE)
        text = 'JOB_STEP: the step "pay" has failed: Declined: declined with 402'
        expected = (text, "Declined", "declined with 402", {"status_code": 402}, True, "'card'")
        self.assertEqual(seen, [expected] * 4)

    async def test_the_traceback_of_a_step_reaches_the_log_and_the_job(self):
        logging.disable(logging.NOTSET)
        self.addCleanup(logging.disable, logging.ERROR)
        with self.assertLogs("myelin", "WARNING") as logs:
            job = await self.run_job(lambda job: job.with_options(attempts=1).step("pay", decline))
            await self.fails("JOB_DEAD", job.result(PATIENCE), "declined with 402")
        [error] = [one.exc_info[1] for one in logs.records if "of the step 'pay'" in one.getMessage()]
        self.assertIn("in decline", "".join(traceback.format_exception(error)))
        self.assertIn("in decline", (await job.status()).stack)

    async def test_a_value_that_cannot_be_stored_fails_its_step_alone(self):
        calls = []

        def strange():
            calls.append(1)
            return object()

        def talk():
            yield strange()

        def steps(job):
            for work in (strange, talk):
                with self.assertRaisesRegex(MyelinError, "JOB_STEP.*cannot be stored"):
                    yield job.step(work.__name__, work)
            return (yield job.step("cut", lambda: {"page": ["a\ud83d", "\ud83d\ude00"]}))

        for handler in both(steps):
            result = await (await self.run_job(handler)).result(PATIENCE)
            self.assertEqual(result, {"page": ["a\ufffd", "\U0001f600"]})
        self.assertEqual(len(calls), 4)

    async def test_retry_after_unwinds_its_step(self):
        calls = []

        def ask(job):
            try:
                if len(calls) % 3 < 2:
                    job.retry_after(0.001)
                    calls.append("went on")
            finally:
                calls.append("released")

        def steps(job):
            yield job.step("ask", ask, job)

        for handler in both(steps):
            await (await self.run_job(handler, attempts=1)).result(PATIENCE)
        self.assertEqual(calls, ["released"] * 6)

    async def test_a_time_limit_ends_a_step_that_goes_on(self):
        release, codes = threading.Event(), []
        self.addCleanup(release.set)

        def hang(job):
            yield job.step_attempt
            job.signal.wait(PATIENCE)
            codes.append(job.signal.reason.code)
            release.wait()
            yield "late"

        def steps(job):
            try:
                yield job.with_options(attempts=1, time_limit=0.3).step("hang", hang, job)
            except MyelinError as error:
                return [error.__cause__.code, job.signal.is_set()]

        for handler in both(steps):
            job = await self.run_job(handler)
            self.assertEqual(await job.result(PATIENCE), ["JOB_TIME_LIMIT", False])
            self.assertEqual(await read(job), [1])
        await self.until(lambda: codes == ["JOB_TIME_LIMIT"] * 2)

    async def test_a_time_limit_cancels_a_coroutine_and_its_next_attempt_follows(self):
        ends = []

        async def ask(job):
            try:
                await asyncio.sleep(3600 if job.step_attempt == 1 else 0)
            finally:
                ends.append(job.step_attempt)

        async def handler(job):
            await job.with_options(time_limit=0.2, backoff=0).step("ask", ask, job)

        await (await self.run_job(handler)).result(PATIENCE)
        self.assertEqual(ends, [1, 2])

    async def test_steps_share_a_rate_limit(self):
        await self.jobs.set_rate_limit("model", 2, 0.5)

        async def handler(job):
            model = job.with_options(rate_limit="model")
            return await asyncio.gather(*(model.step(name, time.time) for name in "abc"))

        times = await (await self.run_job(handler)).result(PATIENCE)
        self.assertGreater(max(times) - min(times), 0.2)


class CleaningUp(JobCase):
    async def cancel(self, job):
        await job.cancel()
        await self.fails("JOB_CANCELLED", (await self.jobs.get(job.id)).result(PATIENCE))

    async def test_a_job_that_is_cancelled_in_its_sleep_cleans_up(self):
        calls = []

        def steps(job):
            try:
                yield job.receive("approval")
                calls.append("approved")
            finally:
                clean_up = job.with_options(is_clean_up=True)
                yield clean_up.step("destroy", lambda: calls.append(job.signal.is_set()))
                with self.assertRaisesRegex(MyelinError, "JOB_CANCELLED"):
                    yield job.step("other", calls.append, "other")
                calls.append(job.signal.reason.code)

        for handler in both(steps):
            job = await self.run_with({"cleans_up": True}, handler)
            await self.asleep(job, "approval")
            await self.cancel(job)
        self.assertEqual(calls, [False, "JOB_CANCELLED"] * 2)

    async def test_a_running_step_ends_before_the_clean_up(self):
        calls = []

        def block(job):
            calls.append("began")
            job.signal.wait(PATIENCE)
            time.sleep(0.1)
            calls.append("ended")
            job.signal.raise_if_set()

        async def wait(_):
            calls.append("began")
            try:
                await asyncio.sleep(3600)
            finally:
                calls.append("ended")

        def steps(job):
            try:
                work = wait if job.input == "wait" else block
                call = job.step("work", work, job)
                yield asyncio.gather(call) if job.input == "gather" else call
            finally:
                yield job.with_options(is_clean_up=True).step("destroy", calls.append, "destroyed")

        plain, in_task = both(steps)
        for handler, how in ((plain, "block"), (in_task, "wait"), (in_task, "gather")):
            calls.clear()
            job = await self.run_with({"cleans_up": True}, handler, how)
            await self.until(lambda: calls)
            await self.cancel(job)
            self.assertEqual(calls, ["began", "ended", "destroyed"])

    async def test_a_clean_up_needs_a_worker_that_cleans_up(self):
        job = await self.run_job(lambda job: job.with_options(is_clean_up=True).step("a", int))
        await self.fails("JOB_DEAD", job.result(PATIENCE), "the option cleans_up")
