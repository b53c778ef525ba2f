"""What the adapters of all frameworks have to do.

A *script* stands for a model. It is an asynchronous generator that gets the results of the tools so far, and
yields pieces of text, or the arguments of calls of the one tool. Each call has the id ``call_0``, where the
framework allows that.
"""

import asyncio
import contextlib
import itertools
import time
from email.utils import formatdate

import httpx
import openai
from pydantic import BaseModel

import myelin

from ..fake_door import PATIENCE, soon
from ..job_case import read


class Draft(BaseModel):
    text: str
    replies: list[Draft] = []


class Verdict(BaseModel):
    stars: int


class Setting(BaseModel):
    config: str


def asking(*calls):
    """Makes the calls one after the other, and answers with their results."""

    async def script(results):
        yield calls[len(results)] if len(results) < len(calls) else "|".join(results)

    return script


ask_once = asking({"input": "draft"})


class Remote:
    """A worker that numbers its runs, and ends them when ``may_end`` is set."""

    def __init__(self):
        self.jobs, self.aborts, self.may_end = [], [], asyncio.Event()
        self.may_end.set()

    async def handle(self, job):
        self.jobs.append(job)
        number = len(self.jobs)
        try:
            yield "reading"
            await self.may_end.wait()
        except asyncio.CancelledError:
            self.aborts.append(job.signal.reason.code)
            raise
        job.set_result(f"{job.input} {number}")


class FrameworkTests:
    """A subclass has ``job_tool``, ``build(script, tool)``, ``ask(agent)`` and ``handler(agent)``."""

    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.remote, self.remote_queue = Remote(), f"remote/{self.queue}"
        await self.jobs.work(self.remote_queue, self.remote.handle, concurrency=8)
        self.tool = self.tool_of(self.remote_queue)

    def tool_of(self, queue, agent=None):
        return type(self).job_tool(agent or self.agent, queue, description="Ask the reviewer.")

    def provider_error(self, status, headers=None):
        response = httpx.Response(status, headers=headers, request=httpx.Request("POST", "http://127.0.0.1"))
        return openai.APIStatusError(f"status {status}", response=response, body=None)

    def failing(self, errors, calls):
        async def script(_):
            calls.append(None)
            if errors:
                raise errors.pop(0)
            yield "fine"

        return self.handler(self.build(script, self.tool))

    async def remote_is_running(self):
        await self.until(lambda: self.remote.jobs)
        return await self.jobs.get(self.remote.jobs[0].id)

    async def test_a_text_is_the_input_and_two_runs_are_two_jobs(self):
        agent = self.build(ask_once, self.tool)
        self.assertEqual([await self.ask(agent), await self.ask(agent)], ["draft 1", "draft 2"])

    async def test_two_jobs_never_share_a_remote_job_and_nor_do_two_equal_calls(self):
        handler = self.handler(self.build(asking({"input": "a"}, {"input": "a"}), self.tool))
        results = [await (await self.run_job(handler, "hi")).result(PATIENCE) for _ in range(2)]
        self.assertEqual(results, ["a 1|a 2", "a 3|a 4"])

    async def test_equal_calls_in_one_response_are_two_jobs(self):
        async def script(results):
            for item in ["|".join(sorted(results))] if results else [{"input": "a"}, {"input": "a"}]:
                yield item

        agent = self.build(script, self.tool)
        self.assertEqual(await self.ask(agent), "a 1|a 2")
        self.assertEqual(await (await self.run_job(self.handler(agent), "hi")).result(PATIENCE), "a 3|a 4")

    async def test_runs_before_and_after_a_checkpoint_are_not_confused(self):
        agent = self.build(ask_once, self.tool)

        async def handler(job):
            answers = job.checkpoint or []
            while len(answers) < 3:
                answers.append(await self.ask(agent))
                if len(answers) == 2 and job.attempt == 1:
                    raise RuntimeError("once")
                await job.save(answers)
            return answers

        job = await self.run_job(handler, backoff=0.01)
        self.assertEqual(await job.result(PATIENCE), ["draft 1", "draft 2", "draft 3"])

    async def test_a_contract_gives_the_schema_and_the_job_its_object(self):
        review = myelin.contract(self.queue, input=Draft, output=Verdict)
        await self.jobs.work(review, lambda job: Verdict(stars=len(job.input.text)))
        tool = self.tool_of(review)
        self.assertEqual(list(self.schema_of(tool)["properties"]), ["text", "replies"])
        answer = await self.ask(self.build(asking({"text": "four"}, {"text": 4}), tool))
        self.assertRegex(answer, r'^\{"stars": ?4\}\|.*does not fit its contract: .*text')

    async def test_a_field_may_have_a_name_that_the_framework_uses(self):
        setting = myelin.contract(self.queue, input=Setting)
        await self.jobs.work(setting, lambda job: job.input.config)
        tool, given = self.tool_of(setting), {"config": "mine"}
        arguments = {"input": given} if "input" in self.schema_of(tool)["properties"] else given
        self.assertEqual(await self.ask(self.build(asking(arguments), tool)), "mine")

    async def test_the_model_learns_of_wrong_arguments(self):
        answer = await self.ask(self.build(asking({"text": "draft"}, {"input": 4}), self.tool))
        self.assertRegex(answer, r'needs the argument .?"input.*\|.*does not fit')
        self.assertEqual(self.remote.jobs, [])

    async def test_the_model_learns_of_a_dead_job(self):
        def refuse(_):
            raise myelin.Refused("too long")

        await self.jobs.work(self.queue, refuse)
        answer = await self.ask(self.build(ask_once, self.tool_of(self.queue)))
        self.assertRegex(answer, "has no result: .*too long")

    async def test_the_model_learns_of_a_cancelled_job(self):
        self.remote.may_end.clear()
        run = asyncio.create_task(self.ask(self.build(ask_once, self.tool)))
        remote = await self.remote_is_running()
        # A job that is cancelled before the tool has seen it counts as that of a stopped run.
        await self.until(lambda: all(task.get_coro().__name__ != "_submit" for task in asyncio.all_tasks()))
        await remote.cancel()
        self.assertRegex(await soon(run), "has no result: .*cancelled")

    async def test_cancelling_the_run_cancels_the_job_also_if_the_agent_closes_at_once(self):
        self.remote.may_end.clear()
        async with myelin.Agent(self.home) as caller:
            tool = self.tool_of(self.remote_queue, caller)
            run = asyncio.create_task(self.ask(self.build(ask_once, tool)))
            await self.remote_is_running()
            run.cancel()
        await asyncio.wait({run})
        await self.until(lambda: self.remote.aborts == ["JOB_CANCELLED"])

    async def test_a_run_that_is_cancelled_during_the_submission_leaves_no_job_running(self):
        self.remote.may_end.clear()
        submit, stored = self.jobs.submit, asyncio.Future()

        async def slow_submit(*args, **options):
            stored.set_result(await submit(*args, **options))
            run.cancel()
            await asyncio.wait({run}, timeout=0.1)
            return stored.result()

        self.jobs.submit = slow_submit
        run = asyncio.create_task(self.ask(self.build(ask_once, self.tool)))
        await self.fails("JOB_CANCELLED", (await soon(stored)).result(PATIENCE))

    async def test_cancelling_the_enclosing_job_cancels_the_remote_one_and_a_retry_revives_it(self):
        self.remote.may_end.clear()
        job = await self.run_job(self.handler(self.build(ask_once, self.tool)), "hi")
        await self.remote_is_running()
        await job.cancel()
        await self.until(lambda: self.remote.aborts == ["JOB_CANCELLED"])
        self.remote.may_end.set()
        await job.retry()
        self.assertEqual(await job.result(PATIENCE), "draft 2")

    async def test_the_remote_job_goes_on_in_a_deploy(self):
        self.remote.may_end.clear()
        old = await myelin.Agent(self.home)
        self.addAsyncCleanup(old.close)
        tool = self.tool_of(self.remote_queue, old)
        await old.jobs.work(self.queue, self.handler(self.build(ask_once, tool)))
        job = await self.jobs.submit(self.queue, "hi")
        remote = await self.remote_is_running()
        await old.close(0)
        self.assertEqual((await remote.status()).state, "running")
        await self.jobs.work(self.queue, self.handler(self.build(ask_once, self.tool)))
        self.remote.may_end.set()
        self.assertEqual(await job.result(PATIENCE), "draft 1")

    async def test_the_remote_job_goes_on_between_the_attempts_of_a_step(self):
        self.remote.may_end.clear()
        agent = self.build(ask_once, self.tool)

        async def handler(job):
            return await job.with_options(time_limit=0.2, backoff=0.01, attempts=1000).step(
                "ask", self.ask, agent
            )

        job = await self.run_job(handler)
        await self.remote_is_running()
        async with asyncio.timeout(PATIENCE):
            while not (await job.history())[0].failures:
                await asyncio.sleep(0.01)
        self.remote.may_end.set()
        self.assertEqual((await job.result(PATIENCE), self.remote.aborts), ("draft 1", []))

    async def test_a_retry_does_not_repeat_the_remote_job(self):
        errors = [self.provider_error(500)]

        async def script(results):
            if results and errors:
                raise errors.pop()
            yield results[0] if results else {"input": "draft"}

        job = await self.run_job(self.handler(self.build(script, self.tool)), "hi", backoff=0.01)
        self.assertEqual((await job.result(PATIENCE), errors), ("draft 1", []))

    async def test_the_text_is_streamed_and_cancelling_ends_the_model(self):
        ended = asyncio.Event()

        async def script(_):
            try:
                for number in itertools.count():
                    yield f"{number} "
                    await asyncio.sleep(0.001)
            finally:
                ended.set()

        handler = self.handler(self.build(script, self.tool))
        # The cancellation meets the stream at another point each time.
        for _ in range(10):
            ended.clear()
            job = await self.run_job(handler, "hi")
            async with contextlib.aclosing(job.parts(timeout=PATIENCE)) as parts:
                self.assertEqual([await anext(parts), await anext(parts)], ["0 ", "1 "])
            await job.cancel()
            await soon(ended.wait())

    async def test_a_final_error_is_not_retried(self):
        for status in (400, 401, 404, 422):
            calls = []
            job = await self.run_job(self.failing([self.provider_error(status)], calls), "hi")
            await self.fails("JOB_DEAD", job.result(PATIENCE), str(status))
            self.assertEqual((len(calls), (await job.status()).attempt), (1, 1))

    async def test_other_errors_are_retried(self):
        errors = [self.provider_error(status) for status in (408, 409, 429, 503)]
        job = await self.run_job(self.failing(errors, []), "hi", backoff=0.01)
        self.assertEqual(await read(job.parts(timeout=PATIENCE)), ["fine"])

    async def test_retry_after_postpones_the_job_and_costs_no_attempt(self):
        date = formatdate(time.time() + 600, usegmt=True)
        for headers in ({"Retry-After": "600"}, {"Retry-After": date}, {"retry-after-ms": "600000"}):
            job = await self.run_job(self.failing([self.provider_error(429, headers)], []), "hi")
            async with asyncio.timeout(PATIENCE):
                while (status := await job.status()).state != "delayed":
                    await asyncio.sleep(0.01)
            self.assertAlmostEqual(status.due - status.created, 600, delta=2 * PATIENCE)
            self.assertEqual(status.failures, 0)

    async def test_the_job_goes_on_after_retry_after(self):
        job = await self.run_job(self.failing([self.provider_error(429, {"Retry-After": "0"})], []), "hi")
        self.assertEqual(await job.result(PATIENCE), "fine")
