"""The Python side of test/job-limits.e2e.test.ts. Each line of its input names a limit and a size."""

import json
import logging
import sys
from collections.abc import Generator

import myelin.sync


def produce(job: myelin.RunningJob) -> Generator[object, None, object]:
    name, size = job.input
    if name == "checkpoint":
        job.save(bytes(size - 5))
    elif name == "part":
        yield bytes(size - 5)
    elif name == "parts":
        yield from range(size)
    return bytes(size - 5) if name == "result" else None


def attempt(name: str, size: int) -> None:
    if name == "queue":
        agent.jobs.submit("q" * size)
    elif name == "input":
        agent.jobs.submit("idle", bytes(size - 5))
    elif name == "idempotencyKey":
        agent.jobs.submit("idle", idempotency_key="k" * size)
    elif name == "affinity":
        agent.jobs.submit("idle", affinity="k" * size)
    elif name == "attempts":
        agent.jobs.submit("idle", attempts=size)
    elif name == "priority":
        agent.jobs.submit("idle", priority=size)
    elif name == "delayMs":
        agent.jobs.submit("idle", delay=size / 1000)
    elif name == "limit":
        agent.jobs.list(limit=size)
    elif name == "concurrency":
        agent.jobs.work("idle", lambda _: None, concurrency=size).close()
    elif name == "queues":
        for at in range(
            sum(one.waiting + one.delayed + one.running > 0 for one in agent.jobs.queues()), size
        ):
            agent.jobs.submit(f"q{at}")
    else:
        agent.jobs.submit("produce", [name, size], attempts=1).result()


logging.disable(logging.ERROR)
with myelin.sync.Agent() as agent:
    agent.jobs.work("produce", produce)
    for line in sys.stdin:
        try:
            attempt(*json.loads(line))
            print("null", flush=True)
        except myelin.MyelinError as error:
            print(json.dumps(error.message), flush=True)
