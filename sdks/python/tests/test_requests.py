"""Cancellation and streamed answers, frame by frame."""

import asyncio
import json
import pickle
import time
import unittest

from myelin import MyelinError
from myelin import _frames as f

from .fake_door import PATIENCE, AtDoor, soon

NUMBER = 1 << 31


def fault(code):
    return json.dumps({"code": code, "message": "", "kind": "recoverable"}).encode()


class Handlers(AtDoor):
    async def ask(self, handler, **options):
        channel = await self.agent.handle("ask", handler)
        self.door.send(f.REQUEST, channel.id, NUMBER, "ask", options)

    def cancel(self, code="SESSION_REQUEST_CANCELLED"):
        self.door.send(f.CANCEL, NUMBER, payload=fault(code))

    async def assert_nothing_sent(self):
        await self.agent.handle("round-trip", print)
        self.assertTrue(self.door.frames.empty())

    async def test_a_request_that_is_cancelled_at_once_is_cleaned_up_and_ended(self):
        seen = []

        async def handler(message):
            try:
                await asyncio.Event().wait()
            finally:
                seen.append(message)

        before = time.monotonic()
        await self.ask(handler, timeoutMs=5000)
        self.cancel("SESSION_REQUEST_TIMEOUT")
        self.assertEqual((await self.door.next())[:2], (f.FAIL, NUMBER))
        [message] = seen
        self.assertEqual((await message.signal).code, "SESSION_REQUEST_TIMEOUT")
        self.assertTrue(await asyncio.to_thread(message.signal.wait, PATIENCE))
        self.assertRaisesRegex(RuntimeError, "await message.signal", message.signal.wait)
        self.assertTrue(before + 5 <= message.deadline <= time.monotonic() + 5)
        self.assertEqual(pickle.loads(pickle.dumps(message)).deadline, message.deadline)

    async def test_a_closing_agent_still_gets_an_answer(self):
        async def handler(message):
            return (await message.signal).code

        await self.ask(handler)
        self.cancel("FABRIC_CLOSED")
        self.assertEqual((await self.door.next()).payload, b"FABRIC_CLOSED")

    async def test_a_lost_agent_cancels_its_handlers(self):
        tasks = asyncio.Queue()

        async def handler(message):
            tasks.put_nowait((asyncio.current_task(), message))
            await asyncio.Event().wait()

        await self.ask(handler)
        task, message = await soon(tasks.get())
        await self.lose()
        await soon(task)
        self.assertEqual(message.signal.reason.code, "DOOR_CLOSED")

    async def test_a_handler_that_closes_the_agent_runs_to_its_end(self):
        ended = asyncio.Event()

        async def handler(message):
            await self.agent.close()
            ended.set()

        await self.ask(handler)
        await soon(ended.wait())

    async def test_a_value_is_made_only_with_credit(self):
        made = []

        async def handler(message):
            for word in ("one", "two"):
                made.append(word)
                yield word

        await self.ask(handler, credit=1)
        self.assertEqual((await self.door.next()).payload, b"one")
        await self.assert_nothing_sent()
        self.assertEqual(made, ["one"])
        self.door.send(f.CREDIT, NUMBER, 1000)
        self.assertEqual([(await self.door.next()).op for _ in range(2)], [f.PART, f.END])

    async def test_a_stream_that_stops_for_its_signal_has_no_clean_end(self):
        def handler(message):
            yield "one"
            message.signal.wait(PATIENCE)

        await self.ask(handler, credit=1000)
        await self.door.next()
        self.cancel("FABRIC_CLOSED")
        self.assertEqual((await self.door.next()).op, f.FAIL)

    async def test_a_generator_runs_to_its_end_for_mail(self):
        made = []

        def handler(message):
            yield "dropped"
            made.append("all")

        channel = await self.agent.handle("ask", handler)
        self.door.send(f.MESSAGE, channel.id, NUMBER, "ask")
        self.assertEqual(((await self.door.next())[:2], made), ((f.ANSWER, NUMBER), ["all"]))

    async def test_a_reader_hears_of_a_cancellation_and_leaves_nobody_waiting(self):
        async with await self.agent.messages("ask") as reader:
            for number in (NUMBER, NUMBER + 1):
                self.door.send(f.REQUEST, reader.id, number, "ask")
            self.cancel()
            message = await soon(reader.next())
            self.assertEqual((await soon(message.signal)).code, "SESSION_REQUEST_CANCELLED")
        ends = [(await self.door.next())[:2] for _ in range(2)]
        self.assertEqual(ends, [(f.FAIL, NUMBER), (f.FAIL, NUMBER + 1)])


class Callers(AtDoor):
    async def test_an_error_follows_the_parts_before_it(self):
        parts = self.agent.request_stream("bob", "ask")
        first = asyncio.ensure_future(anext(parts))
        id = (await self.door.next()).id
        for word in (b"one", b"two"):
            self.door.send(f.PART, id, payload=word)
        self.door.send(f.FAIL, id, payload=fault("FABRIC_HANDLER_FAILED"))
        self.assertEqual([(await soon(first)).text, (await anext(parts)).text], ["one", "two"])
        with self.assertRaisesRegex(MyelinError, "FABRIC_HANDLER_FAILED"):
            await soon(anext(parts))

    async def test_an_agent_before_0_4_0_is_refused(self):
        await self.agent.close()
        self.greeting = {"extensions": ["requests"]}
        with self.assertRaisesRegex(MyelinError, "before 0.4.0; upgrade it"):
            await self.agent.start()


if __name__ == "__main__":
    unittest.main()
