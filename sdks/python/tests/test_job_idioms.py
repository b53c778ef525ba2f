"""The idioms of asyncio around steps and waits, in its own event loop and in uvloop."""

import asyncio
import contextlib
import importlib.util
import threading
import time
import unittest
from unittest import mock

from .fake_door import PATIENCE
from .job_case import JobCase


async def in_group(job):
    async with asyncio.TaskGroup() as group:
        group.create_task(job.receive("go"))


async def in_busy_group(job):
    async with asyncio.TaskGroup() as group:
        group.create_task(job.receive("go"))
        await asyncio.sleep(0.2)


async def awaited_later(job):
    waits = [asyncio.create_task(job.receive("go"))]
    await asyncio.sleep(0.2)
    await asyncio.wait(waits)


async def through_event(job):
    ended = asyncio.Event()
    wait = asyncio.create_task(job.receive("go"))
    wait.add_done_callback(lambda _: ended.set())
    await ended.wait()


async def in_finally(job):
    try:
        await job.receive("go")
    finally:
        async with asyncio.TaskGroup() as group:
            group.create_task(job.step("last", int))
        job.input.append("passed")


async def shielded(job):
    await asyncio.gather(asyncio.shield(job.receive("go")), return_exceptions=True)


async def gathered(job):
    await asyncio.gather(job.receive("go"), return_exceptions=True)


async def waited(job):
    await asyncio.wait([asyncio.create_task(job.receive("go"))])


async def in_timeout(wait, seconds=60):
    async with asyncio.timeout(seconds):
        await wait


def new_uvloop():
    import uvloop

    return uvloop.new_event_loop()


class Idioms(JobCase):
    """Each handler runs as a task, and under ``asyncio.run`` in a plain one."""

    def forms_of(self, handler):
        async def checked(job):
            self.assertEqual("uvloop" in repr(type(asyncio.get_running_loop())), type(self) is not Idioms)
            return await handler(job)

        return checked, lambda job: asyncio.run(checked(job))

    async def test_no_code_runs_past_a_wait_that_has_not_ended(self):
        idioms = (
            in_group,
            in_busy_group,
            awaited_later,
            through_event,
            in_finally,
            shielded,
            gathered,
            waited,
        )
        for idiom in idioms:
            for outer in (lambda task: task, lambda task: asyncio.wait([task])):
                with self.subTest(idiom.__name__):
                    await self.holds_back(idiom, outer)

    async def holds_back(self, idiom, outer):
        events = []

        async def branch(job):
            job.input = events
            try:
                await idiom(job)
                events.append("passed")
            finally:
                events.append("unwound")

        async def handler(job):
            await outer(asyncio.create_task(branch(job)))
            events.append("passed")

        for form in self.forms_of(handler):
            events.clear()
            job = await self.run_job(form, attempts=1)
            await self.until(lambda: "unwound" in events)
            await self.asleep(job, "go")
            self.assertEqual(events, ["unwound"])
            await job.send("go")
            await job.result(PATIENCE)

    async def test_a_timeout_around_a_wait_is_refused_at_once(self):
        async def indirect(job):
            await job.receive("go")

        async def streamed(job):
            yield await in_timeout(job.receive("go"))

        for name, idiom in {
            "timeout": lambda job: in_timeout(job.receive("go")),
            "timeout of a group": lambda job: in_timeout(in_group(job)),
            "timeout in a generator": lambda job: anext(streamed(job)),
            "wait_for": lambda job: asyncio.wait_for(job.receive("go"), 60),
            "wait_for of gather": lambda job: asyncio.wait_for(asyncio.gather(indirect(job)), 60),
            "gather of wait_for": lambda job: asyncio.gather(asyncio.wait_for(indirect(job), 60)),
            "wait_for of shield": lambda job: asyncio.wait_for(asyncio.shield(indirect(job)), 60),
        }.items():

            async def handler(job, idiom=idiom):
                await idiom(job)

            for form in self.forms_of(handler):
                with self.subTest(name):
                    job = await self.run_job(form, backoff=3600)
                    await self.fails("JOB_DEAD", job.result(PATIENCE), 'the wait "go"; pass timeout to')

    async def test_the_timeouts_of_asyncio_wait_outlast_sleeps_and_end_alike_in_each_run(self):
        async def handler(job):
            approval, reminders = asyncio.create_task(waited(job)), 0
            while (await asyncio.wait([approval], timeout=0.1 if reminders < 2 else 3600))[1]:
                reminders += 1
                await job.step(f"remind {reminders}", int)
            await job.sleep("nap", 0.1)
            return reminders

        for form in self.forms_of(handler):
            job = await self.run_job(form, attempts=1)
            while "myelin timeout 3 of go" not in [entry.name for entry in await job.history()]:
                self.assertIsNone((await job.status()).ended)
            await job.send("go")
            self.assertEqual(await job.result(PATIENCE), 2)

    async def test_a_timeout_beside_a_wait_is_left_alone(self):
        async def handler(job):
            other = asyncio.create_task(in_timeout(asyncio.sleep(60)))
            async with asyncio.timeout(60) as over:
                pass
            async with asyncio.TaskGroup() as group, asyncio.timeout(None):
                group.create_task(asyncio.wait_for(job.sleep("nap", 0.2), None))
                await in_timeout(job.step("work", asyncio.sleep, 0.05))
            other.cancel()
            return over.expired()

        for form in self.forms_of(handler):
            self.assertFalse(await (await self.run_job(form, attempts=1)).result(PATIENCE))

    async def test_a_step_that_has_timed_out_does_so_in_each_run(self):
        calls = []

        async def slow_at_first():
            calls.append("step")
            await asyncio.sleep(3600 if len(calls) == 1 else 0)

        async def handler(job):
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(asyncio.gather(job.step("slow", slow_at_first)), 0.3)
                calls.append("in time")
            await job.sleep("nap", 0)

        for form in self.forms_of(handler):
            calls.clear()
            await (await self.run_job(form, attempts=1)).result(PATIENCE)
            self.assertEqual(calls, ["step"])

    async def test_a_wait_that_is_cancelled_takes_no_later_message(self):
        async def handler(job):
            for turn in range(2):
                message = asyncio.create_task(job.receive(f"message {turn}", type="ok"))
                nap = asyncio.create_task(job.sleep(f"nap {turn}", 0))
                _, [loser] = await asyncio.wait({message, nap}, return_when=asyncio.FIRST_COMPLETED)
                loser.cancel()
            return (await job.receive("message 2", type="ok")).value

        for form in self.forms_of(handler):
            job = await self.run_job(form, attempts=1)
            while [wait.name for wait in await job.waits()] != ["message 2"]:
                self.assertIsNone((await job.status()).ended)
            await self.fails("JOB_CONFLICT", job.answer("message 0"))
            await job.send("ok", "yes")
            self.assertEqual(await job.result(PATIENCE), "yes")

    async def test_changed_code_does_not_pass_a_wait_that_was_cancelled(self):
        runs = []

        async def handler(job):
            runs.append(job.id)
            approval = asyncio.create_task(job.receive("approval"))
            await job.step("work", int)
            if runs.count(job.id) == 1:
                approval.cancel()
                await job.receive("go")
            await asyncio.wait([approval])

        for form in self.forms_of(handler):
            job = await self.run_job(form)
            await self.asleep(job, "go")
            await job.send("go")
            await self.asleep(job, "myelin: changed code 1")
            self.assertIn('has cancelled the wait "approval"', (await job.status()).error)

    async def test_gathered_plain_functions_run_in_the_loop_of_their_handler(self):
        async def handler(job):
            steps = [job.step(f"step {at}", threading.get_ident) for at in range(8)]
            needs_loop = job.step("loop", lambda: asyncio.get_running_loop().run_in_executor(None, int, 8))
            *threads, last = await asyncio.gather(*steps, needs_loop)
            return [set(threads) == {threading.get_ident()}, last]

        for form in self.forms_of(handler):
            self.assertEqual(await (await self.run_job(form, attempts=1)).result(PATIENCE), [True, 8])

    async def test_each_of_them_is_stored_before_the_next_begins(self):
        async def handler(job):
            def count():
                return self.blocking.jobs.get(job.id).status().steps

            return await asyncio.gather(*(job.step(f"step {at}", count) for at in range(5)))

        self.assertEqual(await (await self.run_job(handler)).result(PATIENCE), [*range(5)])

    async def test_a_plain_step_that_outlasts_its_timeout_does_so_in_each_run(self):
        for limit in (asyncio.wait_for, in_timeout):
            seen = []

            async def handler(job, limit=limit, seen=seen):
                try:
                    seen.append(await limit(job.step("slow", time.sleep, 0.6), 0.5))
                except TimeoutError:
                    seen.append("timeout")
                await job.sleep("nap", 0.3)

            await (await self.run_job(handler, attempts=1)).result(PATIENCE)
            self.assertEqual(set(seen), {"timeout"})

    async def test_with_parallel_steps_they_run_at_the_same_time(self):
        together = threading.Barrier(8, timeout=PATIENCE)

        async def handler(job):
            places = await asyncio.gather(*(job.step(f"block {at}", together.wait) for at in range(8)))
            here = threading.get_ident()
            return [*sorted(places), await job.step("alone", threading.get_ident) == here]

        for form in self.forms_of(handler):
            job = await self.run_with({"parallel_steps": True}, form, attempts=1)
            self.assertEqual(await job.result(PATIENCE), [*range(8), True])

    async def test_a_function_that_lacks_the_loop_in_its_thread_is_not_called_again(self):
        calls = []

        async def handler(job):
            await asyncio.gather(job.step("reserve", lambda: calls.append(1) or asyncio.get_running_loop()))

        job = await self.run_with({"parallel_steps": True}, handler)
        await self.fails("JOB_DEAD", job.result(PATIENCE), "make the function async")
        self.assertEqual(calls, [1])

    async def test_a_job_is_not_done_without_a_step_that_was_not_awaited(self):
        async def forgotten(job):
            job.step("send", int)

        async def left_in_task(job):
            async def notify():
                await job.step("send", int)

            job.input = asyncio.create_task(notify())

        async def child(job):
            job.child("send", "other")

        async def cancelled(job):
            asyncio.create_task(job.step("send", int)).cancel()

        for form in (*self.forms_of(forgotten), left_in_task, child):
            await self.fails("JOB_DEAD", (await self.run_job(form)).result(PATIENCE), '"send" has not run')
        await (await self.run_job(cancelled)).result(PATIENCE)

    async def test_a_plain_handler_cannot_run_an_async_step(self):
        job = await self.run_job(lambda job: job.step("send", asyncio.sleep, 0))
        await self.fails("JOB_DEAD", job.result(PATIENCE), '"send" is async, but its handler is plain')


@unittest.skipUnless(importlib.util.find_spec("uvloop"), "uvloop is not installed")
class IdiomsInUvloop(Idioms):
    def run(self, result=None):
        with mock.patch.object(asyncio.events, "new_event_loop", new_uvloop):
            return super().run(result)
