"""Tensors beside other values, and above the packet limit, between real agents."""

import asyncio
import dataclasses
import importlib.util
import tempfile
import unittest
from pathlib import Path

import myelin
from myelin import MyelinError, payloads, tensors
from myelin import _frames as f
from myelin import _transfers as t
from myelin.sync import Agent as SyncAgent

from .fake_door import soon

HAS_NUMPY = importlib.util.find_spec("numpy") is not None
if HAS_NUMPY:
    import numpy as np

LOOPBACK = "/ip4/127.0.0.1/tcp/0"
MIB = 1 << 20
POLICY = """
[roles.member]
sends = ["*"]
receives = ["*"]
[roles.narrow]
sends = ["open", "needy", "paced"]
receives = ["*"]
subscribes = true
[requires]
needy = ["real-time"]
[rates]
types.paced = { bytesPerSecond = 17_000_000 }
"""


def large(mib=17):
    return np.arange(mib * MIB // 4 + 3, dtype="u4")


def received(value):
    return myelin.Message("peer", "any", payloads.encode("any", value))


@unittest.skipUnless(HAS_NUMPY, "Python lacks numpy")
class Values(unittest.TestCase):
    def test_arrays_keep_their_places_among_other_values(self):
        @dataclasses.dataclass
        class Layer:
            bias: object

        one, two = np.ones((2, 3), "f2"), np.arange(4)
        message = received(
            {"step": 7, "x": one, "layers": [None, Layer(two)], "layers.1.bias": one, "3": [two]}
        )
        value = message.value
        self.assertEqual((value["step"], value["layers"][0]), (7, None))
        for found, sent in ((value["x"], one), (value["layers"][1]["bias"], two), (value["3"][0], two)):
            np.testing.assert_array_equal(found, sent, strict=True)
        np.testing.assert_array_equal(value["layers.1.bias"], one)
        np.testing.assert_array_equal(message.tensors()["x"], one)
        np.testing.assert_array_equal(received([one, two]).value[1], two)
        np.testing.assert_array_equal(received(two).value, two)

    def test_small_arrays_are_writable_and_share_the_memory_of_their_message(self):
        message = received({"x": np.zeros(2)})
        message.tensors()["x"] += 1
        self.assertEqual(message.value["x"].tolist(), [1, 1])

    def test_a_refusal_names_the_field(self):
        with self.assertRaisesRegex(TypeError, "at other: .* set"):
            received({"x": np.zeros(2), "other": set()})
        with self.assertRaisesRegex(TypeError, "at loss: .* float32"):
            received({"loss": np.float32(1), "step": 1})

    def test_malformed_files_are_refused(self):
        wrong = tensors.pack({"x": np.zeros(1)}, {"myelin.value": "[]", "myelin.paths": '{"x": ["a", 1]}'})
        twice = tensors.pack({"x": np.zeros(1), "y": np.zeros(1)}).replace(b"[8,16]", b"[0, 8]")[:-8]
        for payload in (wrong, twice):
            with self.assertRaises(ValueError):
                myelin.Message("peer", "any", payload).value  # noqa: B018


class Room(unittest.TestCase):
    def test_pieces_count_once_in_any_order(self):
        transfer = t.Transfer("peer", "any", t.PIECE_BYTES + 1, 0)
        for at, piece in ((1, b"x"), (0, b"short"), (2 * t.PIECE_BYTES, b"x"), (t.PIECE_BYTES, b"xx")):
            self.assertFalse(transfer.put(at, piece))
        for _ in range(2):
            self.assertTrue(transfer.put(t.PIECE_BYTES, b"z") and transfer.put(0, bytes(t.PIECE_BYTES)))
        self.assertEqual(transfer.payload, bytes(t.PIECE_BYTES) + b"z")

    def test_peers_that_never_finish_hold_a_bounded_room_for_a_bounded_time(self):
        room = t.Transfers(100)
        added = [room.add(t.Transfer(peer, "any", 60, 0)) for peer in "aabcd"]
        self.assertEqual(added, [True, False, True, True, False])
        self.assertTrue(room.add(t.Transfer("d", "any", 60, t.STALL_SECONDS)))
        self.assertEqual([one.peer for one in room.held.values()], ["b", "c", "d"])
        room.expire(t.IDLE_SECONDS)
        self.assertEqual([one.peer for one in room.held.values()], ["d"])

    def test_a_transfer_belongs_to_its_peer_and_type(self):
        room, transfer = t.Transfers(100), t.Transfer("a", "any", 1, 0)
        room.add(transfer)
        found = [room.find(transfer.id, *names, 0) for names in (("b", "any"), ("a", "other"), ("a", "any"))]
        self.assertEqual(found, [None, None, transfer])


@unittest.skipUnless(HAS_NUMPY, "Python lacks numpy")
class Pair(unittest.IsolatedAsyncioTestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.folder / "policy.toml").write_text(POLICY)
        settings = {"access.policyFile": str(cls.folder / "policy.toml")}
        cls.host = SyncAgent(cls.folder / "bob", name="bob", listen=LOOPBACK, settings=settings)
        cls.guest = SyncAgent(cls.folder / "alice", name="alice")
        token = cls.enterClassContext(cls.host).invite(roles=["member"])
        cls.enterClassContext(cls.guest).join(token, roles=["member"])

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.alice, self.bob = await self.program("alice"), await self.program("bob")

    async def program(self, home, **options):
        return await self.enterAsyncContext(myelin.Agent(self.folder / home, **options))

    async def fails(self, code, pattern, work):
        with self.assertRaisesRegex(MyelinError, pattern) as caught:
            await soon(work)
        self.assertEqual(caught.exception.code, code)

    async def assert_nothing_held(self, agent):
        async def emptied():
            while agent.link.pieces.incoming.held or agent.link.pieces.answers.held:
                await asyncio.sleep(0.01)

        await soon(emptied())

    async def test_a_request_and_its_answer_travel_in_pieces(self):
        def add(message):
            self.assertTrue(message.is_request and 0 < message.time_left < 100)
            message.value["x"] += 1
            return {"y": [message.value["x"]], "step": message.value["step"] + 1}

        await self.bob.handle("add", add)
        answer = await self.alice.request("bob", "add", {"x": large(), "step": 3}, timeout=100)
        self.assertEqual((answer.sender, answer.type, answer.value["step"]), (self.bob.id, "add", 4))
        self.assertTrue(np.array_equal(answer.value["y"][0], large() + 1))
        self.assertTrue(answer.value["y"][0].flags.writeable)
        await self.assert_nothing_held(self.bob)
        services = await self.alice.call("services", agents=[self.bob.id])
        self.assertNotIn("pieces", str(services))

    async def test_sizes_around_the_limit_arrive(self):
        await self.bob.handle("mirror", lambda message: message.buffer)
        for beyond in (-28, -27, 0, 1):
            head = len(tensors.pack({"": np.zeros(16 * MIB - 100, "u1")})) - (16 * MIB - 100)
            array = np.ones(16 * MIB - head + beyond, "u1")
            self.assertEqual(
                len((await self.alice.request("bob", "mirror", array)).buffer), 16 * MIB + beyond
            )
            await self.alice.send("bob", "mirror", array, delivery="at-least-once")

    async def test_messages_keep_their_order(self):
        reader = await self.bob.messages("news")
        await self.alice.send("bob", "news", np.zeros(1))
        await self.alice.send("bob", "news", large())
        await self.alice.post("bob", "news", large(18))
        await self.alice.send("bob", "news", np.zeros(2))
        sizes = [(await soon(anext(reader))).array().size for _ in range(4)]
        self.assertEqual(sizes, [1, large().size, large(18).size, 2])
        await self.assert_nothing_held(self.bob)

    async def test_a_refusal_reaches_the_sender(self):
        def refuse(message):
            raise myelin.Refused("not today")

        await self.bob.handle("refuse", refuse)
        await self.fails("FABRIC_HANDLER_REFUSED", "not today", self.alice.request("bob", "refuse", large()))
        sending = self.alice.send("bob", "refuse", large(), delivery="at-least-once")
        await self.fails("FABRIC_HANDLER_REFUSED", "", sending)
        await self.assert_nothing_held(self.bob)

    async def test_the_blocking_agent_does_the_same(self):
        handling = self.host.handle("double", lambda message: myelin.Reply("data", message.array() * 2))
        self.addCleanup(self.host.remove, handling)
        answer = self.guest.request("bob", "double", large())
        self.assertEqual(answer.type, "data")
        self.assertTrue(np.array_equal(answer.array(), large() * 2))

    async def test_a_streamed_answer_takes_a_large_request_but_has_no_large_parts(self):
        async def parts(message):
            yield message.array().size
            yield message.array()

        await self.bob.handle("parts", parts)
        stream = self.alice.request_stream("bob", "parts", large())
        self.assertEqual((await anext(stream)).value, large().size)
        await self.fails("FABRIC_HANDLER_REFUSED", "yield smaller parts", anext(stream))

    async def test_programs_that_share_a_type_get_whole_messages_in_turn(self):
        for name, program in (("one", self.bob), ("two", await self.program("bob"))):
            await program.handle("share", lambda message, name=name: [name, message.array()], shared=True)
        answers = [(await self.alice.request("bob", "share", large())).value for _ in range(2)]
        self.assertEqual(sorted(name for name, _ in answers), ["one", "two"])
        self.assertTrue(all(np.array_equal(array, large()) for _, array in answers))

    async def test_beyond_the_bound_the_error_names_size_limit_and_way_out(self):
        small = await self.program("bob", tensor_bytes_max=18 * MIB)
        await small.handle("grow", lambda message: large(19))
        await self.bob.handle("huge", lambda message: large(19))
        modest = await self.program("alice", tensor_bytes_max=18 * MIB)
        for code, whose, work in (
            ("DOOR_TOO_LARGE", "receiver", self.alice.request("bob", "grow", large(19))),
            ("FABRIC_HANDLER_REFUSED", "handler", self.alice.request("bob", "grow")),
            ("DOOR_TOO_LARGE", "sender", modest.send("bob", "huge", large(19))),
            ("DOOR_TOO_LARGE", "caller", modest.request("bob", "huge")),
        ):
            await self.fails(code, rf"19,923,\d+ bytes.* {whose}'s .* 18,874,368; .*tensor_bytes_max", work)
        await self.assert_nothing_held(self.bob)
        plain = self.alice.request("bob", "huge", bytes(17 * MIB))
        await self.fails("DOOR_TOO_LARGE", "17,825,792 bytes.*16,777,216; use a stream", plain)

    async def test_a_sender_waits_while_a_handler_has_the_room(self):
        small = await self.program("bob", tensor_bytes_max=18 * MIB)
        held = []

        async def slow(message):
            await asyncio.sleep(0.2)
            held.append(len(small.link.pieces.incoming.held))

        await small.handle("slow", slow)
        await soon(asyncio.gather(*(self.alice.request("bob", "slow", large()) for _ in range(3))))
        self.assertEqual(held, [1, 1, 1])

    async def test_a_part_of_a_message_never_reaches_a_handler(self):
        seen = []
        await self.bob.handle("partial", seen.append)

        async def step(type, transfer, step, number, piece=b""):
            head = t.HEAD.pack(t.MARK, transfer[:8], transfer[8:], step, number)
            return (await self.alice.link.call(f.REQUEST, "bob", type, None, head + piece))[1][2]

        transfer = (await step("partial+pieces", bytes(24), t.BEGIN, 17 * MIB))[1:]
        await step("partial+pieces", transfer, t.PUT, 0, bytes(t.PIECE_BYTES))
        with self.assertLogs("myelin", "WARNING"):
            await self.fails("FABRIC_HANDLER_REFUSED", "dropped", step("partial", transfer, t.TICKET, 0))
        await self.fails("FABRIC_NO_HANDLER", "", step("partial", b"other key" * 3, t.TICKET, 0))
        self.assertEqual(seen, [])

    async def test_a_cancelled_transfer_frees_its_room(self):
        await self.bob.handle("cancel", lambda message: None)
        asking = asyncio.ensure_future(self.alice.request("bob", "cancel", large(64)))
        while not any(one.payload for one in self.bob.link.pieces.incoming.held.values()):
            await asyncio.sleep(0)
        asking.cancel()
        await self.assert_nothing_held(self.bob)

    async def test_a_program_that_closes_lets_its_answer_be_fetched(self):
        asked = asyncio.Event()

        def last(message):
            asked.set()
            return large()

        await self.bob.handle("last", last)
        asking = asyncio.ensure_future(self.alice.request("bob", "last"))
        await soon(asked.wait())
        await self.bob.close()
        self.assertTrue(np.array_equal((await asking).array(), large()))

    async def test_a_program_that_takes_no_pieces_gets_none(self):
        seen = []
        self.bob.link.pieces = None
        await self.bob.handle("old", seen.append)
        await self.fails("DOOR_TOO_LARGE", "17,825,.* takes pieces", self.alice.send("bob", "old", large()))
        self.assertEqual(seen, [])

    async def test_the_limits_of_a_program_apply_to_pieces(self):
        limited = await self.program("bob", only_types=["mine"], only_peers=[self.alice.id])
        await limited.handle("mine", lambda message: message.buffer)
        caller = await self.program("alice", only_types=["mine"])
        self.assertEqual((await caller.request("bob", "mine", large())).array().size, large().size)
        await self.fails("NODE_DOOR_FORBIDDEN", '"other"', caller.request("bob", "other", large()))
        choosy = await self.program("bob", only_peers=[self.bob.id])
        await choosy.handle("choosy", print)
        await self.fails("DOOR_TOO_LARGE", "no handler", self.alice.request("bob", "choosy", large()))

    async def test_roles_capabilities_and_rates_apply_to_pieces(self):
        for type in ("open", "closed", "needy", "paced"):
            await self.bob.handle(type, lambda message: message.array().size)
        async with myelin.Agent() as carol:
            await carol.join(self.host.invite(roles=["narrow"]), roles=["member"])
            self.assertEqual((await carol.request("bob", "open", large())).value, large().size)
            for type, code in (("closed", "FABRIC_FORBIDDEN"), ("needy", "FABRIC_INCAPABLE")):
                await self.fails(code, "", carol.request("bob", type, large()))
            self.assertEqual(self.bob.link.pieces.incoming.held, {})
            self.assertEqual((await carol.request("bob", "paced", large(40))).value, large(40).size)
            await self.fails(
                "SESSION_REQUEST_TIMEOUT", "", carol.request("bob", "paced", large(80), timeout=2)
            )

    async def test_an_agent_with_a_lower_limit_for_messages_takes_no_pieces(self):
        settings = {"limits.messageBytesMax": 2 * MIB}
        async with myelin.Agent(name="dora", listen=LOOPBACK, settings=settings) as dora:
            await dora.handle("any", print)
            await self.alice.join(await dora.invite(roles=["member"]), roles=["member"])
            await self.fails("DOOR_TOO_LARGE", "messageBytesMax", self.alice.request("dora", "any", large()))

    async def test_the_caller_of_a_pool_fetches_a_large_answer(self):
        options = {"listen": LOOPBACK, "settings": {"mesh.isOn": True}}
        async with myelin.Agent(**options) as worker, myelin.Agent(**options) as caller:
            await worker.mesh.serve("pool", "make", lambda message: large())
            await caller.join(await worker.invite(roles=["member"]), roles=["member"])
            answer = await caller.mesh.anycast("pool", "make")
            self.assertEqual((answer.sender, answer.array().size), (worker.id, large().size))
