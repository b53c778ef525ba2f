"""The simulation as the guide shows it, with its coordinator."""

import asyncio

import sites
import task
from myelin.simulation import Site, simulate
from myelin.swarm import Measurement, Task, Update
from myelin.training import Training


def _named(weights: task.Weights) -> dict:
    return {f"tensor{index}": tensor for index, tensor in enumerate(weights)}


def _listed(tensors: dict) -> task.Weights:
    return [tensors[name] for name in sorted(tensors)]


def _train(given: Task, site: Site) -> Update:
    weights, examples = sites.train(_listed(given.tensors), site.index)
    return Update(_named(weights), examples)


def _evaluate(given: Task, site: Site) -> Measurement:
    accuracy, examples = sites.evaluate(_listed(given.tensors), site.index)
    return Measurement(examples, {"accuracy": accuracy})


async def _main() -> None:
    async with Training(_named(task.first_weights()), workers=sites.SITES, rounds=sites.ROUNDS) as training:
        await simulate(training.tokens, _train, evaluate=_evaluate)
        results = [result async for result in training]
    assert all(result.missing == result.unmeasured == 0 for result in results), results
    sites.save(_listed(training.weights()), results[-1].metrics["accuracy"])


asyncio.run(_main())
