"""The job that every contender does. A worker only adds a number to each weight,
so the framework is all that is measured."""

import math
import os
import time
from pathlib import Path

import numpy as np

Weights = list[np.ndarray]
Shape = tuple[int, ...]

MODEL = os.environ["BENCH_MODEL"]
WORKERS = int(os.environ["BENCH_WORKERS"])
ROUNDS = int(os.environ["BENCH_ROUNDS"])
FOLDER = Path(os.environ["BENCH_FOLDER"])
EVENTS = FOLDER / "events"
MEASURED = FOLDER / "measured"
# Flower's secure aggregation rounds each weight to steps of 4e-6.
_TOLERANCE = 1e-4


def _resnet18() -> list[Shape]:
    def normed(outputs: int, inputs: int, side: int) -> list[Shape]:
        return [(outputs, inputs, side, side), (outputs,), (outputs,), (outputs,), (outputs,)]

    shapes = normed(64, 3, 7)
    for inputs, outputs in ((64, 64), (64, 128), (128, 256), (256, 512)):
        shapes += normed(outputs, inputs, 3) + 3 * normed(outputs, outputs, 3)
        if inputs != outputs:
            shapes += normed(outputs, inputs, 1)
    return [*shapes, (1000, 512), (1000,)]


def _gpt2(layers: int, width: int) -> list[Shape]:
    norm: list[Shape] = [(width,), (width,)]
    block = 2 * norm
    for inputs, outputs in ((1, 3), (1, 1), (1, 4), (4, 1)):
        block += [(inputs * width, outputs * width), (outputs * width,)]
    return [(50257, width), (1024, width), *layers * block, *norm]


SHAPES: list[Shape] = {
    "matrix": [(1000, 1000)],
    "resnet18": _resnet18(),
    "distilgpt2": _gpt2(6, 768),
    "gpt2-medium": _gpt2(24, 1024),
}[MODEL]
MODEL_BYTES = 4 * sum(map(math.prod, SHAPES))


def first_tensor(index: int) -> np.ndarray:
    return np.random.default_rng(index).random(SHAPES[index], np.float32)


def first_weights() -> Weights:
    return [first_tensor(index) for index in range(len(SHAPES))]


def examples_of(worker: int) -> int:
    return 1000 - 50 * worker


def _step_of(worker: int) -> float:
    return (1 + worker) / 100


def train(weights: Weights, worker: int) -> Weights:
    return [tensor + np.float32(_step_of(worker)) for tensor in weights]


def evaluate(weights: Weights) -> float:
    return float(weights[-1].flat[0])


def _moved(rounds: int) -> float:
    workers = range(WORKERS)
    steps = [_step_of(worker) for worker in workers]
    return rounds * float(np.average(steps, weights=[examples_of(worker) for worker in workers]))


def tell(event: str) -> None:
    with EVENTS.open("a") as file:
        file.write(f"{event}\n")


def end_round(number: int, evaluation: float) -> None:
    """The workers must have evaluated the weights of this very round."""
    first = np.random.default_rng(len(SHAPES) - 1).random(1, np.float32)[0]
    np.testing.assert_allclose(evaluation, first + _moved(number), rtol=0, atol=_TOLERANCE)
    tell(f"round {number}")


def wait_until_measured() -> None:
    """The check of the weights is no part of the time or of the memory."""
    while not MEASURED.exists():
        time.sleep(0.05)


def check(weights: Weights) -> None:
    assert [tensor.shape for tensor in weights] == SHAPES
    for index, tensor in enumerate(weights):
        error = np.abs(tensor - first_tensor(index) - _moved(ROUNDS)).max()
        assert error <= _TOLERANCE, f"tensor {index} is wrong by {error}"
    tell("checked")
