"""The client of the table in Python. README.md has the commands."""

import asyncio
import dataclasses
import json
import logging
import pprint
import sys
from pathlib import Path
from typing import Any

import myelin

NAME = "python"
ROWS: dict[str, Any] = {
    row: eval(code, {"make_dataclass": dataclasses.make_dataclass})
    for row, code in json.loads(Path(sys.argv[1]).read_text()).items()
}


def wrapped(row: str, label: str) -> dict[str, Any]:
    return {"row": label, "field": [ROWS[row]]}


def verdict(value: Any) -> str:
    """The text tells NaN, -0.0 and whole floats apart."""
    is_equal = pprint.pformat(value) == pprint.pformat(wrapped(value["row"], value["row"]))
    return f"equal {value['row']}" if is_equal else f"different {value!a}"


async def main(near_socket: str, far_socket: str) -> None:
    seen: asyncio.Queue[str] = asyncio.Queue()

    def note(value: Any) -> Any:
        seen.put_nowait(verdict(value))
        return value

    async def answer(message: myelin.Message) -> Any:
        return note(message.value)

    async def work(job: Any) -> Any:
        return note(job.input)

    async def make(job: Any) -> str:
        try:
            return verdict(await job.step("make", lambda: wrapped(*job.input)))
        except myelin.MyelinError as error:
            return f"refused {error}"

    async def read(topic: Any) -> None:
        async for publication in topic:
            note(publication.value)

    async def call(kind: str, to: str = "", row: str = "nothing", label: str = "") -> Any:
        value = wrapped(row, label)
        match kind:
            case "next":
                return await seen.get()
            case "send":
                await near.send(far.id, to, value)
            case "mail":
                await near.mail(far.id, to, value)
            case "publish":
                await near.publish(to, value, type="json")
            case "request":
                return verdict((await near.request(far.id, to, value)).value)
            case "job":
                return verdict(await (await near.jobs.submit(to, value)).result())
            case "step":
                return await (await near.jobs.submit(f"{NAME}-steps", [row, label])).result()
            case "vault-set":
                await vault.set(to, value)
            case "vault-get":
                return verdict(await vault.get(to))
            case "cluster-set":
                await near.cluster.put(to, ROWS[row])
            case "cluster-get":
                entry = await near.cluster.get(to)
                return verdict({"row": "bytes", "field": [entry and entry.value]})
        return "ok"

    async with myelin.Agent(socket=near_socket) as near, myelin.Agent(socket=far_socket) as far:
        await far.handle(NAME, answer)
        reading = asyncio.create_task(read(await far.subscribe(NAME)))
        await near.jobs.work(NAME, work)
        await near.jobs.work(f"{NAME}-steps", make)
        vault = await near.vault.open("table")
        while line := await asyncio.to_thread(sys.stdin.readline):
            try:
                print(await call(*line.split()), flush=True)
            except (TypeError, ValueError, myelin.MyelinError) as error:
                print(f"refused {error}", flush=True)
        reading.cancel()


# Steps fail on purpose.
logging.getLogger("myelin").setLevel(logging.CRITICAL)
asyncio.run(main(*sys.argv[2:]))
