"""Memory for copies of a model. New memory costs as much time as the copy, so one block that nothing refers
to any longer is used again."""

from __future__ import annotations

import weakref
from collections import deque
from collections.abc import Sequence
from typing import TYPE_CHECKING

from ._frames import Buffer

if TYPE_CHECKING:
    import numpy as np

# An update has a slightly other size than its weights.
_STEP_BYTES = 1 << 16


class Memory:
    def __init__(self) -> None:
        self._spare: deque[np.ndarray] = deque(maxlen=1)

    def take(self, size: int) -> memoryview:
        """The memory is aligned and writable, and may have old content."""
        import numpy as np

        block = self._spare.pop() if self._spare else None
        if block is None or not size <= block.size <= size + 2 * _STEP_BYTES:
            block = np.empty(size + _STEP_BYTES, "u1")
        lease = np.frombuffer(block.data, "u1", size)
        weakref.finalize(lease, self._spare.append, block)
        return lease.data

    def join(self, parts: Sequence[Buffer]) -> memoryview:
        import numpy as np

        arrays = [np.frombuffer(part, "u1") for part in parts]
        joined = self.take(sum(array.size for array in arrays))
        np.concatenate(arrays, out=np.frombuffer(joined, "u1"))
        return joined
