"""The Python side of test/contracts.e2e.test.ts. It serves "refund", and calls "pay" on a line of input."""

import asyncio
import json
import sys

from pydantic import BaseModel

import myelin
import myelin.sync


class Refund(BaseModel):
    euros: float
    note: str = "none"


class Receipt(BaseModel):
    cents: int


refund, parts, letter, pay = (
    myelin.contract(name, input=Refund, output=Receipt) for name in ("refund", "parts", "letter", "pay")
)
reset = myelin.contract("reset", input=None, output=None)
CALLS = [(pay, Refund(euros=2)), (pay, {"euros": "all"}), ("pay", {"euros": "all"}), (pay, {"euros": 13})]


def say(value):
    print(json.dumps(value), flush=True)


def handle_refund(message):
    return Receipt(cents=message.value.euros * 100) if message.value.note == "none" else {"cents": "many"}


def handle_parts(message):
    yield Receipt(cents=message.value.euros)
    yield {"cents": "many"}


HANDLERS = {refund: handle_refund, parts: handle_parts, reset: lambda message: None}


async def asynchronous(token):
    async with myelin.Agent() as agent:
        for contract, handler in HANDLERS.items():
            await agent.handle(contract, handler)
        await agent.join(token, roles=["member"])
        topic = await agent.subscribe("paid", type=refund)
        say(agent.id)
        await asyncio.to_thread(sys.stdin.readline)
        for type, value in CALLS:
            try:
                say(repr((await agent.request("host", type, value)).value))
            except myelin.MyelinError as error:
                say(str(error))
        say(repr((await topic.next()).value))
        say(repr((await (await agent.inbox(letter)).next()).value))
        say(len(await agent.dead_letters.list()))


def blocking(token):
    with myelin.sync.Agent() as agent:
        for contract, handler in HANDLERS.items():
            agent.handle(contract, handler)
        agent.join(token, roles=["member"])
        topic = agent.subscribe("paid", type=refund)
        say(agent.id)
        sys.stdin.readline()
        for type, value in CALLS:
            try:
                say(repr(agent.request("host", type, value).value))
            except myelin.MyelinError as error:
                say(str(error))
        say(repr(topic.next().value))
        say(repr(agent.inbox(letter).next().value))
        say(len(agent.dead_letters.list()))


if __name__ == "__main__":
    mode, token = sys.argv[1:]
    asyncio.run(asynchronous(token)) if mode == "async" else blocking(token)
