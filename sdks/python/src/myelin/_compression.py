"""Updates with fewer bits. A compressed tensor has the type U8 and holds its change as levels, in blocks that
share a scale. Tensors of one dimension stay whole, since they are small and may be variances."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import numpy as np

BITS = {"8-bit": 8, "4-bit": 4, "sign": 1}
METADATA_KEY = "myelin.compression"
_BLOCK_VALUES = 128
_VALUES_MIN = 256


class Compressor:
    """Adds to each change what the compression of the one before has left out."""

    def __init__(self) -> None:
        self._rests: dict[str, np.ndarray] = {}

    def compress(
        self, update: Mapping[str, Any], base: Mapping[str, np.ndarray], bits: int
    ) -> tuple[dict[str, Any], Callable[[], None]]:
        """Returns the tensors that travel, and what to call if the update has counted."""
        tensors, rests = dict(update), {}
        for name, tensor in update.items():
            change = self._change(name, tensor, base.get(name))
            if change is not None:
                tensors[name], sent = encode_levels(change, bits)
                rests[name] = change - sent

        def confirm() -> None:
            self._rests = rests

        return tensors, confirm

    def _change(self, name: str, tensor: Any, before: np.ndarray | None) -> np.ndarray | None:
        """None for a tensor that travels as it is. One that has not changed does not travel at all."""
        import numpy as np

        if before is None or before.dtype.kind != "f" or before.ndim < 2 or before.size < _VALUES_MIN:
            return None
        now = np.asarray(tensor.detach().cpu().float() if hasattr(tensor, "detach") else tensor)
        if now.shape != before.shape:
            return None
        with np.errstate(all="ignore"):
            change = (now.astype(np.promote_types(before.dtype, "f4")) - before).astype("f4").reshape(-1)
            change += self._rests.get(name, 0)
        return change if np.isfinite(change).all() and change.any() else None


def encode_levels(values: np.ndarray, bits: int) -> tuple[np.ndarray, np.ndarray]:
    """Returns the scales and then the levels, the first in the lowest bits, and what they stand for."""
    import numpy as np

    count, top = values.size, 2 ** (bits - 1) - 1
    blocks = np.pad(values, (0, -count % _BLOCK_VALUES)).reshape(-1, _BLOCK_VALUES)
    if bits == 1:
        sizes = np.minimum(_BLOCK_VALUES, count - _BLOCK_VALUES * np.arange(len(blocks)))
        scales = (abs(blocks).sum(1, "f8") / sizes).astype("<f4")[:, None]
        levels = (blocks >= 0).astype("u1")
        sent = scales * (2 * levels.astype("f4") - 1)
    else:
        scales = (abs(blocks).max(1, keepdims=True) / top).astype("<f4")
        steps = np.rint(blocks / np.where(scales == 0, 1, scales)).clip(-top, top)
        levels, sent = (steps + top).astype("u1"), scales * steps
    shifted = levels.reshape(-1, 8 // bits) << np.arange(0, 8, bits, dtype="u1")
    packed = np.bitwise_or.reduce(shifted, axis=1)[: -(-count * bits // 8)]
    return np.concatenate([scales.reshape(-1).view("u1"), packed]), sent.reshape(-1)[:count].astype("f4")
