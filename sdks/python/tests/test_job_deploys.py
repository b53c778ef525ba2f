"""Changed code, versions, replays, labels, choices and contracts of queues."""

import asyncio
import importlib.util
import unittest

import myelin

from .fake_door import PATIENCE
from .job_case import JobCase, both

if HAS_PYDANTIC := importlib.util.find_spec("pydantic") is not None:
    from pydantic import BaseModel

    class Order(BaseModel):
        order: int
        reason: str = "none"

    class Refund(BaseModel):
        euros: int


def paying(name, paid):
    def steps(job):
        yield job.step(name, paid.append, name)
        yield job.receive("delivered")
        return name

    return both(steps)


class Deploys(JobCase):
    async def paid(self, handler):
        """A job that sleeps after its step, and has no worker."""
        self.queue += "_"
        async with await self.jobs.work(self.queue, handler):
            job = await self.jobs.submit(self.queue, 7, attempts=1)
            await self.asleep(job, "delivered")
        return job

    async def question(self, job):
        async with asyncio.timeout(PATIENCE):
            while not (waits := [one for one in await job.waits() if one.choices]):
                await asyncio.sleep(0.01)
        return waits[0]

    async def test_a_job_waits_for_a_person_or_for_code_that_fits(self):
        for kind, choice in ((0, "continue"), (1, None)):
            paid = []
            job = await self.paid(paying("pay", paid)[kind])
            changed = await self.jobs.work(self.queue, paying("charge", paid)[kind])
            await job.send("delivered")
            wait = await self.question(job)
            self.assertEqual((wait.choices, paid), (("continue", "fail"), ["pay"]))
            if choice is None:
                await changed.aclose()
                await self.jobs.work(self.queue, paying("pay", paid)[kind])
            else:
                await self.fails("JOB_INPUT", job.answer(wait, "Yes"))
                await job.answer(wait, choice, by="Zoë")
            self.assertEqual(await job.result(PATIENCE), "charge" if choice else "pay")
            self.assertEqual([one.by for one in await job.history() if one.by], ["Zoë"] if choice else [])

    async def test_a_call_of_another_kind_lets_the_job_wait_too(self):
        job = await self.paid(paying("pay", [])[0])
        await self.jobs.work(self.queue, lambda job: job.sleep("pay", 0))
        await job.send("delivered")
        await job.answer(await self.question(job), "fail")
        await self.fails("JOB_DEAD", job.result(PATIENCE), "was stored as a step")

    async def test_a_job_stays_with_its_version(self):
        old = await self.paid(paying("v1", [])[0])
        await self.jobs.work(self.queue, paying("v1", [])[0])
        await self.jobs.work(self.queue, paying("v2", [])[1], version=2)
        new = await self.jobs.submit(self.queue)
        await self.asleep(new, "delivered")
        self.assertEqual([one.id for one in await self.jobs.list(self.queue, version=2)], [new.id])
        for job in (old, new):
            await job.send("delivered")
        self.assertEqual([await job.result(PATIENCE) for job in (old, new)], ["v1", "v2"])

    async def test_an_exported_job_replays_without_running_a_step(self):
        paid = []
        job = await self.paid(paying("pay", paid)[0])
        exported = await job.export()
        for kind in range(2):
            await self.jobs.replay(self.queue, paying("pay", paid)[kind], exported)
            replaying = self.jobs.replay(self.queue, paying("charge", paid)[kind], exported)
            await self.fails("JOB_CONFLICT", replaying, '"charge".*"pay"')
        await self.fails(
            "JOB_CONFLICT", self.jobs.replay(self.queue, lambda job: 1 / 0, exported), "division"
        )
        await self.fails("JOB_INPUT", self.jobs.replay(self.queue, print, "{}"))
        await asyncio.to_thread(self.blocking.jobs.replay, self.queue, paying("pay", paid)[1], exported)
        self.assertEqual((paid, (await job.status()).steps), (["pay"], 1))

    async def test_a_handler_gets_the_labels_of_its_job(self):
        for labels in ({"customer": "Zoë"}, None):
            job = await self.run_job(lambda job: job.labels, labels=labels)
            self.assertEqual(await job.result(PATIENCE), labels or {})

    async def test_searches_find_keys_and_labels(self):
        job = await self.jobs.submit(self.queue, idempotency_key="order-4711", labels={"shop": "north"})
        await self.jobs.submit(self.queue, idempotency_key="order-47110")
        for query in ({"search": "4711"}, {"labels": {"shop": "north"}}, {"idempotency_key": "order-4711"}):
            [found] = await self.jobs.list(**query)
            self.assertEqual((found.id, found.labels), (job.id, {"shop": "north"}))
            self.assertEqual(found.idempotency_key, "order-4711")


@unittest.skipUnless(HAS_PYDANTIC, "pydantic is not installed")
class Contracts(JobCase):
    async def test_a_contract_parses_both_sides_and_a_refusal_is_not_retried(self):
        refund = myelin.contract(self.queue, input=Order, output=Refund)
        await self.jobs.work(refund, lambda job: {"euros": job.input.order or job.input.reason})
        self.assertEqual(await (await self.jobs.submit(refund, Order(order=7))).result(), Refund(euros=7))
        await self.fails("JOB_INPUT", self.jobs.submit(refund, {"order": "many"}), "order: ")
        parent = await self.run_job(lambda job: job.child("a", refund, {"order": 8}).euros)
        self.assertEqual(await parent.result(PATIENCE), 8)
        for input, says in (
            ({"order": "many"}, "the input of .* order: "),
            ({"order": 0}, "the result .* euros: "),
        ):
            job = await self.jobs.submit(refund.name, input)
            await self.fails("JOB_DEAD", job.result(PATIENCE), says)
            self.assertEqual((await job.status()).attempt, 1)

    async def test_a_stricter_contract_lets_a_job_that_has_begun_wait(self):
        job = await Deploys.paid(self, paying("pay", [])[0])
        await self.jobs.work(myelin.contract(self.queue, input=Order), print)
        await job.send("delivered")
        self.assertIn("does not fit its contract", (await Deploys.question(self, job)).question)
        await self.fails("JOB_DEAD", (await self.jobs.submit(self.queue, 7)).result(PATIENCE))

    async def test_a_child_that_has_started_keeps_an_input_that_no_longer_fits(self):
        def parent(leaf):
            return lambda job: (job.child("a", leaf, {"order": "many"}), job.receive("delivered"))[0]

        await self.jobs.work("leaf", lambda job: 7)
        job = await Deploys.paid(self, parent("leaf"))
        await self.jobs.work(self.queue, parent(myelin.contract("leaf", input=Order)))
        await job.send("delivered")
        self.assertEqual(await job.result(PATIENCE), 7)
        await self.fails("JOB_DEAD", (await self.jobs.submit(self.queue)).result(PATIENCE), "order: ")
