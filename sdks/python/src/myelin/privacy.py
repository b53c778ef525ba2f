"""Noise that hides single examples in a training (differential privacy).

A step that hides its examples takes a random :func:`sample`, cuts the gradient of each example off at the
norm ``clip``, adds :func:`noise` to the sum, and divides it by the batch size (https://arxiv.org/abs/1607.00133).
:func:`noisy_sum` does the two steps in the middle. If you do them yourself, count a gradient that is not
finite as zero: the coordinator can choose weights that overflow for one example only.

The randomness is that of the operating system, because an attacker could compute other noise again."""

from __future__ import annotations

import os
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import numpy as np

# A gradient counts as zero if the square of its norm is beyond the largest 32-bit float.
_SQUARES_MAX = 3.4e38


@dataclass(frozen=True)
class Privacy:
    """How a task hides its examples."""

    clip: float
    """The norm at which the gradient of an example is cut off."""
    noise: float
    """The standard deviation of the noise, divided by ``clip``."""


def sample(examples: int, batch_size: int) -> np.ndarray:
    """The numbers of about ``batch_size`` examples. Each is among them by chance, whatever the others are."""
    import numpy as np

    return np.flatnonzero(_uniform(examples) < batch_size / examples)


def noise(size: int, privacy: Privacy) -> np.ndarray:
    """Normal noise for a sum of gradients with so many values."""
    import numpy as np

    # Box and Muller. 1 - x is never 0, so its logarithm is finite.
    radius = np.sqrt(-2 * np.log(1 - _uniform(size)))
    normal = radius * np.cos(2 * np.pi * _uniform(size))
    return np.asarray(privacy.noise * privacy.clip * normal)


def noisy_sum(gradients: np.ndarray, privacy: Privacy) -> np.ndarray:
    """The sum of gradients, one row for each example, in which no single one can be recognised.

    Each row is cut off at the norm ``privacy.clip``. One that overflows or is not finite counts as zero."""
    import numpy as np

    # A warning, or the error that a program has made of it, would depend on a single example.
    with np.errstate(all="ignore"):
        rows = np.asarray(gradients, np.float64)
        squares = np.square(rows).sum(1)
        usable = squares <= _SQUARES_MAX
        scales = np.minimum(1, privacy.clip / np.sqrt(squares[usable]))
        return np.asarray(scales @ rows[usable] + noise(rows.shape[1], privacy))


def _uniform(size: int) -> np.ndarray:
    import numpy as np

    bits = np.frombuffer(os.urandom(8 * size), "<u8") >> 11
    return np.asarray(bits * 2.0**-53)
