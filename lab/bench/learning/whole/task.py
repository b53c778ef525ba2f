"""The data and the model that every contender trains: the network 2NN of the FedAvg paper, in NumPy."""

import functools
import itertools
from collections.abc import Callable

import numpy as np

SIZES = [784, 200, 200, 10]
WORKERS = 3
_BATCH = 50
_RATE = np.float32(0.05)

Weights = list[np.ndarray]
# Gives the images and labels of a worker.
Data = Callable[[int], tuple[np.ndarray, np.ndarray]]


def first_weights() -> Weights:
    """The matrix and the bias of each layer, in turn."""
    random = np.random.default_rng(0)
    return [
        array
        for pair in itertools.pairwise(SIZES)
        for array in (random.standard_normal(pair, dtype=np.float32) * 0.05, np.zeros(pair[1], np.float32))
    ]


def examples(worker: int, count: int) -> tuple[np.ndarray, np.ndarray]:
    """Noisy copies of ten patterns, and their labels."""
    patterns = np.random.default_rng(0).random((SIZES[-1], SIZES[0]), dtype=np.float32)
    random = np.random.default_rng(1 + worker)
    labels = random.integers(0, SIZES[-1], count)
    return patterns[labels] + random.random((len(labels), SIZES[0]), dtype=np.float32) - 1, labels


@functools.cache
def _data(worker: int) -> tuple[np.ndarray, np.ndarray]:
    return examples(worker, 1000 * (1 + worker))


def _forward(weights: Weights, images: np.ndarray) -> list[np.ndarray]:
    values = [images]
    for at in range(0, len(weights), 2):
        output = values[-1] @ weights[at] + weights[at + 1]
        values.append(np.tanh(output) if at + 2 < len(weights) else output)
    return values


def train(given: Weights, worker: int, data: Data = _data) -> tuple[Weights, int]:
    """One pass of plain SGD. Returns the new weights and the number of examples."""
    weights = [array.copy() for array in given]
    images, labels = data(worker)
    for start in range(0, len(labels), _BATCH):
        *inputs, output = _forward(weights, images[start : start + _BATCH])
        scores = np.exp(output - output.max(axis=1, keepdims=True))
        delta = scores / scores.sum(axis=1, keepdims=True)
        delta[np.arange(len(delta)), labels[start : start + _BATCH]] -= 1
        delta /= len(delta)
        for layer, given_input in reversed(list(enumerate(inputs))):
            below = (delta @ weights[2 * layer].T) * (1 - given_input**2) if layer > 0 else delta
            weights[2 * layer] -= _RATE * (given_input.T @ delta)
            weights[2 * layer + 1] -= _RATE * delta.sum(axis=0)
            delta = below
    return weights, len(labels)


def evaluate(weights: Weights, worker: int, data: Data = _data) -> tuple[float, int]:
    images, labels = data(worker)
    return float((_forward(weights, images)[-1].argmax(axis=1) == labels).mean()), len(labels)


def expected(rounds: int, workers: int = WORKERS, data: Data = _data) -> Weights:
    """FedAvg without any framework."""
    weights = first_weights()
    for _ in range(rounds):
        updates, counts = zip(*(train(weights, worker, data) for worker in range(workers)), strict=True)
        layers = zip(*updates, strict=True)
        weights = [np.average(arrays, axis=0, weights=counts).astype(np.float32) for arrays in layers]
    return weights
