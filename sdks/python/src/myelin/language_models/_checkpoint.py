"""A saved model, as ``from_pretrained`` finds it. It reads single tensors, and downloads only the files
that hold them."""

from __future__ import annotations

import contextlib
import copy
import hashlib
import json
import os
import re
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from pickle import UnpicklingError
from typing import Any

import torch
from safetensors import SafetensorError, safe_open
from transformers import AutoConfig, modeling_utils, utils

from ._model_files import ModelFiles

# Transformers takes the first that exists.
_WEIGHT_FILES = (
    utils.SAFE_WEIGHTS_NAME,
    utils.SAFE_WEIGHTS_INDEX_NAME,
    utils.WEIGHTS_NAME,
    utils.WEIGHTS_INDEX_NAME,
)
# They do not change what a layer computes.
_UNRELATED = re.compile(
    r"_.*|.*_token_id|transformers.*|architectures|dtype|use_cache|vocab_size|output_.*|return_dict"
    r"|id2label|label2id|problem_type|task_specific_params"
)
DTYPES = {"float32": torch.float32, "bfloat16": torch.bfloat16, "float16": torch.float16}

# While Transformers builds a model, its type is PyTorch's default in all threads.
_building = threading.Lock()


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
        self.files = files = ModelFiles(model, revision)
        self.adapter: ModelFiles | None = None
        """The files of an adapter of PEFT. The stages serve the model without it."""
        if (adapter_file := files.find(utils.ADAPTER_CONFIG_NAME)) is not None:
            self.adapter = files
            if files.origin is not None or files.find(utils.CONFIG_NAME) is None:
                self.files = files = ModelFiles(_json_of(adapter_file)["base_model_name_or_path"])
        config_file = files.get(utils.CONFIG_NAME)
        self.name, self.origin = files.name, files.origin
        self.family = _family_of(self.name, _json_of(config_file))
        self.config = AutoConfig.from_pretrained(config_file.parent)
        self.config.name_or_path = files.source
        self.layer_count: int = self.config.num_hidden_layers
        kept = {key: value for key, value in self.config.to_dict().items() if not _UNRELATED.fullmatch(key)}
        self.config_digest = hashlib.sha256(json.dumps(kept, sort_keys=True).encode()).hexdigest()[:8]
        self._digests: dict[str, str] = {}
        self._pickle: tuple[str, dict[str, torch.Tensor]] = "", {}

    def dtype_name(self, dtype: str | torch.dtype | None) -> str:
        """By default it is the type in which the model was saved, as in Transformers."""
        chosen = (self.config.dtype or self._stored_dtype) if dtype in (None, "auto") else dtype
        name = str(chosen).removeprefix("torch.")
        if name not in DTYPES:
            raise ValueError(f"dtype must be float32, bfloat16 or float16, not {name!r}")
        return name

    def empty(self, kind: Any, dtype: str) -> Any:
        """A model of a class such as ``AutoModel``. Its tensors have shapes but no memory."""
        with _building, torch.device("meta"):
            return kind.from_config(copy.deepcopy(self.config), dtype=DTYPES[dtype]).eval()

    def has(self, name: str) -> bool:
        return name in self._locations

    def read(self, name: str, dtype: torch.dtype | None = None) -> torch.Tensor:
        """A tensor by its name in the base model. Raises if it differs from an earlier reading."""
        if name not in self._locations:
            raise OSError(f"the files of {self.name} lack the tensor {name}")
        file, key = self._locations[name]
        with torch.inference_mode(False):
            stored = self._tensor(file, key)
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

    def file_hashes(self, layers: range) -> list[str | None]:
        """Those of the files on Hugging Face that hold these layers. It downloads none of the weights."""
        prefixes = tuple(f"{self.family.layers}.{at}." for at in layers)
        weights, index = self._weights
        files = (
            {file for name, (file, _) in self._locations.items() if name.startswith(prefixes)}
            if index
            else {weights}
        )
        return [self.files.hash_of(file) for file in sorted(files)]

    @cached_property
    def _weights(self) -> tuple[str, dict[str, Any]]:
        """The name of the file with the weights or of their index, and the content of an index."""
        named = getattr(self.config, "transformers_weights", None)
        for name in _WEIGHT_FILES if named is None else [named]:
            if (file := self.files.find(name)) is not None:
                return name, _json_of(file) if name.endswith(".json") else {}
        raise self.files.absence(named or utils.SAFE_WEIGHTS_NAME)

    @cached_property
    def _stored_dtype(self) -> Any:
        weights, index = self._weights
        if (stated := index.get("metadata", {}).get("dtype")) is not None:
            return stated
        first = min(index["weight_map"].values()) if index else weights
        return modeling_utils.get_state_dict_dtype(self._shapes(first))

    @cached_property
    def _locations(self) -> dict[str, tuple[str, str]]:
        """The file and the key of each tensor. Some checkpoints have the prefix of the base model."""
        weights, index = self._weights
        files = index["weight_map"] if index else dict.fromkeys(self._shapes(weights), weights)
        return {key.removeprefix(f"{self.family.base}."): (file, key) for key, file in files.items()}

    def _shapes(self, file: str) -> Any:
        with self._reading(file) as path:
            return modeling_utils.load_state_dict(path, "meta")

    def _tensor(self, file: str, key: str) -> torch.Tensor:
        with self._reading(file) as path:
            if file.endswith(".safetensors"):
                # The mapping of the file ends with the tensor, so its pages do not add up.
                with safe_open(path, "pt") as opened:
                    return opened.get_tensor(key)
            if (pickle := self._pickle)[0] != file:
                pickle = self._pickle = file, modeling_utils.load_state_dict(path)
            return pickle[1][key]

    @contextlib.contextmanager
    def _reading(self, file: str) -> Iterator[str]:
        path = str(self.files.get(file))
        try:
            yield path
        except (SafetensorError, RuntimeError, UnpicklingError, EOFError, KeyError) as error:
            raise OSError(f"the file {file} of {self.name} is damaged: {error}") from None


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
