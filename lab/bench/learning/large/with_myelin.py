"""``with_myelin.py plain|private|narrow [WORKER]`` is the coordinator or a worker, as in the guide."""

import asyncio
import sys

import job
import myelin
from myelin.swarm import Measurement, Task, Update, work
from myelin.training import Training

_TOKENS = job.FOLDER / "tokens"


def _named(weights: job.Weights) -> dict:
    return {f"tensor{index:03}": tensor for index, tensor in enumerate(weights)}


def _listed(tensors: dict) -> job.Weights:
    return [tensors[name] for name in sorted(tensors)]


async def _coordinate(mode: str) -> None:
    hiding = {"private": mode != "plain", "sum_bits": 32 if mode == "narrow" else None}
    training = Training(_named(job.first_weights()), workers=job.WORKERS, rounds=job.ROUNDS, **hiding)
    async with training:
        _TOKENS.write_text("\n".join(training.tokens))
        job.tell("ready")
        async for result in training:
            assert result.missing == result.unmeasured == 0, result
            job.end_round(result.round, result.metrics["value"])
        await asyncio.to_thread(job.wait_until_measured)
        job.check(_listed(training.weights()))


async def _work(worker: int) -> None:
    def train(task: Task) -> Update:
        return Update(_named(job.train(_listed(task.tensors), worker)), job.examples_of(worker))

    def evaluate(task: Task) -> Measurement:
        return Measurement(100, {"value": job.evaluate(_listed(task.tensors))})

    async with myelin.Agent(name=f"worker-{worker}") as agent:
        await work(agent, _TOKENS.read_text().split()[worker], train, evaluate=evaluate)


asyncio.run(_work(int(sys.argv[2])) if sys.argv[2:] else _coordinate(sys.argv[1]))
