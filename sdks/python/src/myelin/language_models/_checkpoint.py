"""The files of a model, in a folder or on Hugging Face. It reads single tensors, and downloads only the
files that hold them."""

from __future__ import annotations

import hashlib
import json
import os
import re
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import torch
from safetensors import SafetensorError, safe_open
from transformers import AutoConfig

_SINGLE, _INDEX = "model.safetensors", "model.safetensors.index.json"
# They do not change what a layer computes.
_UNRELATED = re.compile(
    r"_.*|.*_token_id|transformers.*|architectures|dtype|use_cache|vocab_size|output_.*|return_dict"
    r"|id2label|label2id|problem_type|task_specific_params"
)
DTYPES = {"float32": torch.float32, "bfloat16": torch.bfloat16, "float16": torch.float16}


@dataclass(frozen=True)
class Family:
    """Where the classes of Transformers keep the parts of a model."""

    base: str
    layers: str
    attention: str


_LLAMA = Family("model", "layers", "self_attn")
_FAMILIES = {"llama": _LLAMA, "qwen2": _LLAMA, "qwen3": _LLAMA, "gpt2": Family("transformer", "h", "attn")}


class Checkpoint:
    def __init__(self, model: str | os.PathLike[str], revision: str | None = None) -> None:
        path = Path(model).expanduser()
        self._folder = path.resolve() if path.is_dir() else None
        if self._folder is None and not (
            isinstance(model, str) and re.fullmatch(r"\w[\w.-]*(/[\w.-]+)?", model)
        ):
            raise FileNotFoundError(f"there is no folder {os.fspath(model)!r}")
        if self._folder is not None and revision is not None:
            raise ValueError("a folder has no revision; leave that out")
        self.source = str(self._folder or model)
        self.name = self._folder.name if self._folder else self.source
        self.revision = revision
        config_file = self._file("config.json")
        if self._folder is None:
            # The branch may move on, and all files have to be of one commit.
            self.revision = config_file.parent.name
        self.origin = None if self._folder else f"{self.source}@{self.revision}"
        self.family = _family_of(self.name, _json_of(config_file))
        self.config = AutoConfig.from_pretrained(config_file.parent)
        self.config.name_or_path = self.source
        self.layer_count: int = self.config.num_hidden_layers
        kept = {key: value for key, value in self.config.to_dict().items() if not _UNRELATED.fullmatch(key)}
        self.config_digest = hashlib.sha256(json.dumps(kept, sort_keys=True).encode()).hexdigest()[:8]
        self._digests: dict[str, str] = {}

    def dtype_name(self, dtype: str | torch.dtype | None) -> str:
        """By default it is the type in which the model was saved, as in Transformers."""
        chosen = self.config.dtype if dtype in (None, "auto") else dtype
        name = str(chosen or "float32").removeprefix("torch.")
        if name not in DTYPES:
            raise ValueError(f"dtype must be float32, bfloat16 or float16, not {name!r}")
        return name

    def has(self, name: str) -> bool:
        return name in self._locations

    def read(self, name: str, dtype: torch.dtype | None = None) -> torch.Tensor:
        """A tensor by its name in the base model. Raises if it differs from an earlier reading."""
        if name not in self._locations:
            raise OSError(f"the files of {self.name} lack the tensor {name}")
        file, key = self._locations[name]
        # The mapping of the file ends with the tensor, so its pages do not add up.
        with self._open(file) as opened, torch.inference_mode(False):
            stored = opened.get_tensor(key)
            if self._digests.setdefault(name, digest := digest_of(stored)) != digest:
                raise OSError(f"the files of {self.name} have changed since it was loaded; load it again")
            return stored if dtype is None else stored.to(dtype, copy=True)

    def layer_digest(self, layer: int, parameters: list[str]) -> str:
        """It does not depend on the type in which a stage computes, nor on how the files are sharded."""
        names = [f"{self.family.layers}.{layer}.{one}" for one in sorted(parameters)]
        for name in names:
            if name not in self._digests:
                self.read(name)
        return hashlib.sha256("".join(self._digests[name] for name in names).encode()).hexdigest()[:32]

    def optional_file(self, name: str) -> Path | None:
        try:
            return self._file(name)
        except FileNotFoundError:
            return None

    @cached_property
    def _locations(self) -> dict[str, tuple[str, str]]:
        """The file and the key of each tensor. Some checkpoints have the prefix of the base model."""
        if (index := self.optional_file(_INDEX)) is not None:
            files = _json_of(index)["weight_map"]
        else:
            with self._open(_SINGLE) as opened:
                files = dict.fromkeys(opened.keys(), _SINGLE)
        return {key.removeprefix(f"{self.family.base}."): (file, key) for key, file in files.items()}

    def _open(self, file: str) -> Any:
        try:
            return safe_open(self._file(file), "pt")
        except SafetensorError as error:
            raise OSError(f"the file {file} of {self.name} is damaged: {error}") from None

    def _file(self, name: str) -> Path:
        absent = FileNotFoundError(f"{self.source} has no file {name}")
        if self._folder is not None:
            if not (self._folder / name).is_file():
                raise absent
            return self._folder / name
        from huggingface_hub import errors, hf_hub_download

        try:
            return Path(hf_hub_download(self.source, name, revision=self.revision))
        except errors.EntryNotFoundError as error:
            if isinstance(error, errors.LocalEntryNotFoundError):
                raise FileNotFoundError(f"{name} of {self.source} cannot be downloaded: {error}") from error
            raise absent from error
        except errors.HfHubHTTPError as error:
            text = f"{self.source} is no folder, and Hugging Face does not give it to you: {error}"
            raise OSError(text) from error


def digest_of(tensor: torch.Tensor) -> str:
    digest = hashlib.sha256(f"{tensor.dtype} {list(tensor.shape)}".encode())
    digest.update(tensor.detach().cpu().contiguous().view(-1).view(torch.uint8).numpy())
    return digest.hexdigest()


def _json_of(file: Path) -> dict[str, Any]:
    try:
        return dict(json.loads(file.read_text("utf8")))
    except (ValueError, TypeError) as error:
        raise OSError(f"{file} is not a JSON object: {error}") from None


def _family_of(name: str, config: dict[str, Any]) -> Family:
    kind = config.get("model_type")
    if kind not in _FAMILIES:
        raise ValueError(f"{name} is of the family {kind}, and only {', '.join(_FAMILIES)} can be split")
    for option in ("quantization_config", "add_cross_attention"):
        if config.get(option):
            raise ValueError(f"{name} has {option} in its configuration, so it cannot be split")
    return _FAMILIES[kind]
