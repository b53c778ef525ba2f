"""The way "Python" of the bench "width", with the calls and the lines of program.mjs."""

import asyncio
import json
import sys
import time
from pathlib import Path

import myelin

WAY = "python"


async def repeat(call, file, for_ms):
    text = Path(file).read_bytes()
    value = json.loads(text)
    times, sum_ms = [], 0
    while sum_ms <= for_ms and len(times) * len(text) < 30e6:
        value["id"] += 1
        start = time.perf_counter()
        result = await call(value, len(text))
        times.append((time.perf_counter() - start) * 1000)
        sum_ms += times[-1]
        assert result is None or result == value
    return times


async def calls_of(agent):
    news = await agent.topics.inbox(f"news/{WAY}", name=WAY)
    notes = await agent.vault.open("notes")

    async def request(value, _size):
        return (await agent.request("peer", "json", value)).value

    async def tokens(_value, size):
        count, index = round(size / 100), 0
        async for part in agent.request_stream("peer", "json", {"tokens": count}):
            assert part.value["index"] == index
            index += 1
        assert index == count

    async def mail(value, _size):
        assert (await agent.mail("peer", "json", value))["level"]

    async def topic(value, _size):
        await agent.publish(f"news/{WAY}", value, type="json")
        publication = await news.next()
        await publication.ack()
        return publication.value

    async def job(value, _size):
        return await (await agent.jobs.submit("echo", value)).result()

    async def vault(value, _size):
        await notes.set(WAY, value)
        return await notes.get(WAY)

    async def cluster(value, _size):
        await agent.cluster.put(WAY, json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode())
        return json.loads((await agent.cluster.get(WAY)).value)

    return {call.__name__: call for call in (request, tokens, mail, topic, job, vault, cluster)}


async def steps(job):
    return await repeat(lambda value, _size: job.step(f"step {value['id']}", lambda: value), *job.input)


async def main():
    async with myelin.Agent("own", attach=True) as agent, await agent.jobs.work(WAY, steps):
        calls = await calls_of(agent)
        print("ready", flush=True)
        while line := await asyncio.to_thread(sys.stdin.readline):
            call, *turn = json.loads(line)
            if call == "step":
                times = await (await agent.jobs.submit(WAY, turn, attempts=1)).result()
            else:
                times = await repeat(calls[call], *turn)
            print(json.dumps(times), flush=True)


asyncio.run(main())
