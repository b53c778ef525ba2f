"""Vaults, clusters and claims, with agents in processes of their own."""

import asyncio
import functools
import math
import sys
import tempfile
import time
import unittest
from contextlib import AsyncExitStack
from pathlib import Path
from unittest import mock

import myelin
from myelin import MyelinError
from myelin.sync import Agent as SyncAgent

LOOPBACK = "/ip4/127.0.0.1/tcp/0"
PATIENCE = 60

HOLDER = """
import sys, myelin.sync
with myelin.sync.Agent(sys.argv[1]) as agent, agent.cluster.lock("killed", ttl=3600):
    with agent.vault.open("killed").transaction() as changes:
        changes.set("n", changes.get("n", 0) + 1)
        changes.get("n")
        print("holding", flush=True)
        sys.stdin.read()
"""


class Shared(unittest.IsolatedAsyncioTestCase):
    """Alice and Bob form a cluster and a register. Each test connects to their agents."""

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.owner = alice = cls.enterClassContext(SyncAgent(cls.folder / "alice", name="alice"))
        bob = cls.enterClassContext(SyncAgent(cls.folder / "bob", name="bob", listen=LOOPBACK))
        alice.join(bob.invite(roles=["member"]), roles=["member"])
        alice.cluster.start()
        bob.cluster.join(["alice"])
        alice.cluster.add("bob")
        alice.claims.start(["bob"])
        bob.claims.start(["alice"])

    async def asyncSetUp(self):
        self.alice = await self.enterAsyncContext(myelin.Agent(self.folder / "alice"))
        self.bob = await self.enterAsyncContext(myelin.Agent(self.folder / "bob"))

    async def test_a_value_reads_back_the_same_in_every_way(self):
        vault = await self.alice.vault.open("values")
        value = [None, True, 1, 1.0, -0.0, math.nan, 2**64 - 1, -(2**63), -(2**40), b"\0", "\ufeffé", {}]
        value += [{"agent": "a", "name": "b", "$bytes": 2.0}, myelin.Extension(5, b"abc")]
        async with await vault.changes() as changes:
            await vault.set("", value)
            watched = await changes.next(PATIENCE)
        async with await vault.changes(after="") as changes:
            reset, listed = await anext(changes), await anext(changes)
        async with vault.transaction() as changes:
            changes.set("own", value)
            drafted = [await changes.get(""), await changes.get("own")]
        await vault.permit("bob", ["ask"])
        asked = await self.bob.vault.ask("alice", "values", "")
        told = [watched, listed, asked, *await vault.history("")]
        for read in [await vault.get(""), *drafted, *(one.value for one in told)]:
            self.assertEqual(repr(read), repr(value))
        self.assertEqual((reset.kind, watched.by), ("reset", self.alice.id))

    async def test_what_would_change_is_refused(self):
        vault = await self.alice.vault.open("refused")
        loop = []
        loop.append(loop)
        for value in [(1,), {1: 2}, {1}, "\ud800", {"\ud800": 1}, 2**64, {"__proto__": 1}, loop, object()]:
            with self.assertRaises((TypeError, ValueError), msg=ascii(value)):
                await vault.set("key", [value])
        for value in [-3e9, bytes(600_000)]:
            with self.assertRaisesRegex(MyelinError, "VAULT_INPUT"):
                await vault.set("key", value)
        self.assertEqual((await vault.contains("key"), await vault.get("key", 5)), (False, 5))
        await vault.set("key", None)
        self.assertEqual((await vault.contains("key"), await vault.get("key", 5)), (True, None))

    async def test_a_shared_vault_is_watched_from_a_cursor(self):
        mine = await self.alice.vault.open("board")
        await mine.permit("bob", prefix="task/")
        theirs = await self.bob.vault.join("board", founder="alice")
        async with await mine.changes("task/") as changes:
            await theirs.add("task/done", 2)
            first = await changes.next(PATIENCE)
        await mine.append("task/text", b"a")
        await mine.delete("task/done")
        async with await mine.changes("task/", after=first.cursor) as changes:
            self.assertEqual([(await anext(changes)).kind for _ in range(2)], ["append", "delete"])
        self.assertEqual((first.by, first.value, first.amount), (self.bob.id, 2, 2))
        self.assertEqual((await mine.keys("task/"), await mine.updates("task/text")), (["task/text"], [b"a"]))
        self.assertEqual((await mine.members())[self.bob.id][0].prefix, "task/")
        with self.assertRaisesRegex(MyelinError, "VAULT_FORBIDDEN"):
            await theirs.set("other", 1)
        with self.assertRaisesRegex(MyelinError, "no agent has offered"):
            await self.bob.vault.join("absent", timeout=0.01)

    async def test_transactions_of_several_programs_all_count(self):
        other = await self.enterAsyncContext(myelin.Agent(self.folder / "alice"))
        vaults = [await agent.vault.open("counted") for agent in (self.alice, other)]

        async def count(vault):
            async with vault.transaction() as changes:
                changes.set("n", await changes.get("n", 0) + 1)

        await asyncio.gather(*map(count, vaults * 10))
        self.assertEqual(await vaults[0].get("n"), 20)

    async def test_a_transaction_is_stored_whole_or_not_at_all(self):
        vault = await self.alice.vault.open("whole")
        with self.assertRaises(KeyError):
            async with vault.transaction() as changes:
                changes.set("a", 1)
                await changes.get("a")
                raise KeyError
        with self.assertRaisesRegex(RuntimeError, "nothing was stored"):
            async with vault.transaction() as changes:
                changes.set("a", 1)
                changes.set("b", bytes(600_000))
                with self.assertRaises(MyelinError):
                    await changes.get("a")
        self.assertEqual(await vault.keys(), [])
        self.assertRaises(RuntimeError, changes.set, "a", 1)

    async def test_a_transaction_does_not_wait_for_itself(self):
        vault = await self.alice.vault.open("nested")
        async with asyncio.timeout(PATIENCE), vault.transaction() as outer:
            async with vault.transaction() as inner:
                inner.set("a", await inner.get("a", 0) + 1)
            await vault.set("a", await outer.get("a") + 1)
        self.assertEqual(await vault.get("a"), 2)

    async def test_values_of_a_cluster_have_conditions_and_cursors(self):
        cluster, large = self.alice.cluster, bytes(2_000_000)
        async with await self.bob.cluster.changes("v/") as changes:
            written = await cluster.put("v/a", large, if_revision=0)
            self.assertFalse(await cluster.put("v/a", b"2", if_revision=0))
            first = await changes.next(PATIENCE)
        self.assertTrue((await self.bob.cluster.get("v/a")).value == first.value == large)
        self.assertEqual(await cluster.list("v/"), ["v/a"])
        self.assertTrue(await cluster.delete("v/a", if_revision=written.revision))
        async with await cluster.changes("v/", after=first.cursor) as changes:
            self.assertEqual((await anext(changes)).kind, "delete")
        self.assertIsNone(await cluster.get("v/a"))
        self.assertEqual({member.name for member in (await cluster.status()).members}, {"alice", "bob"})
        with self.assertRaises(TypeError):
            await cluster.put("v/a", "text")
        with self.assertRaisesRegex(MyelinError, "NODE_DOOR_FORBIDDEN"):
            await cluster.leave()

    async def test_a_lock_has_one_holder_and_a_wait_that_ends_leaves_nothing(self):
        async with self.alice.cluster.lock("one") as first:
            with self.assertRaisesRegex(MyelinError, "BASE_DEADLINE"):
                await self.bob.cluster.lock("one", ttl=3600, timeout=0.05).__aenter__()
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(self.alice.cluster.lock("one", ttl=3600).__aenter__(), 0.05)
        async with self.bob.cluster.lock("one", timeout=PATIENCE) as second:
            self.assertGreater(second.fence, first.fence)
        self.assertEqual((first.is_lost, await second.wait_lost()), (False, False))

    async def test_writes_require_a_lock_that_is_held(self):
        cluster = self.alice.cluster
        async with cluster.lock("fenced") as lock:
            self.assertTrue(await cluster.put("fenced", b"1", lock=lock))
            with self.assertRaisesRegex(ValueError, "another agent"):
                await self.bob.cluster.delete("fenced", lock=lock)
        with self.assertRaisesRegex(MyelinError, "not held"):
            await cluster.delete("fenced", lock=lock)
        with self.assertRaises(myelin.LockLost):
            async with cluster.lock("fenced") as lock:
                # The agent ends the lock before the program hears of it.
                unlocking = asyncio.ensure_future(self.alice.methods.cluster_unlock(lock=lock._number))
                await asyncio.sleep(0)
                with self.assertRaises(myelin.LockLost):
                    await cluster.put("fenced", b"2", lock=lock)
        await unlocking
        self.assertEqual((await cluster.get("fenced")).value, b"1")

    async def test_a_vault_is_synced_and_written_under_a_lock(self):
        ours = await self.alice.vault.open("locked")
        await ours.permit("bob")
        theirs = await self.bob.vault.join("locked", founder="alice")
        async with self.alice.cluster.lock("locked", catch_up="best-effort") as lock:
            await ours.set("a", 1, lock=lock)
            async with ours.transaction(lock=lock) as changes:
                changes.add("n", await changes.get("a"))
        synced = await ours.sync(copies="all", timeout=PATIENCE)
        self.assertEqual((synced.reached, synced.unreached), ((self.bob.id,), ()))
        self.assertTrue(await theirs.has(await ours.version()))
        for write in (
            ours.delete("a", lock=lock),
            ours.add("n", lock=lock),
            ours.append("d", b"1", lock=lock),
        ):
            with self.assertRaisesRegex(MyelinError, "not held"):
                await write
        with self.assertRaises(myelin.LockLost):
            async with self.alice.cluster.lock("locked") as lock:
                # The agent ends the lock, and the program does not hear of it.
                with mock.patch.object(lock, "assert_held"):
                    await self.alice.methods.cluster_unlock(lock=lock._number)
                    with self.assertRaises(myelin.LockLost):
                        await ours.set("a", 2, lock=lock)
                    async with ours.transaction(lock=lock) as changes:
                        changes.add("n", await changes.get("a"))
        await theirs.sync(version=await ours.version(), copies=1)
        self.assertEqual([await theirs.get(key) for key in "an"], [1, 1])

    async def test_a_vault_is_handed_over_and_gets_a_further_owner(self):
        ours = await self.alice.vault.open("owned")
        await ours.permit("bob")
        theirs = await self.bob.vault.join("owned", founder="alice")
        self.assertEqual(await ours.recover("bob"), 0)
        await ours.hand_over("bob")
        self.assertEqual(await ours.owners(), [self.bob.id])
        await theirs.permit("alice", ["own"])
        self.assertEqual(sorted(await theirs.owners()), sorted([self.alice.id, self.bob.id]))

    async def test_a_lock_notices_a_suspend_and_outlasts_a_step_of_the_clock(self):
        now = time.time
        with self.assertRaises(myelin.LockLost):
            async with self.alice.cluster.lock("clock", ttl=600) as lock:
                with mock.patch("time.time", lambda: now() + 600):
                    self.assertFalse(await lock.wait_lost(1.5))
                    lock.assert_held()
                with mock.patch("time.time", lambda: now() + 1800):
                    self.assertRaises(myelin.LockLost, lock.assert_held)

    async def test_a_lock_that_no_agent_confirms_is_lost_within_a_second_of_waking(self):
        now = time.time
        with self.assertRaises(myelin.LockLost), mock.patch("myelin.locks.call", lambda *_: asyncio.Future()):
            async with self.alice.cluster.lock("asleep", ttl=600) as lock:
                self.assertFalse(await lock.wait_lost(0.6))
                with mock.patch("time.time", lambda: now() + 600):
                    self.assertTrue(await lock.wait_lost(1.2))

    async def test_a_program_that_is_killed_gives_up_its_lock_and_its_transaction(self):
        pipes = {"stdin": asyncio.subprocess.PIPE, "stdout": asyncio.subprocess.PIPE}
        words = [sys.executable, "-c", HOLDER, self.folder / "alice"]
        holder = await asyncio.create_subprocess_exec(*words, **pipes)
        try:
            self.assertEqual(await holder.stdout.readline(), b"holding\n")
        finally:
            holder.kill()
            await holder.communicate()
        vault = await self.alice.vault.open("killed")
        async with asyncio.timeout(PATIENCE), self.bob.cluster.lock("killed"), vault.transaction() as changes:
            self.assertIsNone(await changes.get("n"))

    async def test_judges_vote_and_one_that_fails_does_not(self):
        for agent in (self.alice, self.bob):
            await agent.cluster.judge("rate", lambda value, _: float(value) < 0.5)
        with self.assertRaisesRegex(MyelinError, "has a judge already"):
            await self.bob.cluster.judge("rate", bool)
        for rate, outcome in ((b"0.1", "accepted"), (b"0.9", "rejected")):
            decision = await self.alice.cluster.propose("rate", rate, timeout=PATIENCE)
            self.assertEqual((decision.outcome, decision.level), (outcome, "raft"))
        with self.assertLogs("myelin", "ERROR") as logs:
            proposal = asyncio.ensure_future(self.alice.cluster.propose("rate", b"?", timeout=PATIENCE))
            while len(logs.records) < 2:
                decisions = await self.alice.cluster.decisions()
        decisions = await self.alice.cluster.decisions()
        (id,) = [id for id, one in decisions.items() if one.outcome == "open" and not one.votes]
        self.assertTrue(await self.bob.cluster.vote(id, False))
        self.assertFalse((await proposal).is_accepted)

    async def test_a_name_has_one_owner_and_a_budget_is_spent_once(self):
        mine, theirs = self.alice.claims, self.bob.claims
        self.assertTrue(await mine.take("build"))
        taken = await theirs.take("build")
        self.assertEqual((bool(taken), taken.owner), (False, self.alice.id))
        self.assertTrue((await mine.names())["build"])
        self.assertTrue(await mine.prove("name", "build"))
        await mine.release("build")
        self.assertEqual(await mine.names(), {})
        await mine.fund("gpu", 100)
        self.assertTrue(await mine.spend("gpu", 60, note="build"))
        refused = await theirs.spend("gpu", 60)
        self.assertEqual((bool(refused), refused.budget.left), (False, 40))

    def test_all_of_it_works_without_asyncio(self):
        vault = self.owner.vault.open("blocking")
        with vault.changes() as changes, self.owner.cluster.lock("blocking") as lock:
            with vault.transaction(lock=lock) as transaction:
                vault.set("n", transaction.get("n", 0) + 1)
                transaction.add("n")
            self.assertEqual([next(changes).value for _ in range(2)], [1, 2])
            self.assertFalse(lock.wait_lost(0))
            self.assertEqual((vault.has(vault.version()), vault.sync().unreached), (True, ()))
            lock.assert_held()
            self.assertTrue(self.owner.cluster.put("blocking", b"", lock=lock))


class Apart(unittest.IsolatedAsyncioTestCase):
    async def test_a_holder_learns_that_its_lock_is_lost(self):
        async with myelin.Agent(name="a", listen=LOOPBACK) as a, myelin.Agent(name="b") as b:
            await b.join(await a.invite(roles=["member"]), roles=["member"])
            await asyncio.gather(a.cluster.start(["b"]), b.cluster.start(["a"]))
            with self.assertRaises(myelin.LockLost):
                async with a.cluster.lock("leader", ttl=2) as lock:
                    await b.close()
                    self.assertTrue(await lock.wait_lost(PATIENCE))

    def test_a_vault_lists_the_value_that_has_lost(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        a, b = (functools.partial(SyncAgent, folder / name, name=name, listen=LOOPBACK) for name in "ab")
        with a() as first, b() as second:
            second.join(first.invite(roles=["member"]), roles=["member"])
            first.vault.open("plan").permit("b")
            second.vault.join("plan", founder="a")
        for start, value in ((a, 1.0), (b, 2)):
            with start() as alone:
                alone.vault.open("plan").set("step", value)
        with a() as first, b() as second:
            second.join(first.invite(roles=["member"]), roles=["member"])
            vault = second.vault.open("plan")
            vault.sync(copies="all", timeout=PATIENCE)
            (lost,) = vault.conflicts()
            self.assertEqual((lost.key, repr(lost.value), lost.by), ("step", "1.0", first.id))
            self.assertEqual((lost.reason, vault.conflicts("other")), ("concurrent", []))

    async def test_a_swarm_decides_by_the_consensus_that_it_names(self):
        self.assertRaisesRegex(ValueError, "raft, pbft", myelin.SwarmNetwork, consensus="paxos")
        async with AsyncExitStack() as stack:
            made = [myelin.SwarmNetwork("mesh", "pbft", listen=LOOPBACK) for _ in range(4)]
            first, *others = swarms = await asyncio.gather(*map(stack.enter_async_context, made))
            for swarm in others:
                await swarm.join(await first.invite())
            with self.assertRaisesRegex(RuntimeError, "call form"):
                await first.propose("rate", b"0.1")
            for swarm in swarms:
                await swarm.judge("rate", lambda value, _: value == b"0.1")
            for level in ("pbft", "dag", "gossip"):
                for swarm in swarms:
                    swarm.consensus = level
                await asyncio.gather(*(swarm.form(4) for swarm in swarms))
                decision = await others[0].propose("rate", b"0.1", timeout=PATIENCE)
                self.assertEqual((decision.outcome, decision.level), ("accepted", level))
            self.assertEqual((await first.agent.cluster.status()).tolerates, "byzantine")


if __name__ == "__main__":
    unittest.main()
