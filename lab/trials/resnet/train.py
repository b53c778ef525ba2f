"""Three workers with 2, 6 and 8 random pictures train a ResNet-18; see main.ts."""

import asyncio
import copy
import sys
from collections import defaultdict

import myelin
import torch
import torchvision
from myelin.swarm import Task, Update, work
from myelin.training import Training

State = dict[str, torch.Tensor]
PICTURES = (2, 6, 8)
ROUNDS = 2
given: dict[int, State] = {}
sent: dict[int, dict[int, State]] = defaultdict(dict)


async def worker(token: str, pictures: int) -> None:
    model = torchvision.models.resnet18()

    def train(task: Task) -> Update:
        given[task.round] = {name: torch.tensor(value) for name, value in task.tensors.items()}
        model.load_state_dict(given[task.round])
        optimiser = torch.optim.SGD(model.parameters(), 0.01)
        optimiser.zero_grad()
        model(torch.randn(pictures, 3, 32, 32)).square().mean().backward()
        optimiser.step()
        sent[task.round][pictures] = copy.deepcopy(model.state_dict())
        return Update(model.state_dict(), pictures)

    async with myelin.Agent(name="worker") as agent:
        await work(agent, token, train)


def check(number: int, found: State) -> None:
    first = sent[number][PICTURES[0]]
    mean = {
        name: sum(sent[number][count][name].double() * count for count in PICTURES) / sum(PICTURES)
        for name in first
    }
    expected = {name: value.to(first[name].dtype) for name, value in mean.items()}
    torch.testing.assert_close(found, expected, rtol=1e-6, atol=1e-6)
    distance = max(float((found[name] - value).abs().max()) for name, value in mean.items())
    batches = found["bn1.num_batches_tracked"]
    print(f"round {number}: {len(found)} tensors within {distance:.1e} of PyTorch; {batches} batches counted")


async def main() -> None:
    torch.set_num_threads(1)
    first = torchvision.models.resnet18().state_dict()
    private = "--private" in sys.argv
    async with Training(first, workers=len(PICTURES), rounds=ROUNDS, private=private) as training:
        workers = asyncio.gather(*map(worker, training.tokens, PICTURES))
        async for _ in training:
            pass
        await workers
    given[ROUNDS + 1] = {name: torch.tensor(value) for name, value in training.weights().items()}
    for number in range(1, ROUNDS + 1):
        check(number, given[number + 1])


asyncio.run(main())
