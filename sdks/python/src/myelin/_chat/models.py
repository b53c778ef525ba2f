"""The models of one chat server: the split model, and one for each adapter."""

from __future__ import annotations

import copy
import importlib
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import torch
from transformers import AutoTokenizer, GenerationConfig, utils

from ..language_models._changes import Changes, Original
from ..language_models._checkpoint import Checkpoint
from ..language_models._layers import ends_bytes
from ..language_models._model import empty_model, split_model
from ..language_models._model_files import ModelFiles
from ..language_models._parameters import UnloadedParameter
from ..sync import Agent
from .conversations import Conversations
from .template import ChatTemplate

# For machines that start, or that take over the layers of a lost one.
_WAIT_SECONDS = 30
# Sampling has taken these over, and ``generate`` would complain of them.
_SAMPLING = ("temperature", "top_p", "top_k")


class Models:
    """It checks the files at once, and loads a model when it is first needed, since the stages may start
    later. Each adapter has a model of its own, because PEFT switches adapters for all threads."""

    def __init__(
        self,
        agent: Agent,
        source: str,
        adapters: Mapping[str, str],
        revision: str | None,
        dtype: str | None = None,
        bits: int | None = None,
    ) -> None:
        self._checkpoint = checkpoint = Checkpoint(source, revision)
        base, own = checkpoint.files, checkpoint.adapter or checkpoint.files
        self.template = ChatTemplate(
            AutoTokenizer.from_pretrained(base.source, revision=base.revision), own.name
        )
        # No request should depend on Hugging Face.
        base.find(utils.GENERATION_CONFIG_NAME)
        self.context_tokens: int = checkpoint.config.max_position_embeddings
        self.vocabulary: int = checkpoint.config.vocab_size
        self.bytes = ends_bytes(checkpoint, checkpoint.dtype_name(dtype))
        self.conversations = Conversations()
        if own.name in adapters:
            raise ValueError(f"the adapter {own.name} has the name of its model; choose another one")
        for name, folder in adapters.items():
            _check_adapter(checkpoint, name, folder)
        self.names = [own.name, *adapters]
        self._agent, self._adapters, self._precision = agent, adapters, (dtype, bits)
        self._loaded: dict[str, tuple[Any, GenerationConfig]] = {}
        self._lock = threading.Lock()

    def get(self, name: str) -> tuple[Any, GenerationConfig]:
        """The model, and its defaults for sampling. Raises ``StageLost`` while layers are missing."""
        if name not in self._loaded:
            # Only one caller reads the weights. None waits longer than that for missing layers.
            if not self._lock.acquire(timeout=_WAIT_SECONDS):
                raise TimeoutError("the model is still loading, or some of its layers are missing")
            try:
                if name not in self._loaded:
                    self._loaded[name] = self._load(name)
            finally:
                self._lock.release()
        return self._loaded[name]

    def _load(self, name: str) -> tuple[Any, GenerationConfig]:
        checkpoint = copy.copy(self._checkpoint)
        if name in self._adapters:
            checkpoint.adapter = ModelFiles(Path(self._adapters[name]))
        model = split_model(self._agent, checkpoint, *self._precision, None, _WAIT_SECONDS)
        for other, _ in list(self._loaded.values())[:1]:
            _share_weights(model, other)
        config = model.generation_config
        defaults = GenerationConfig.from_dict(config.to_dict())
        for option in _SAMPLING:
            setattr(config, option, None)
        config.do_sample, config.num_beams = False, 1
        return model.eval(), defaults


def _share_weights(model: Any, other: Any) -> None:
    """The embeddings and the head are then in memory once."""
    others = dict(other.named_parameters())
    for name, own in model.named_parameters():
        same = others.get(name)
        is_loaded = not any(isinstance(one, UnloadedParameter) for one in (own, same))
        if same is not None and is_loaded and own.dtype == same.dtype and torch.equal(own, same):
            own.data = same.data


def _check_adapter(checkpoint: Checkpoint, name: str, folder: str) -> None:
    """Transformers only logs that an adapter does not fit, and then answers without it."""
    peft = importlib.import_module("peft")
    config = peft.PeftConfig.from_pretrained(folder)
    if config.peft_type != peft.PeftType.LORA:
        raise ValueError(
            f"the adapter {name} is of the kind {config.peft_type.value}, and stages run only LoRA"
        )
    model = empty_model(checkpoint, checkpoint.dtype_name(None))
    original = Original(model.base_model, checkpoint)
    layers = getattr(model.base_model, checkpoint.family.layers)
    config.base_model_name_or_path = None
    wrapped = peft.get_peft_model(model, config)
    Changes.of(layers, original)

    def shapes(tensors: Mapping[str, torch.Tensor]) -> dict[str, torch.Size]:
        return {key: one.shape for key, one in tensors.items() if "lora_" in key}

    expected = peft.get_peft_model_state_dict(wrapped, save_embedding_layers=False)
    if shapes(peft.load_peft_weights(folder, "cpu")) != shapes(expected):
        raise ValueError(f"the adapter {name} was made for another model than {checkpoint.name}")
