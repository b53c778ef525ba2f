"""The worker in Python. The input of a job names what its handler does (``Input`` in stage.ts)."""

import asyncio
import json
import os
import signal
import sys
import threading
import time
from pathlib import Path

import myelin

terms = json.loads(sys.argv[1])
name: str = terms["name"]
lease: float = terms["jobs"]["leaseMs"] / 1000
agent = myelin.Agent(terms["home"])
released = threading.Event()


def begin(job: myelin.RunningJob) -> None:
    with Path("calls").open("a") as calls:
        calls.write(f"{name} {job.id}\n")
    if job.input == "fail" or exists(f"broken-{name}"):
        raise RuntimeError("no answer") from OSError("wrong key")
    if job.input == "block":
        time.sleep(lease / 5)


def finish(job: myelin.RunningJob) -> str:
    Path(f"finished-{job.id}").touch()
    return name


def exists(file: str) -> bool:
    return Path(file).exists()


async def gate(file: str) -> None:
    while True:
        if exists(file):
            return
        await asyncio.sleep(0.05)


async def handle(job: myelin.RunningJob) -> object:
    begin(job)
    if job.input in ("gate", "crash"):
        await gate("open")
    if job.input == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
    if job.input == "neighbour":
        await (gate("never") if job.attempt == 1 else asyncio.sleep(0.5))
    if job.input == "parent":
        child = await agent.jobs.submit("q", "answer")
        async for _ in child:
            pass
        return await child.result()
    return finish(job)


def handle_in_thread(job: myelin.RunningJob) -> str:
    begin(job)
    if job.input == "hang":
        released.wait()
    return finish(job)


signal.signal(signal.SIGUSR2, lambda *_: released.set())
declare = agent.jobs.worker("q", concurrency=terms["concurrency"], lease=lease, grace=0.2)
declare(handle_in_thread if terms.get("hasThreads") else handle)
asyncio.run(agent.jobs.serve(drain=terms["drainMs"] / 1000))
