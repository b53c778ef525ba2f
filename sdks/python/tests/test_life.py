"""What a program sees when its agent ends or stands still, or when it gives up a call itself."""

import asyncio
import pickle
import unittest
from unittest import mock

import myelin
from myelin import AgentGone, MyelinError, _life, _link, _watchdog
from myelin import _frames as f

from .fake_door import AtDoor, soon

NUMBER = 1 << 31


class Losses(AtDoor):
    async def test_all_readers_raise_and_handlers_come_back(self):
        kept = await self.agent.handle("kept", print)
        await self.agent.remove(await self.agent.handle("removed", print))
        await self.agent.accept("file", print)
        reader = await self.agent.messages("news")
        waiting = [asyncio.ensure_future(work) for work in (reader.next(), reader.next(), anext(reader))]
        await self.lose()
        for outcome in await soon(asyncio.gather(*waiting, return_exceptions=True)):
            self.assertIsInstance(outcome, AgentGone)
        await asyncio.gather(self.agent.start(), self.agent.start())
        self.assertEqual((len(self.connections), list(self.door.channels)), (2, ["kept", "file"]))
        await self.agent.remove(kept)
        self.assertEqual((await self.door.next())[:2], (f.CLOSE, self.door.channels["kept"].id))

    async def test_serving_goes_on_until_the_agent_is_closed(self):
        heard = asyncio.Queue()
        await self.agent.handle("note", heard.put_nowait)
        serving = asyncio.ensure_future(self.agent.serve_forever())
        await self.lose()
        while len(self.connections) < 2 or "note" not in self.door.channels:
            self.assertFalse(serving.done())
            await asyncio.sleep(0)
        self.door.send(f.MESSAGE, self.door.channels["note"].id, payload=b"again")
        self.assertEqual((await soon(heard.get())).text, "again")
        await asyncio.gather(self.agent.close(), self.agent.close())
        await soon(serving)

    async def test_serving_outlasts_a_long_absence_of_the_agent(self):
        self.enterContext(mock.patch.object(_life, "RETURN_SECONDS", 0))
        await self.agent.handle("note", print)
        serving = asyncio.ensure_future(self.agent.serve_forever())
        hidden = self.path.rename(self.path.with_name("away"))
        await self.lose()
        with self.assertRaisesRegex(AgentGone, "no agent listens"):
            await soon(self.agent.start())
        await asyncio.sleep(0.2)
        hidden.rename(self.path)
        while len(self.connections) < 2 or "note" not in self.door.channels:
            self.assertFalse(serving.done())
            await asyncio.sleep(0)
        self.path.unlink()
        await self.lose()
        await self.agent.close()
        await soon(serving)

    async def test_serving_ends_after_the_wait_that_its_program_has_set(self):
        self.enterContext(mock.patch.object(_life, "RETURN_SECONDS", 0))
        async with myelin.Agent(socket=self.path, wait=0.01) as agent:
            serving = asyncio.ensure_future(agent.serve_forever())
            await asyncio.sleep(0)
            self.path.unlink()
            self.door.transport.abort()
            with self.assertLogs("myelin", "WARNING"), self.assertRaisesRegex(AgentGone, "no agent listens"):
                await soon(serving)

    async def test_a_reader_ends_quietly_only_when_its_program_closes(self):
        reader = await self.agent.messages("news")
        waiting = asyncio.ensure_future(reader.next())
        await self.agent.close()
        self.assertIsNone(await soon(waiting))

    async def test_a_handler_that_fails_in_any_way_is_answered(self):
        async def cancelled(message):
            raise asyncio.CancelledError

        def of_another_agent(message):
            raise AgentGone

        def odd(message):
            raise myelin.Refused("\ud800" * 20_000_000)

        with self.assertLogs("myelin", "ERROR"):
            for handler in (cancelled, of_another_agent, odd):
                channel = await self.agent.handle("ask", handler)
                self.door.send(f.REQUEST, channel.id, NUMBER)
                self.assertEqual((await self.door.next())[:2], (f.FAIL, NUMBER))

    async def test_another_event_loop_is_told_so_and_sends_nothing(self):
        with self.assertRaisesRegex(RuntimeError, "another event loop"):
            await asyncio.to_thread(asyncio.run, self.agent.send("bob", "note"))
        await self.agent.post("bob", "own")
        self.assertEqual((await self.door.next()).type, "own")

    def test_errors_travel_between_processes(self):
        for error in (MyelinError("CODE", "text", "usage"), AgentGone("text")):
            copy = pickle.loads(pickle.dumps(error))
            self.assertEqual((type(copy), str(copy), vars(copy)), (type(error), str(error), vars(error)))


class Frozen(AtDoor):
    async def test_a_request_keeps_its_time_limit(self):
        with mock.patch.object(_link, "_LATE_SECONDS", 0), self.assertRaises(MyelinError) as caught:
            await soon(self.agent.request("bob", "ask", timeout=0.01))
        self.assertEqual(caught.exception.code, "SESSION_REQUEST_TIMEOUT")

    async def test_an_idle_agent_is_kept_and_a_silent_one_given_up(self):
        await self.agent.close()
        self.enterContext(mock.patch.object(_watchdog, "TICK_SECONDS", 0.001))
        await self.agent.start()
        reader = await self.agent.messages("news")
        self.assertIsNone(await reader.next(timeout=0.1))
        self.is_frozen = True
        with self.assertLogs("myelin", "WARNING"):
            for work in (self.agent.peers, reader.next, self.agent.start):
                with self.assertRaisesRegex(AgentGone, "does not respond"):
                    await soon(work())

    async def test_closing_ends_a_start(self):
        await self.agent.close()
        self.is_frozen = True
        starting = asyncio.ensure_future(self.agent.start())
        while len(self.connections) < 2:
            await asyncio.sleep(0)
        await soon(self.agent.close())
        with self.assertRaisesRegex(AgentGone, "closed while it started"):
            await soon(starting)


class Cancelled(AtDoor):
    async def test_a_channel_that_was_being_opened_is_closed(self):
        self.is_frozen = True
        opening = asyncio.ensure_future(self.agent.messages("news"))
        asked = await self.door.next()
        opening.cancel()
        self.assertEqual((await self.door.next())[:2], (f.CLOSE, asked.id))
        self.door.send(f.ANSWER, asked.id)
        self.assertEqual((await self.door.next())[:2], (f.CLOSE, asked.id))

    async def test_half_a_write_never_looks_like_a_whole_stream(self):
        stream = await self.agent.stream("bob", "file")
        writing = asyncio.ensure_future(stream.write(bytes(4 << 20)))
        await self.door.next()
        writing.cancel()
        await asyncio.wait({writing})
        stream.finish()
        while (frame := await self.door.next()).op == f.DATA:
            pass
        self.assertEqual(frame.op, f.CLOSE)
        with self.assertRaisesRegex(MyelinError, "halfway"):
            await stream.write(b"more")


if __name__ == "__main__":
    unittest.main()
