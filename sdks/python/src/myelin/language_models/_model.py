"""Builds the caller's model: all of it but the values of its layers."""

from __future__ import annotations

from typing import Any

import torch
from torch import nn
from transformers import AutoModelForCausalLM

from .. import sync
from ..agent import Agent
from ._checkpoint import Checkpoint
from ._directory import Directory
from ._runner import Runner
from ._wire import SILENCE_SECONDS


def split_model(
    agent: Agent | sync.Agent,
    checkpoint: Checkpoint,
    dtype: str | torch.dtype | None,
    bits: int | None,
    agents: frozenset[str] | None,
    wait: float,
    timeout: float = SILENCE_SECONDS,
) -> Any:
    """The parameters are those of ``load_model``."""
    built = empty_model(checkpoint, kind := checkpoint.dtype_name(dtype))
    names = [name for name, _ in getattr(built.base_model, checkpoint.family.layers)[0].named_parameters()]
    directory = Directory(agent, checkpoint, names, agents, wait)
    directory.dtype, directory.bits = None if dtype in (None, "auto") else kind, bits
    directory.search(wait)
    if directory.dtype != kind:
        built = empty_model(checkpoint, checkpoint.dtype_name(directory.dtype))
    load_ends(built, checkpoint)
    Runner(built, checkpoint, directory, timeout)
    if checkpoint.adapter is not None:
        built.load_adapter(
            checkpoint.adapter.source, adapter_kwargs={"revision": checkpoint.adapter.revision}
        )
    return built


def empty_model(checkpoint: Checkpoint, dtype: str) -> Any:
    return checkpoint.empty(AutoModelForCausalLM, dtype)


def load_ends(model: Any, checkpoint: Checkpoint) -> None:
    """Reads the embeddings, the last norm and the head."""
    base, dtype, is_tied = model.base_model, model.dtype, model.config.tie_word_embeddings
    for name, part in list(base.named_children()):
        if name == "rotary_emb":
            base.rotary_emb = type(part)(model.config).eval()
        elif part is model.get_input_embeddings() and is_tied and not checkpoint.has(f"{name}.weight"):
            part.load_state_dict({"weight": checkpoint.read("lm_head.weight", dtype)}, assign=True)
        elif name != checkpoint.family.layers:
            found = {key: checkpoint.read(f"{name}.{key}", dtype) for key in part.state_dict()}
            part.load_state_dict(found, assign=True)
    head, embeddings = model.get_output_embeddings(), model.get_input_embeddings().weight
    own = (
        checkpoint.read("lm_head.weight", dtype) if checkpoint.has("lm_head.weight") or not is_tied else None
    )
    # As in Transformers, a checkpoint with a head of its own overrules the configuration.
    head.weight = (
        embeddings if own is None or (is_tied and torch.equal(own, embeddings)) else nn.Parameter(own)
    )
    unset = dict.fromkeys(("generation_config", "from_pipeline", "cache_dir", "proxies", "token"))
    off = dict.fromkeys(("force_download", "local_files_only", "trust_remote_code"), False)
    files = {"pretrained_model_name_or_path": checkpoint.files.source, "revision": checkpoint.files.revision}
    model.adjust_generation_fn(from_auto_class=True, subfolder="", **unset, **off, **files)
