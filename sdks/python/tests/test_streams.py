"""Streams between two agents: a seeded model of their ends, refusals, and file objects."""

import asyncio
import gzip
import io
import json
import logging
import os
import random
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import myelin
from myelin import MyelinError
from myelin.sync import Agent as SyncAgent

from . import stream_party
from .fake_door import soon
from .stream_party import CONTENT, Party


class Streams(unittest.IsolatedAsyncioTestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.near = cls.enterClassContext(SyncAgent(cls.folder / "alice", name="alice"))
        bob = SyncAgent(cls.folder / "bob", name="bob", listen="/ip4/127.0.0.1/tcp/0")
        cls.far = cls.enterClassContext(bob)
        cls.near.join(cls.far.invite(roles=["member"]), roles=["member"])
        logging.disable(logging.ERROR)
        cls.addClassCleanup(logging.disable, logging.NOTSET)

    async def asyncSetUp(self) -> None:
        self.alice = await self.enterAsyncContext(myelin.Agent(self.folder / "alice"))
        self.bob = await self.enterAsyncContext(myelin.Agent(self.folder / "bob"))

    async def begin(self, party: Party, type: str) -> asyncio.Future:
        if party.act == "kill":
            home = self.folder / ("alice" if party.opens else "bob")
            plan = json.dumps([party.writes, party.opens, party.sizes, party.act, party.at])
            pipes = {"stdout": asyncio.subprocess.PIPE, "stderr": asyncio.subprocess.DEVNULL}
            words = (sys.executable, stream_party.__file__, home, type, plan)
            child = await asyncio.create_subprocess_exec(*words, **pipes)
            await soon(child.stdout.readline())
            return asyncio.ensure_future(child.communicate())
        if party.opens:
            return asyncio.ensure_future(party.open(self.alice, type))
        await self.bob.accept(type, party.run)
        return asyncio.ensure_future(party.done.wait())

    async def test_a_stream_ends_cleanly_only_after_all_bytes(self) -> None:
        seed = int(os.environ.get("STREAM_SEED", "1"))
        draw = random.Random(seed)
        for run in range(100):
            sizes = draw.choices([0, 1, 1000, 300_000, 1_200_000], k=draw.randrange(5))
            acts = draw.choices(["finish", "throw", "close", "cancel", "kill"], [8, 2, 2, 1, 1], k=2)
            is_upload = draw.random() < 0.5
            writer = Party(True, is_upload, sizes, acts[0], draw.randint(0, len(sizes)))
            reader = Party(False, not is_upload, sizes, acts[1], draw.randint(0, len(sizes)))
            with self.subTest(seed=seed, run=run, acts=acts, sizes=sizes, is_upload=is_upload):
                parties = (reader, writer) if is_upload else (writer, reader)
                ends = [await self.begin(party, f"model-{run}") for party in parties]
                await soon(asyncio.gather(*ends, return_exceptions=True))
                self.assertTrue(CONTENT.startswith(reader.got))
                if reader.has_ended:
                    self.assertEqual((len(reader.got), writer.act), (sum(sizes), "finish"))
                is_good = acts == ["finish", "finish"]
                self.assertEqual((writer.has_succeeded, reader.has_succeeded), (is_good, is_good))

    async def test_a_writer_learns_the_reason_and_keeps_its_agent(self) -> None:
        async def refuse(stream: myelin.Stream) -> None:
            raise myelin.Refused("no")

        async def fail(stream: myelin.Stream) -> None:
            await stream.read()
            raise OSError("the disk is full")

        await self.bob.accept("refuse", refuse)
        await self.bob.accept("fail", fail)
        for type, reason in {"none": "NO_HANDLER", "refuse": "REFUSED", "fail": "HANDLER_FAILED"}.items():
            for data in ("little", CONTENT):
                with self.assertRaisesRegex(MyelinError, reason):
                    async with await self.alice.stream("bob", type) as stream:
                        await stream.write(data)

    async def test_a_writer_learns_that_the_handler_has_left(self) -> None:
        await self.bob.accept("leave", lambda stream: stream.write("enough"))
        stream = await self.alice.stream("bob", "leave")
        self.assertEqual(await stream.read(), b"enough")
        with self.assertRaisesRegex(MyelinError, "reads no more"):
            await soon(stream.write(CONTENT))
        await self.alice.status()

    async def test_files_are_sent_and_stored(self) -> None:
        target = io.BytesIO()
        await self.bob.accept("file", lambda stream: stream.read_to(target))
        async with await self.alice.stream("bob", "file") as stream:
            for value in (7, None, {}, target):
                with self.assertRaisesRegex(TypeError, "bytes or text"):
                    await stream.write(value)
            self.assertEqual(await stream.write_from(io.BytesIO(CONTENT)), len(CONTENT))
        self.assertTrue(target.getvalue() == CONTENT)

    def test_a_blocking_stream_is_a_file_object(self) -> None:
        self.far.accept("unzip", lambda stream: shutil.copyfileobj(gzip.open(stream), stream))  # noqa: SIM115
        with self.near.stream("bob", "unzip") as stream:
            with gzip.open(stream, "wt", encoding="utf-8") as packed:
                packed.write("one\nzwölf\nthree")
            stream.finish()
            self.assertEqual([stream.readline(2), stream.readline()], [b"on", b"e\n"])
            self.assertEqual(list(io.TextIOWrapper(stream, "utf-8")), ["zwölf\n", "three"])
