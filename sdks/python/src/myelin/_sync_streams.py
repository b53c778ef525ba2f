"""Streams for programs without asyncio, as binary file objects."""

from __future__ import annotations

import io
from typing import Any

from . import streams
from ._twin import Twin, blocking


class Stream(Twin[streams.Stream], of=streams.Stream):
    """Bytes in order, in both directions. It works where a binary file without ``seek`` does, as in
    ``shutil.copyfileobj``, ``tarfile``, ``gzip`` and ``io.TextIOWrapper``."""

    closed = False

    write = blocking(streams.Stream.write)
    write_from = blocking(streams.Stream.write_from)
    finish = blocking(streams.Stream.finish)
    delivered = blocking(streams.Stream.delivered)
    read = blocking(streams.Stream.read)
    read1 = blocking(streams.Stream.read1)
    readline = blocking(streams.Stream.readline)
    read_to = blocking(streams.Stream.read_to)

    def readinto(self, buffer: bytearray | memoryview) -> int:
        view = memoryview(buffer).cast("B")
        data = self.read(len(view))
        view[: len(data)] = data
        return len(data)

    def close(self) -> None:
        """Stops reading, and aborts the stream unless it was finished."""
        if not self.closed:
            self.closed = True
            self._bridge.call(self._inner.aclose)

    def __exit__(self, *how: Any) -> None:
        self.closed = True
        super().__exit__(*how)

    def flush(self) -> None:
        """Does nothing, because ``write`` holds nothing back."""

    def readable(self) -> bool:
        return True

    def writable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return False

    def fileno(self) -> int:
        raise io.UnsupportedOperation("a stream has no file descriptor")
