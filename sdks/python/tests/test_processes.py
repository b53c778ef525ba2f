"""Forks, signals and shared homes, with real agents."""

import asyncio
import multiprocessing
import os
import queue
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import myelin
from myelin import AgentGone, _life, _runtime, _watchdog
from myelin.sync import Agent

from .fake_door import PATIENCE

LOOPBACK = "/ip4/127.0.0.1/tcp/0"


def has_ended(pid):
    deadline = time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True).stdout.strip()
        if state[:1] in (b"", b"Z"):
            return True
        time.sleep(0.05)
    return False


def ask_in_worker(is_restarted):
    if is_restarted:
        Blocking.alice.start()
    return Blocking.alice.request("bob", "echo", "from a worker").text


@unittest.skipUnless(os.name == "posix", "there is no fork")
class Blocking(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.alice = cls.enterClassContext(Agent(cls.folder / "alice", name="alice"))
        cls.bob = cls.enterClassContext(Agent(cls.folder / "bob", name="bob", listen=LOOPBACK))
        cls.alice.join(cls.bob.invite(roles=["member"]), roles=["member"])

    def test_a_forked_worker_gets_an_error_until_it_starts_the_agent_again(self):
        with multiprocessing.get_context("fork").Pool(1) as pool:
            with self.assertRaisesRegex(AgentGone, "forked"):
                pool.apply_async(ask_in_worker, [False]).get(PATIENCE)
            self.assertEqual(pool.apply_async(ask_in_worker, [True]).get(PATIENCE), "from a worker")
        self.assertEqual(self.alice.request("bob", "echo", "here").text, "here")

    def test_handlers_call_their_agent_and_each_other(self):
        def plain(message):
            left = message.value
            return 0 if left == 0 else self.bob.request("alice", "count", left - 1).value + 1

        async def coroutine(message):
            return self.alice.request("bob", "count", message.value).value

        self.bob.handle("count", plain)
        self.alice.handle("count", coroutine)
        self.assertEqual(self.alice.request("bob", "count", 4).value, 4)

    def test_messages_keep_their_order_beside_a_stuck_handler(self):
        heard, stuck = queue.Queue(), threading.Event()
        self.addCleanup(stuck.set)
        self.bob.handle("stuck", lambda message: stuck.wait())
        self.bob.handle("number", lambda message: (self.bob.peers(), heard.put(message.value))[1])
        self.alice.send("bob", "stuck")
        for number in range(100):
            self.alice.post("bob", "number", number)
        self.assertEqual([heard.get(timeout=PATIENCE) for _ in range(100)], list(range(100)))

    def test_closing_waits_for_messages_that_have_arrived(self):
        guest, heard = self.enterContext(Agent(self.folder / "bob")), []
        guest.handle("slow", lambda message: message.signal.wait(PATIENCE) and heard.append(message.value))
        guest.handle("behind", lambda message: None)
        for number in range(3):
            self.alice.send("bob", "slow", number)
        self.alice.send("bob", "behind", delivery="at-least-once")
        guest.close()
        self.assertEqual(heard, [0, 1, 2])

    def test_mail_is_acknowledged_and_released_without_await(self):
        self.alice.mail("bob", "letter", "once")
        with self.bob.inbox("letter") as inbox:
            inbox.next(PATIENCE).release()
            again = inbox.next(PATIENCE)
            self.assertIsInstance(again, myelin.Mail)
            again.ack()
        with self.bob.inbox("letter") as inbox:
            self.assertIsNone(inbox.next(0.1))

    def test_a_handler_closes_its_agent_and_all_threads_return(self):
        guest = self.enterContext(Agent(self.folder / "bob"))
        guest.handle("stop", lambda message: guest.close())
        with ThreadPoolExecutor() as pool:
            reading = pool.submit(list, guest.messages("never"))
            self.alice.send("bob", "stop")
            self.assertEqual(reading.result(PATIENCE), [])
        self.assertRaises(AgentGone, guest.peers)

    def test_a_program_that_never_closes_ends_and_its_posts_arrive(self):
        program = textwrap.dedent("""
            import sys, threading, myelin.sync
            agent = myelin.sync.Agent(sys.argv[1]).start()
            threading.Thread(target=list, args=[agent.inbox("never")], daemon=True).start()
            for number in range(20):
                agent.post("bob", "last", bytes(200_000))
        """)
        with self.bob.messages("last") as last:
            words = [sys.executable, "-c", program, self.folder / "alice"]
            with subprocess.Popen(words, stderr=subprocess.PIPE) as process:
                self.assertTrue(all(last.next(PATIENCE) for _ in range(20)))
                self.assertEqual((process.communicate(timeout=PATIENCE)[1], process.returncode), (b"", 0))


@unittest.skipUnless(os.name == "posix", "there are no signals")
class Ends(unittest.TestCase):
    def test_an_agent_stays_for_its_guest_who_starts_a_new_one_after_a_kill(self):
        home = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.object(_life, "RETURN_SECONDS", 0))
        first, guest = self.enterContext(Agent(home)), self.enterContext(Agent(home))
        id, inbox = guest.id, guest.inbox()
        with self.assertNoLogs("myelin.agent", "WARNING"):
            first.close()
        with self.assertLogs("myelin", "WARNING"):
            os.kill(guest.status()["pid"], signal.SIGKILL)
            self.assertRaises(AgentGone, list, inbox)
            pid = guest.start().status()["pid"]
        self.assertEqual(guest.id, id)
        guest.close()
        self.assertTrue(has_ended(pid))

    def test_readers_raise_when_the_agent_stops_in_order(self):
        home = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.object(_life, "RETURN_SECONDS", 0))
        Agent(home).start().close()
        alone = ["--home", home, "--listen", LOOPBACK, "--set", "discovery.use=static"]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "env": _runtime.environment()}
        shared = self.enterContext(subprocess.Popen([*_runtime.command(), "up", "--json", *alone], **pipes))
        self.addCleanup(shared.kill)
        self.assertTrue(any(b'"ready"' in line for line in shared.stdout))
        agent = self.enterContext(Agent(home))
        readers = agent.inbox(), agent.subscribe("news"), agent.groups.create("team").messages()
        with self.assertLogs("myelin", "WARNING"):
            os.kill(agent.status()["pid"], signal.SIGTERM)
            for reader in readers:
                self.assertRaises(AgentGone, list, reader)
            agent.start()
        self.assertEqual(agent.peers(), [])

    def test_a_stopped_agent_does_not_hold_up_close(self):
        agent = self.enterContext(Agent())
        pid = agent.status()["pid"]
        os.kill(pid, signal.SIGSTOP)
        with mock.patch.object(_watchdog, "TICK_SECONDS", 0.001), self.assertLogs("myelin.agent", "WARNING"):
            agent.close()
        self.assertTrue(has_ended(pid))

    def test_an_agent_ends_with_its_killed_program_while_a_fork_lives(self):
        program = textwrap.dedent("""
            import os, sys, myelin.sync
            agent = myelin.sync.Agent().start()
            pid = agent.status()["pid"]
            if os.fork() == 0:
                agent.close()
                print(pid, flush=True)
            sys.stdin.read()
        """)
        words = [sys.executable, "-W", "ignore", "-c", program]
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            pid = int(process.stdout.readline())
            process.kill()
            self.assertTrue(has_ended(pid))

    def test_a_second_event_loop_starts_the_agent_again(self):
        agent = myelin.Agent()

        async def pid():
            return (await (await agent.start()).status())["pid"]

        first = asyncio.run(pid())
        with self.assertRaisesRegex(RuntimeError, "another event loop"):
            asyncio.run(agent.peers())
        second = asyncio.run(pid())
        asyncio.run(agent.close())
        self.assertTrue(has_ended(first) and has_ended(second))


if __name__ == "__main__":
    unittest.main()
