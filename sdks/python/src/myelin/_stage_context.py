"""The random state and the autocast of a caller, which a stage adopts for one forward pass."""

from __future__ import annotations

import contextlib
import struct
from collections.abc import Iterator

import torch

_AUTOCAST_TYPES = {str(one): one for one in (torch.float16, torch.bfloat16)}
# Of the Mersenne Twister: the seed, the words that are left, whether it is seeded, and the next word.
_HEAD = struct.Struct("=QiiQ")
_WORDS = 624


def set_random_state(state: torch.Tensor) -> None:
    """PyTorch does not check that the position in a peer's state lies within it."""
    _, left, _, position = _HEAD.unpack_from(state.numpy())
    if left < 1 or left + position > _WORDS + 1:
        raise ValueError("the random state is malformed")
    torch.set_rng_state(state)


def random_states(device: torch.device) -> list[torch.Tensor]:
    """Those of the generators from which a module on this device can draw."""
    own = [] if device.type == "cpu" else [torch.get_device_module(device).get_rng_state(device)]
    return [torch.get_rng_state(), *own]


class CallerContext:
    def __init__(self, random_state: torch.Tensor, autocast: str | None, device: torch.device) -> None:
        self.new_random_state: torch.Tensor | None = None
        """The state after the pass, if that has drawn numbers."""
        self._random_state = random_state
        self._type = None if autocast is None else _AUTOCAST_TYPES[autocast]
        self._device = device

    @contextlib.contextmanager
    def adopted(self) -> Iterator[None]:
        own = torch.get_rng_state()
        set_random_state(self._random_state)
        try:
            with torch.autocast(self._device.type, self._type) if self._type else contextlib.nullcontext():
                yield
            if not (after := torch.get_rng_state()).equal(self._random_state):
                self.new_random_state = after
        finally:
            torch.set_rng_state(own)
