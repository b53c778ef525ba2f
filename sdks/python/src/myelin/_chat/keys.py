"""The keys of the chat server's users, as ``myelin stage key`` stores them: their names by digest."""

from __future__ import annotations

import base64
import hashlib
import json
from pathlib import Path


class Keys:
    def __init__(self, path: Path) -> None:
        self._path = path
        self._read: tuple[object, dict[str, str]] = None, {}

    def user_of(self, digest: str) -> str | None:
        """It reads the file again after a change, so a key that is removed fails at once."""
        try:
            status = self._path.stat()
            if (mark := (status.st_ino, status.st_mtime_ns, status.st_size)) != self._read[0]:
                self._read = mark, json.loads(self._path.read_bytes())
        except FileNotFoundError:
            return None
        return self._read[1].get(digest)


def digest_of(key: str) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(key.encode()).digest()).rstrip(b"=").decode()
