"""What mypy infers from a contract. In strict mode, it reports each ``ignore`` that hides no error."""

from dataclasses import dataclass

import myelin
import myelin.sync


@dataclass
class Refund:
    euros: float


refund = myelin.contract("refund", input=Refund, output=int)


def pay(message: myelin.Message[Refund]) -> int:
    return round(message.value.euros)


def pay_in_words(message: myelin.Message[Refund]) -> str:
    return "many"


async def asynchronous(agent: myelin.Agent) -> int:
    await agent.handle(refund, pay)
    await agent.handle(refund, pay_in_words)  # type: ignore[arg-type]
    await agent.send("bank", refund, 7)  # type: ignore[misc]
    await agent.send("bank", "refund", 7)
    return (await agent.request("bank", refund, Refund(1))).value


def blocking(agent: myelin.sync.Agent) -> int:
    agent.request("bank", refund, 7)  # type: ignore[misc]
    agent.request("bank", "refund", 7).value.anything()
    return agent.request("bank", refund, Refund(1)).value
