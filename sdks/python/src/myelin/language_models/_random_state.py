"""The caller's random state passes through the stages, so that dropout draws the numbers of a local model."""

from __future__ import annotations

import contextlib
import struct
import threading
from collections.abc import Iterator

import torch

from ._wire import RANDOM, Tensors

# The generator belongs to the process, which may have several stages.
_lock = threading.Lock()
# Of the Mersenne Twister: the seed, the words that are left, whether it is seeded, and the next word.
_HEAD = struct.Struct("=QiiQ")
_WORDS = 624


@contextlib.contextmanager
def drawing_from(given: Tensors, results: Tensors, device: torch.device) -> Iterator[None]:
    """Uses the state in ``given``, if there is one, and puts the later state in ``results``."""
    if RANDOM not in given:
        yield
        return
    is_cpu = device.type == "cpu"
    with _lock, torch.random.fork_rng([] if is_cpu else [device], device_type=device.type):
        set_random_state(given[RANDOM])
        if not is_cpu:
            torch.get_device_module(device).manual_seed(int(torch.randint(1 << 62, ())))
        yield
        results[RANDOM] = torch.get_rng_state()


def set_random_state(state: torch.Tensor) -> None:
    """PyTorch does not check that the position in a peer's state lies within it."""
    _, left, _, position = _HEAD.unpack_from(state.numpy())
    if left + position > _WORDS + 1:
        raise ValueError("the random state is malformed")
    torch.set_rng_state(state)
