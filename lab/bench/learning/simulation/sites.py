"""The job that both contenders do: the network of ``whole/task.py``, trained and evaluated by every site in
every round."""

import os
from pathlib import Path

import numpy as np
import task

SITES = int(os.environ["BENCH_SITES"])
ROUNDS = int(os.environ["BENCH_ROUNDS"])
FOLDER = Path(os.environ["BENCH_FOLDER"])
_RESULT = FOLDER / "result.npz"
# It allows for the order of a sum. One missing site of a hundred changes a weight by 2e-4.
_TOLERANCE = 2e-6


def _data(site: int) -> tuple[np.ndarray, np.ndarray]:
    """About 600 examples, as in the FedAvg paper. They are made for each task, so no process keeps them."""
    return task.examples(site, 500 + 50 * (site % 5))


def train(weights: task.Weights, site: int) -> tuple[task.Weights, int]:
    return task.train(weights, site, _data)


def evaluate(weights: task.Weights, site: int) -> tuple[float, int]:
    return task.evaluate(weights, site, _data)


def save(weights: task.Weights, accuracy: float) -> None:
    np.savez(_RESULT, *weights, accuracy)


def check() -> None:
    """Compares what was saved with FedAvg computed without any framework."""
    *weights, accuracy = np.load(_RESULT).values()
    expected = task.expected(ROUNDS, SITES, _data)
    for found, wanted in zip(weights, expected, strict=True):
        np.testing.assert_allclose(found, wanted, rtol=0, atol=_TOLERANCE)
    accuracies, counts = zip(*(evaluate(weights, site) for site in range(SITES)), strict=True)
    np.testing.assert_allclose(accuracy, np.average(accuracies, weights=counts), rtol=0, atol=1e-6)
