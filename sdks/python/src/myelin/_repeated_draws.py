"""Makes two passes of a training loop comparable: dropout drops nothing, and other random numbers repeat."""

from __future__ import annotations

import random
from typing import Any

import numpy as np
import torch
from torch.utils._python_dispatch import TorchDispatchMode

from ._thread_mode import ThreadMode

_aten = torch.ops.aten


class RepeatedDraws(ThreadMode, TorchDispatchMode):  # type: ignore[misc]
    """It leaves the generators of PyTorch alone, which other threads may use."""

    seed = 0
    has_seen_narrow = False
    """Whether a pass has computed with 16 bits."""

    def __init__(self) -> None:
        super().__init__()
        self._states, self._draws = (random.getstate(), np.random.get_state()), 0

    def restart(self) -> None:
        random.seed(self.seed)
        np.random.seed(self.seed)
        self._draws = self.seed << 16
        self.start()

    def end(self) -> None:
        """Any thread may call it."""
        self.is_on = False
        random.setstate(self._states[0])
        np.random.set_state(self._states[1])

    def __torch_dispatch__(self, function: Any, _: Any, words: Any = (), named: Any = None) -> Any:
        is_random = self.is_on and torch.Tag.nondeterministic_seeded in function.tags
        result = self._draw(function, words, named or {}) if is_random else function(*words, **named or {})
        self.has_seen_narrow |= getattr(result, "dtype", None) in (torch.bfloat16, torch.float16)
        return result

    def _draw(self, function: Any, words: Any, named: dict[str, Any]) -> Any:
        if function is _aten.bernoulli_.float:
            return words[0].fill_(1)
        names = [one.name for one in function._schema.arguments]
        if function is _aten.native_dropout.default or "dropout_p" in names:
            rate = "dropout_p" if "dropout_p" in names else "p"
            return function(
                *(0.0 if name == rate else one for name, one in zip(names, words, strict=False)), **named
            )
        overloads = (
            getattr(function.overloadpacket, one)._schema for one in function.overloadpacket.overloads()
        )
        if not any(one.name == "generator" for schema in overloads for one in schema.arguments):
            return function(*words, **named)
        self._draws += 1
        device = named.get("device") or getattr(words[0], "device", "cpu")
        generator = torch.Generator(device).manual_seed(self._draws)
        return function.overloadpacket(*words, **{**named, "generator": generator})
