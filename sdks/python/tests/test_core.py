"""Trust, dead letters, broadcasts and health, and programs that attach to a running agent."""

import asyncio
import contextlib
import json
import math
import os
import subprocess
import tempfile
import typing
import unittest
from pathlib import Path
from unittest import mock

import myelin
from myelin import AgentGone, MyelinError, _runtime, records
from myelin.sync import Agent

LOOPBACK = "/ip4/127.0.0.1/tcp/0"


class Core(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "alice"
        cls.alice = cls.enterClassContext(Agent(cls.home, name="alice"))
        cls.bob = cls.enterClassContext(Agent(name="bob", listen=LOOPBACK))
        cls.alice.join(cls.bob.invite(roles=["member"]), roles=["member"])

    def assert_typed(self, value, kind):
        self.assertIs(type(value), dict)
        self.assertLessEqual(kind.__required_keys__, value.keys())
        self.assertLessEqual(value.keys(), typing.get_type_hints(kind).keys())

    def test_peers_receipts_and_health_have_the_keys_of_their_types(self):
        self.alice.ping("bob")
        self.assert_typed(self.alice.peers()[0], myelin.Peer)
        self.assert_typed(self.alice.mail("bob", "kept", 1, path="direct"), myelin.MailReceipt)
        health = self.alice.health()
        self.assert_typed(health, myelin.Health)
        self.assert_typed(health["lines"][0], records.HealthLine)

    def test_a_broadcast_reaches_the_connected_peers(self):
        with self.bob.messages("news") as news:
            self.alice.ping("bob")
            self.assertEqual(
                self.alice.broadcast("news", {"a": 1}), {"delivered": [self.bob.id], "failed": []}
            )
            self.assertEqual(news.next(30).value, {"a": 1})

    def test_a_path_that_does_not_exist_sends_nothing(self):
        with self.bob.messages("hidden") as hidden:
            for send in (self.alice.send, self.alice.request):
                with self.assertRaises(MyelinError):
                    send("bob", "hidden", "secret", path="circuit")
            self.alice.send("bob", "hidden", "open", path="auto")
            self.assertEqual(hidden.next(30).text, "open")

    def test_dead_letters_are_listed_retried_and_removed(self):
        letters = self.alice.dead_letters
        self.alice.ping("bob")
        with self.alice.inbox("bad") as inbox:
            for value in ("one", "two"):
                self.bob.mail(self.alice.id, "bad", value)
                inbox.next(30).refuse()
            self.alice.status()
            first, second = letters.list()
            self.assert_typed(first, myelin.DeadLetter)
            self.assertEqual((first["side"], first["peer"], first["type"]), ("in", self.bob.id, "bad"))
            self.assertEqual([letters.remove(first["number"]) for _ in range(2)], [True, False])
            self.assertTrue(letters.retry(second["number"]))
            self.assertEqual((inbox.next(30).text, letters.list()), ("two", []))

    def test_trust_admits_and_shuts_out(self):
        with Agent(listen=LOOPBACK) as carol:
            carol.trust.add(self.alice.id)
            entry = self.alice.trust.add(carol.addresses[0], name="carol", roles=["worker"])
            self.assert_typed(entry, myelin.TrustEntry)
            listed = {one["agent"]: one for one in self.alice.trust.list()}
            self.assertEqual(listed[carol.id]["roles"], ["worker"])
            self.alice.ping("carol")
            self.assertIn(carol.id, json.dumps(self.alice.peers()))
            self.alice.disconnect("carol")
            self.assertNotIn(carol.id, json.dumps(self.alice.peers()))
            self.assert_typed(self.alice.trust.remove("carol"), records.TrustRemoval)
            self.assertRaises(MyelinError, self.alice.ping, carol.id)

    def test_a_program_with_limits_gains_nothing(self):
        with Agent(self.home, only_types=["news"]) as limited:
            for call, *given in (
                (limited.health,),
                (limited.broadcast, "news"),
                (limited.disconnect, "bob"),
                (limited.dead_letters.list,),
                (limited.dead_letters.retry, 1),
                (limited.trust.list,),
                (limited.trust.remove, "bob"),
            ):
                with self.assertRaisesRegex(MyelinError, "NODE_DOOR_FORBIDDEN"):
                    call(*given)


class Attaching(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.chdir(self.folder))
        own = {"XDG_DATA_HOME": self.folder, "MYELIN_UDP__MULTICAST_INTERFACE": "127.0.0.1"}
        self.enterContext(mock.patch.dict(os.environ, own))

    def up(self):
        words = [*_runtime.command(), "up", "--mesh", "--name", "machine", "--listen", LOOPBACK]
        process = self.enterContext(
            subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        )
        self.addCleanup(process.kill)
        return process

    async def test_without_an_agent_it_says_how_to_start_one(self):
        with self.assertRaisesRegex(AgentGone, "myelin up"):
            await myelin.Agent(attach=True)
        self.assertRaises(ValueError, myelin.Agent, attach=True, name="other")
        self.assertRaises(ValueError, myelin.Agent, wait=1)

    async def test_a_program_that_waits_without_limit_outlasts_a_loss_during_its_start(self):
        self.up()
        agent = myelin.Agent(attach=True, wait=math.inf)
        opening = mock.AsyncMock(side_effect=[AgentGone(), None])
        agent._life.declared.append(opening)
        async with agent:
            self.assertEqual(opening.await_count, 2)

    async def test_a_worker_waits_for_the_agent_of_the_machine_and_outlasts_it(self):
        worker = myelin.Agent(attach=True, wait=math.inf)
        worker.jobs.worker("shout")(lambda job: job.input.upper())
        serving = asyncio.ensure_future(worker.serve_forever())
        for word in ("before", "after"):
            process = self.up()
            async with myelin.Agent(attach=True, wait=60) as agent:
                self.assertEqual(agent.name, "machine")
                self.assertEqual(await (await agent.jobs.submit("shout", word)).result(60), word.upper())
            process.kill()
            process.wait()
        await worker.close()
        await serving
