"""One side of a transfer in the model of streams. As a program, it is a side that gets killed."""

import asyncio
import json
import os
import signal
import sys

import myelin

CONTENT = b"a pattern whose length divides no size of a chunk" * 100_000


class Planned(Exception):
    pass


class Party:
    """Writes or reads chunks of ``sizes``, and does ``act`` before step ``at``. The last step is the end."""

    def __init__(self, writes: bool, opens: bool, sizes: list[int], act: str, at: int) -> None:
        self.writes, self.opens, self.sizes, self.act, self.at = writes, opens, sizes, act, at
        self.got = b""
        self.has_ended = self.has_succeeded = False
        self.done = asyncio.Event()

    async def run(self, stream: myelin.Stream) -> None:
        try:
            await (self._write if self.writes else self._read)(stream)
            self.has_succeeded = True
        finally:
            self.done.set()

    async def open(self, agent: myelin.Agent, type: str) -> None:
        async with await agent.stream("bob", type) as stream:
            await self.run(stream)

    async def _write(self, stream: myelin.Stream) -> None:
        for step, size in enumerate(self.sizes):
            await self._step(stream, step)
            start = sum(self.sizes[:step])
            await stream.write(CONTENT[start : start + size])
        await self._step(stream, len(self.sizes))
        stream.finish()
        await (stream.delivered() if self.opens else stream.read())

    async def _read(self, stream: myelin.Stream) -> None:
        for step, size in enumerate(self.sizes):
            await self._step(stream, step)
            self.got += await stream.read(size)
        self.got += await stream.read()
        self.has_ended = True
        await self._step(stream, len(self.sizes))

    async def _step(self, stream: myelin.Stream, step: int) -> None:
        if step != self.at or self.act == "finish":
            return
        if self.act == "kill":
            os.kill(os.getpid(), signal.SIGKILL)
        elif self.act == "close":
            await stream.aclose()
        elif self.act == "cancel":
            asyncio.current_task().cancel()
            await asyncio.Future()
        raise Planned


async def main(home: str, type: str, plan: str) -> None:
    party = Party(*json.loads(plan))
    async with myelin.Agent(home) as agent:
        if party.opens:
            await party.open(agent, type)
        else:
            await agent.accept(type, party.run)
            print("ready", flush=True)
            await party.done.wait()


if __name__ == "__main__":
    asyncio.run(asyncio.wait_for(main(*sys.argv[1:]), 60))
