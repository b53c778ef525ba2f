"""What ``reconnect=True`` does beyond the compliance cases."""

import asyncio
import threading

import myelin
import myelin.sync
from myelin import _frames as f

from .fake_door import AtDoor, soon


class Reconnecting(AtDoor):
    async def returned(self, count, *names):
        while len(self.connections) < count or not all(name in self.door.channels for name in names):
            await asyncio.sleep(0.01)

    async def test_it_needs_an_agent_that_others_start(self):
        with self.assertRaisesRegex(ValueError, "attach or socket"):
            myelin.Agent(reconnect=True)

    async def test_a_loop_of_the_sync_agent_goes_on_and_ends_at_close(self):
        agent = myelin.sync.Agent(socket=self.path, reconnect=True)
        self.addAsyncCleanup(asyncio.to_thread, agent.close)
        await asyncio.to_thread(agent.start)
        reader = await asyncio.to_thread(agent.messages, "news")
        has_read = threading.Event()

        def read():
            return [(message.payload, has_read.set())[0] for message in reader]

        reading = asyncio.ensure_future(asyncio.to_thread(read))
        self.door.transport.abort()
        await soon(self.returned(3, "news"))
        self.door.send(f.MESSAGE, self.door.channels["news"].id, payload=b"again")
        await soon(asyncio.to_thread(has_read.wait, 10))
        self.door.transport.abort()
        await soon(asyncio.to_thread(agent.close))
        self.assertEqual(await soon(reading), [b"again"])

    async def test_closing_ends_serving_readers_and_waiting_calls_and_leaves_no_task(self):
        before = asyncio.all_tasks()
        agent = await myelin.Agent(socket=self.path, reconnect=True)
        reader = await agent.messages("news")
        link = agent.link
        link.abort()
        await link.closed
        work = (agent.serve_forever(), reader.next(), agent.send("bob", "note"))
        waiting = asyncio.gather(*work, return_exceptions=True)
        await asyncio.sleep(0)
        await soon(agent.close())
        served, item, sent = await soon(waiting)
        self.assertEqual((served, item, type(sent)), (None, None, myelin.AgentGone))
        self.assertEqual(asyncio.all_tasks() - before, set())
