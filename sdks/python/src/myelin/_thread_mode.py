"""A mode of PyTorch that begins and ends in different calls of a training loop."""

from __future__ import annotations

import threading
from typing import Any

_entered = threading.local()


class ThreadMode:
    """Only its own thread can leave a mode. After an exception in the loop it stays there, with ``is_on``
    false, until the next mode of its class takes over."""

    is_on = False

    def start(self: Any) -> None:
        if not self.is_on:
            self._leave()
            self.is_on = True
            vars(_entered)[type(self).__name__] = self.__enter__()

    def stop(self) -> None:
        if self.is_on:
            self.is_on = False
            self._leave()

    def _leave(self) -> None:
        if (mode := vars(_entered).pop(type(self).__name__, None)) is not None:
            mode.__exit__(None, None, None)
