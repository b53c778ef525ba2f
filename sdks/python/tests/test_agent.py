"""Agents of Python programs, in processes of their own, over loopback."""

import asyncio
import os
import signal
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

import myelin
from myelin import MyelinError
from myelin.sync import Agent as SyncAgent

LOOPBACK = "/ip4/127.0.0.1/tcp/0"


async def soon(condition, seconds=10):
    for _ in range(seconds * 20):
        if result := condition():
            return result
        await asyncio.sleep(0.05)
    raise AssertionError("it did not happen in time")


class Pair(unittest.IsolatedAsyncioTestCase):
    """Alice and Bob trust each other. Their agents run all the time, and each test connects to them."""

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        alice = cls.enterClassContext(SyncAgent(cls.folder / "alice", name="alice"))
        bob = cls.enterClassContext(SyncAgent(cls.folder / "bob", name="bob", listen=LOOPBACK))
        alice.join(bob.invite(roles=["member"]), roles=["member"])
        cls.token = bob.invite()

    async def asyncSetUp(self):
        self.alice = await self.enterAsyncContext(myelin.Agent(self.folder / "alice"))
        self.bob = await self.enterAsyncContext(myelin.Agent(self.folder / "bob"))

    async def test_a_refusal_has_a_reason_and_data(self):
        def refuse(message):
            raise myelin.Refused("sold out", reason="out_of_stock", data={"left": 0, "shop": object()})

        await self.bob.handle("order", refuse)
        with self.assertRaises(MyelinError) as caught:
            await self.alice.request("bob", "order")
        self.assertEqual((caught.exception.reason, caught.exception.data), ("out_of_stock", {"left": 0}))

    async def test_an_agent_that_cannot_start_gives_its_code(self):
        with self.assertRaises(MyelinError) as caught:
            await myelin.Agent(self.folder / "carol", settings={"no.such": 1}).start()
        self.assertEqual(caught.exception.data, {"code": "CLI_CONFIGURATION"})

    async def test_requests_are_answered_by_functions(self):
        async def add(message):
            return {"sum": sum(message.value)}

        def refuse(message):
            raise myelin.Refused("not today")

        def fail(message):
            raise KeyError("secret")

        for type, handler in (("add", add), ("refuse", refuse), ("fail", fail)):
            await self.bob.handle(type, handler)
        await self.bob.handle("other", lambda message: myelin.Reply("json", [message.sender]))
        self.assertEqual((await self.alice.request("bob", "add", [1, 2, 3])).value, {"sum": 6})
        other = await self.alice.request("bob", "other")
        self.assertEqual((other.type, other.value), ("json", [self.alice.id]))
        for type, code in (
            ("refuse", "FABRIC_HANDLER_REFUSED"),
            ("fail", "FABRIC_HANDLER_FAILED"),
            ("unknown", "FABRIC_TYPE_UNKNOWN"),
        ):
            with self.assertRaises(MyelinError) as caught:
                await self.alice.request("bob", type)
            self.assertEqual(caught.exception.code, code)
            self.assertNotIn("secret", str(caught.exception))
        with self.assertRaises(MyelinError) as caught:
            await self.alice.request("carol", "add")
        self.assertEqual(caught.exception.code, "FABRIC_PEER_UNKNOWN")

    async def test_a_reader_that_rests_holds_up_nobody_else(self):
        reader = await self.bob.messages("flood")
        payload = b"x" * 50_000
        sending = asyncio.gather(*(self.alice.send("bob", "flood", payload) for _ in range(200)))
        # Far more than the credit of the channel has been sent, and the same connection still answers.
        await soon(lambda: len(reader._items) > 10)
        await asyncio.sleep(0.3)
        self.assertLess(len(reader._items), 40)
        self.assertEqual((await self.bob.status())["name"], "bob")
        for _ in range(200):
            self.assertEqual((await reader.__anext__()).buffer, payload)
        await sending

    async def test_close_lets_a_streamed_answer_end(self):
        async def rows(message):
            yield 1
            await asyncio.sleep(0.5)
            yield message.signal.is_set()

        await self.bob.handle("slow", rows)
        values, closing = [], None
        async for part in self.alice.request_stream("bob", "slow", 0):
            values.append(part.value)
            closing = closing or asyncio.ensure_future(self.bob.close())
        await closing
        self.assertEqual(values, [1, False])

    async def test_close_waits_for_the_body_of_a_loop_and_gives_it_no_further_mail(self):
        for n in (1, 2):
            await self.alice.mail("bob", "slow", n, receipt="stored")
        begun, ended = [], []

        async def read():
            async for mail in await self.bob.inbox("slow"):
                begun.append(mail.value)
                await asyncio.sleep(0.5)
                ended.append((await self.bob.status())["name"])

        reading = asyncio.ensure_future(read())
        await soon(lambda: begun)
        await self.bob.close()
        self.assertEqual((begun, ended), ([1], ["bob"]))
        await asyncio.gather(reading, return_exceptions=True)
        await self.bob.start()
        with self.assertNoLogs("myelin", "WARNING"):
            async for mail in await self.bob.inbox("slow"):
                self.assertEqual((mail.value, mail.attempts), (2, 0))
                await mail.ack()
                await self.bob.close()
                break

    async def test_mail_waits_until_it_is_acknowledged(self):
        await self.alice.mail("bob", "letter", {"n": 1})
        await self.alice.mail("bob", "letter", {"n": 2}, receipt="stored", key="two")
        inbox = await self.bob.inbox()
        first = await inbox.__anext__()
        self.assertEqual((first.value, first.attempts), ({"n": 1}, 0))
        # The program ends before it asks for the next one.
        await self.bob.close()
        await self.bob.start()
        async with await self.bob.inbox("letter") as inbox:
            for n in (1, 2):
                mail = await inbox.next(timeout=10)
                self.assertEqual(mail.value["n"], n)
                await mail.ack()
            self.assertIsNone(await inbox.next(timeout=0.2))
        async with await self.bob.inbox("letter") as inbox:
            self.assertIsNone(await inbox.next(timeout=0.2))

    async def test_streams_carry_bytes_both_ways(self):
        async def count(stream):
            total = 0
            async for chunk in stream:
                total += len(chunk)
            await stream.write(str(total).encode())

        await self.bob.accept("count", count)
        async with await self.alice.stream("bob", "count") as stream:
            data = bytearray(b"x" * 700_000)
            for _ in range(10):
                await stream.write(data)
            stream.finish()
            self.assertEqual(await stream.read(), b"7000000")

    async def test_a_subscriber_learns_of_a_gap(self):
        gaps = asyncio.Queue()
        topic = await self.alice.subscribe("gaps", on_gap=gaps.put)
        await self.bob.publish("gaps", "first")
        first = await topic.next(timeout=10)
        self.assertEqual((first.number, first.gap), (1, None))
        await self.bob.disconnect(self.alice.id)
        with self.assertRaises(MyelinError):
            await self.bob.publish("gaps", "lost")
        await self.alice.ping(self.bob.id)
        gap = await asyncio.wait_for(gaps.get(), 10)
        self.assertEqual(gap, myelin.TopicGap("dropped", 1, self.bob.id, "gaps"))
        await self.bob.publish("gaps", "next")
        third = await topic.next(timeout=10)
        self.assertEqual((third.text, third.number, third.gap), ("next", 3, myelin.Gap("dropped", 1)))

    async def test_topics_and_groups(self):
        topic = await self.alice.subscribe("news/*")
        self.assertEqual(await self.bob.publish("news/ai", "hello"), 1)
        heard = await topic.next(timeout=10)
        self.assertEqual((heard.topic, heard.text, heard.sender), ("news/ai", "hello", self.bob.id))
        team = await self.bob.groups.create("team")
        await team.invite("alice")
        while not await self.alice.groups.invitations():
            await asyncio.sleep(0.05)
        joined = await self.alice.groups.join("team")
        self.assertRegex(await joined.send("greeting", "hi all"), "^[0-9a-f]{32}$")
        self.assertEqual(await joined.gaps(), [])
        message = await (await team.messages()).next(timeout=10)
        self.assertEqual((message.text, message.sender), ("hi all", self.alice.id))
        self.assertEqual(len(await team.members()), 2)

    async def test_a_reader_goes_on_in_a_renewed_group(self):
        team = await self.bob.groups.create("crew")
        await team.invite("alice")
        while not await self.alice.groups.invitations():
            await asyncio.sleep(0.05)
        joined = await self.alice.groups.join("crew")
        reader = await joined.messages()
        await self.bob.call("group-renew", group="crew")
        while len(await team.members()) < 2:
            await asyncio.sleep(0.05)
        await team.send("note", "renewed")
        self.assertEqual((await reader.next(timeout=10)).text, "renewed")
        self.assertTrue((await joined.elect(self.alice.id))["hasQuorum"])
        self.assertEqual([one["isAdmin"] for one in await joined.members()], [True])

    async def test_two_programs_share_an_agent(self):
        async with myelin.Agent(self.folder / "bob") as second:
            self.assertEqual(second.id, self.bob.id)
            await self.bob.handle("mine", lambda message: "first")
            with self.assertRaises(MyelinError) as caught:
                await second.handle("mine", lambda message: "second")
            self.assertEqual(caught.exception.code, "FABRIC_HANDLER_EXISTS")
            for program, name in ((self.bob, "first"), (second, "second")):
                await program.handle("ours", lambda message, name=name: name, shared=True)
            answers = {(await self.alice.request("bob", "ours")).text for _ in range(4)}
            self.assertEqual(answers, {"first", "second"})
            # A guest cannot change whom the agent trusts.
            with self.assertRaises(MyelinError) as caught:
                await second.invite()
            self.assertEqual(caught.exception.code, "NODE_DOOR_FORBIDDEN")
        self.assertEqual((await self.alice.request("bob", "ours")).text, "first")

    async def test_a_killed_agent_is_an_error_and_not_a_deadlock(self):
        carol = await self.enterAsyncContext(myelin.Agent(name="carol"))
        await carol.join(type(self).token)
        await self.bob.handle("wait", lambda message: asyncio.sleep(60))
        waiting = asyncio.ensure_future(carol.request("bob", "wait"))
        reader = await carol.messages("never")
        await asyncio.sleep(0.1)
        carol._life.child.process.kill()
        for pending in (waiting, reader.__anext__(), carol.send("bob", "x")):
            with self.assertRaises(myelin.AgentGone):
                await pending


class Programs(unittest.TestCase):
    def test_a_killed_program_leaves_no_agent_behind(self):
        program = textwrap.dedent("""
            import asyncio, myelin
            async def main():
                async with myelin.Agent() as agent:
                    print((await agent.status())["pid"], flush=True)
                    await asyncio.sleep(60)
            asyncio.run(main())
        """)
        with subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE) as process:
            agent = int(process.stdout.readline())
            os.kill(process.pid, signal.SIGKILL)
        deadline = 200
        while Path(f"/proc/{agent}/stat").exists() and deadline > 0:
            state = Path(f"/proc/{agent}/stat").read_text().rsplit(")", 1)[1].split()[0]
            if state == "Z":
                break
            deadline -= 1
            signal.sigtimedwait([], 0.05)
        self.assertGreater(deadline, 0, "the agent is still there")

    def test_programs_without_asyncio(self):
        with SyncAgent(name="alice") as alice, SyncAgent(name="bob", listen=LOOPBACK) as bob:
            bob.invite()
            (unused,) = bob.invitations()
            self.assertTrue(bob.withdraw(unused["id"]))
            self.assertEqual(bob.invitations(), [])
            alice.join(bob.invite(roles=["member"]), roles=["member"])
            self.assertEqual(alice.request("bob", "echo", "hello").text, "hello")
            with bob.messages("note") as notes:
                alice.send("bob", "note", "one")
                self.assertEqual(notes.next(timeout=10).text, "one")
                self.assertIsNone(notes.next(timeout=0.1))

    def test_an_agent_that_cannot_start_says_why(self):
        with (
            self.assertRaisesRegex(MyelinError, "no.such.setting"),
            SyncAgent(settings={"no.such.setting": 1}),
        ):
            pass


class Document(unittest.IsolatedAsyncioTestCase):
    """The classes with the names of a neural communication library."""

    async def test_agents_find_each_other_and_talk(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        key = folder / "mesh.key"
        key.touch(0o600)
        key.write_text(myelin.neural_comm._mesh_key(os.urandom(32)))
        loopback = {"mesh.keyFile": str(key), "udp.multicastInterface": "127.0.0.1"}
        options = {"encryption": "chacha20_poly1305", "discovery": "mdns", "settings": loopback}
        async with (
            myelin.NeuralComm(transport="tcp", home=folder / "1", name="agent_1", **options) as one,
            myelin.NeuralComm(transport="quic", home=folder / "2", name="agent_2", **options) as two,
        ):

            async def first():
                async for message in two.message_stream():
                    return message

            reading = asyncio.ensure_future(first())
            await soon(lambda: len(two.agent._life._lasting) == len(myelin.neural_comm._TYPES))
            while not await two.agent.peers():
                await asyncio.sleep(0.05)
            response = await one.send_message(
                target="agent_2", message_type="status_update", payload={"state": "busy", "progress": 0.5}
            )
            self.assertEqual(response.payload, b"")
            message = await reading
            self.assertEqual(message.type, "status-update")
            self.assertEqual(message.value, {"state": "busy", "progress": 0.5})
            [peer] = await one.agent.peers()
            self.assertIn("chacha20-poly1305 ", peer["security"])

    async def test_a_secret_makes_a_channel(self):
        loopback = {"udp.multicastInterface": "127.0.0.1"}
        key = os.urandom(32)
        async with (
            myelin.SecureChannel("agent_456", key, settings=loopback) as one,
            myelin.SecureChannel("agent_123", key, settings=loopback) as two,
            myelin.SecureChannel("agent_789", os.urandom(32), settings=loopback) as stranger,
        ):
            await one.send("agent_123", b"hello")
            self.assertEqual((await two.receive(timeout=10)).payload, b"hello")
            with self.assertRaises(MyelinError):
                await stranger.send("agent_123", b"hello", timeout=0.5)
        with self.assertRaises(ValueError):
            myelin.SecureChannel("agent", b"short")

    async def test_a_swarm_is_joined_by_its_address(self):
        swarm = myelin.SwarmNetwork(topology="mesh", listen=LOOPBACK)
        async with myelin.Agent(name="first", listen=LOOPBACK) as first, swarm:
            await swarm.join(await first.invite())
            self.assertEqual([peer["name"] for peer in await swarm.members()], ["first"])


if __name__ == "__main__":
    unittest.main()
