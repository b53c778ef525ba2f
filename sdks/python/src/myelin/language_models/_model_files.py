"""The files of a model, in a folder or at one commit on Hugging Face."""

from __future__ import annotations

import hashlib
import os
import re
from pathlib import Path

import huggingface_hub as hub
from huggingface_hub import errors

_SHA256 = re.compile(r"[0-9a-f]{64}")


class ModelFiles:
    def __init__(self, model: str | os.PathLike[str], revision: str | None = None) -> None:
        path = Path(model).expanduser()
        self._folder = path.resolve() if path.is_dir() else None
        is_repository = isinstance(model, str) and re.fullmatch(r"\w[\w.-]*(/[\w.-]+)?", model)
        if self._folder is None and not is_repository:
            raise FileNotFoundError(f"there is no folder {os.fspath(model)!r}")
        if self._folder is not None and revision is not None:
            raise ValueError("a folder has no revision; leave that out")
        self.source = str(self._folder or model)
        self.name = self._folder.name if self._folder else self.source
        self.revision = revision
        self.origin: str | None = None
        """The repository and its commit."""
        self._unreached: dict[str, Exception] = {}
        if self._folder is None:
            first = self.find("config.json") or self.find("adapter_config.json")
            if first is None:
                raise self.absence("config.json")
            # The branch may move on, and all files have to be of one commit.
            self.revision = first.parent.name
            self.origin = f"{self.source}@{self.revision}"

    def get(self, name: str) -> Path:
        if (file := self.find(name)) is None:
            raise self.absence(name)
        return file

    def find(self, name: str) -> Path | None:
        """Downloads the file, unless the cache has it."""
        if self._folder is not None:
            return self._folder / name if (self._folder / name).is_file() else None
        try:
            return Path(hub.hf_hub_download(self.source, name, revision=self.revision))
        except errors.EntryNotFoundError as error:
            if isinstance(error, errors.LocalEntryNotFoundError):
                self._unreached[name] = error
            return None
        except errors.HfHubHTTPError as error:
            text = f"{self.source} is no folder, and Hugging Face does not give it to you: {error}"
            raise OSError(text) from error

    def absence(self, name: str) -> FileNotFoundError:
        if name in self._unreached:
            return FileNotFoundError(f"{name} of {self.source} cannot be downloaded: {self._unreached[name]}")
        return FileNotFoundError(f"{self.source} has no file {name}")

    def hash_of(self, name: str) -> str | None:
        """The SHA-256 of a file on Hugging Face, without downloading it. None if that cannot be found out."""
        cached = hub.try_to_load_from_cache(self.source, name, revision=self.revision)
        if not isinstance(cached, str):
            try:
                url = hub.hf_hub_url(self.source, name, revision=self.revision)
                return str(hub.get_hf_file_metadata(url).etag)
            except OSError:
                return None
        # The cache names a large file by its hash, unless the file system has no links.
        if _SHA256.fullmatch(stored := Path(cached).resolve().name):
            return stored
        with open(cached, "rb") as file:
            return hashlib.file_digest(file, "sha256").hexdigest()
