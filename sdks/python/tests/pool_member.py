"""A member of the mesh in test/pools.e2e.test.ts: ``pool_member.py async|sync TOKEN...``.

It serves the topic ``python``. Then it does what each line of its input says, and prints the result.
"""

import asyncio
import json
import sys
from concurrent.futures import ThreadPoolExecutor

import myelin
import myelin.sync

MODE, *TOKENS = sys.argv[1:]
OPTIONS = {"name": MODE, "listen": "/ip4/127.0.0.1/tcp/0", "settings": {"mesh.isOn": True}}
KEYS = [f"user-{number}" for number in range(8)]


def say(value):
    print(json.dumps(value), flush=True)


def listed(services):
    return [[one.name, one.types, one.topics] for one in services.agents]


async def with_asyncio():
    async with myelin.Agent(**OPTIONS) as agent:
        mesh = agent.mesh
        news = await mesh.subscribe("news")
        serving = await mesh.serve("python", "who_is", lambda _: [MODE])
        for token in TOKENS:
            await agent.join(token, roles=["member"])
        say(agent.id)
        while word := (await asyncio.to_thread(sys.stdin.readline)).strip():
            if word == "list":
                say(listed(await mesh.services(topic="typescript")))
            elif word in ("burst", "keys"):
                options = [{"key": key} if word == "keys" else {"balance": "in-turn"} for key in KEYS]
                calls = (mesh.anycast("typescript", "who-is", [], **given) for given in options)
                say([answer.value[0] for answer in await asyncio.gather(*calls)])
            elif word == "stream":
                say([part.value async for part in mesh.anycast_stream("counters", "json", 0)])
            elif word == "pass-on":
                say(await mesh.publish(f"heard/{MODE}", (await news.next()).text))
            elif word == "leave":
                say(await serving.aclose())


def without_asyncio():
    with myelin.sync.Agent(**OPTIONS) as agent, ThreadPoolExecutor(len(KEYS)) as threads:
        mesh = agent.mesh
        news = mesh.subscribe("news")
        serving = mesh.serve("python", "who_is", lambda _: [agent.status()["name"]], concurrency=2)
        for token in TOKENS:
            agent.join(token, roles=["member"])
        say(agent.id)

        def ask(**options):
            return mesh.anycast("typescript", "who-is", [], **options).value[0]

        while word := sys.stdin.readline().strip():
            if word == "list":
                say(listed(mesh.services(topic="typescript")))
            elif word == "burst":
                say(list(threads.map(lambda _: ask(balance="in-turn"), KEYS)))
            elif word == "keys":
                say([ask(key=key) for key in KEYS])
            elif word == "stream":
                say([part.value for part in mesh.anycast_stream("counters", "json", 0)])
            elif word == "pass-on":
                say(mesh.publish(f"heard/{MODE}", news.next().text))
            elif word == "leave":
                say(serving.close())


if MODE == "async":
    asyncio.run(with_asyncio())
else:
    without_asyncio()
