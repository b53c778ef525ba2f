"""A reader that the program can no longer reach must not keep taking messages."""

import asyncio
import contextlib
import gc
import tempfile
import unittest
from pathlib import Path

import myelin
from myelin.sync import Agent as SyncAgent


class DroppedReaders(unittest.IsolatedAsyncioTestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        alice = cls.enterClassContext(SyncAgent(cls.folder / "alice", name="alice"))
        bob = SyncAgent(cls.folder / "bob", name="bob", listen="/ip4/127.0.0.1/tcp/0")
        cls.blocking_bob = cls.enterClassContext(bob)
        alice.join(bob.invite(roles=["member"]), roles=["member"])

    async def asyncSetUp(self):
        self.alice = await self.enterAsyncContext(myelin.Agent(self.folder / "alice"))
        self.bob = await self.enterAsyncContext(myelin.Agent(self.folder / "bob"))

    async def send(self, type, numbers):
        for number in numbers:
            await self.alice.mail("bob", type, number)

    async def assert_unread(self, type, numbers):
        async with await self.bob.inbox(type) as inbox:
            mails = [await inbox.next(timeout=10) for _ in numbers]
            self.assertCountEqual([mail and mail.value for mail in mails], numbers)
            self.assertIsNone(await inbox.next(timeout=0.2))
            for mail in mails:
                await mail.ack()

    async def test_mail_returns_when_an_exception_ends_the_loop(self):
        await self.send("raised", [0])
        with contextlib.suppress(ValueError):
            async for _ in await self.bob.inbox("raised"):
                raise ValueError
        await self.send("raised", [1])
        await self.assert_unread("raised", [0, 1])

    async def test_mail_returns_when_a_blocking_loop_is_left(self):
        await self.send("blocking", [0, 1])
        for _ in self.blocking_bob.inbox("blocking"):
            break
        await self.assert_unread("blocking", [0, 1])

    async def test_a_mail_stays_with_its_worker_until_that_releases_or_drops_it(self):
        await self.send("held", [0, 1, 2])
        first = await (await self.bob.inbox("held")).next()
        second = await (await self.bob.inbox("held")).next()
        await self.send("held", [3])
        await self.assert_unread("held", [2, 3])
        first.release()
        del second
        await self.assert_unread("held", [0, 1])

    async def test_a_second_end_of_a_mail_has_its_effect_or_fails(self):
        async def call(mail, name):
            try:
                return await mail.ack() if name == "ack" else getattr(mail, name)()
            except myelin.MyelinError as error:
                return error.code

        ended = "FABRIC_MAIL_ENDED"
        for first, second, expected in [
            ("ack", "ack", [None, None]),
            ("ack", "refuse", [None, ended]),
            ("ack", "release", [None, False]),
            ("refuse", "ack", [None, ended]),
            ("refuse", "refuse", [None, None]),
            ("refuse", "release", [None, False]),
            ("release", "ack", [True, ended]),
            ("release", "refuse", [True, ended]),
            ("release", "release", [True, False]),
        ]:
            type = f"{first}-{second}"
            await self.send(type, [0])
            async with await self.bob.inbox(type) as inbox:
                mail = await inbox.next(timeout=10)
                self.assertEqual([await call(mail, first), await call(mail, second)], expected, type)
                again = await inbox.next(timeout=10 if first == "release" else 0.1)
                self.assertEqual(again is not None, first == "release", type)

    async def test_a_loop_that_has_timed_out_takes_no_mail(self):
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(0.5):
                async for _ in await self.bob.inbox("late"):
                    self.fail("there is no mail yet")
        await self.send("late", [0])
        await self.assert_unread("late", [0])

    async def test_a_mail_can_be_acknowledged_after_its_reader_has_gone(self):
        await self.send("kept", [0, 1])
        mail = await (await self.bob.inbox("kept")).next()
        await self.send("kept", [2])
        await mail.ack()
        await self.assert_unread("kept", [1, 2])

    async def test_only_a_loop_that_goes_on_acknowledges(self):
        await self.send("resumed", [0, 1])
        inbox = await self.bob.inbox("resumed")
        with contextlib.suppress(ValueError):
            async for _ in inbox:
                raise ValueError
        gc.collect()
        self.assertCountEqual([(await inbox.next(timeout=10)).value for _ in range(2)], [0, 1])
        self.assertIsNone(await inbox.next(timeout=0.2))
        await inbox.aclose()
        await self.assert_unread("resumed", [0, 1])

    async def test_a_waiting_task_without_a_reference_goes_on_reading(self):
        arrived = asyncio.Queue()

        async def read(inbox):
            async for mail in inbox:
                arrived.put_nowait(mail.value)
                return

        asyncio.create_task(read(await self.bob.inbox("background")))  # noqa: RUF006
        await asyncio.sleep(0)
        gc.collect()
        await self.send("background", [7])
        self.assertEqual(await asyncio.wait_for(arrived.get(), 10), 7)

    async def test_the_type_of_a_dropped_reader_is_free_at_once(self):
        await (await self.bob.messages("note")).next(timeout=0)
        async with await self.bob.messages("note") as notes:
            await self.alice.send("bob", "note", 7)
            self.assertEqual((await notes.next(timeout=10)).value, 7)
