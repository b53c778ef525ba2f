"""The training as the guide to own models shows it."""

import asyncio
import sys

import myelin
import task
from myelin.swarm import Measurement, Task, Update, work
from myelin.training import Training
from processes import Processes


def _named(weights: task.Weights) -> dict:
    return {f"layer{at}": array for at, array in enumerate(weights)}


def _listed(tensors: dict) -> task.Weights:
    return [tensors[name] for name in sorted(tensors)]


def run(rounds: int, processes: Processes) -> task.Weights:
    async def coordinate() -> task.Weights:
        async with Training(_named(task.first_weights()), workers=task.WORKERS, rounds=rounds) as training:
            for worker, token in enumerate(training.tokens):
                processes.start(sys.executable, __file__, token, str(worker))
            async for _ in training:
                pass
            return _listed(training.weights())

    return asyncio.run(coordinate())


async def _work(token: str, worker: int) -> None:
    def train(given: Task) -> Update:
        weights, examples = task.train(_listed(given.tensors), worker)
        return Update(_named(weights), examples)

    def evaluate(given: Task) -> Measurement:
        accuracy, examples = task.evaluate(_listed(given.tensors), worker)
        return Measurement(examples, {"accuracy": accuracy})

    async with myelin.Agent(name="worker") as agent:
        await work(agent, token, train, evaluate=evaluate)


if __name__ == "__main__":
    asyncio.run(_work(sys.argv[1], int(sys.argv[2])))
