"""The caller's random state passes through the stages, so that dropout draws the numbers of a local model."""

from __future__ import annotations

import contextlib
import secrets
import threading
from collections.abc import Callable, Iterator

import torch

from .._stage_context import set_random_state
from ._wire import RANDOM, Tensors

# The generator belongs to the process, which may have several stages and callers.
_lock = threading.Lock()
# A pass holds this while it has the caller's state.
_lent = threading.Lock()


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


def with_random_state(run: Callable[[Tensors], Tensors]) -> Tensors:
    """Runs a pass from the caller's state, and adopts the state after it. A pass beside another one gets a
    new state instead, since both would draw the same numbers."""
    if not _lent.acquire(blocking=False):
        return run({RANDOM: torch.Generator().manual_seed(secrets.randbits(63)).get_state()})
    try:
        with _lock:
            state = torch.get_rng_state()
        found = run({RANDOM: state})
        with _lock:
            set_random_state(found[RANDOM])
        return found
    finally:
        _lent.release()
