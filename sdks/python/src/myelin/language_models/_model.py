"""Builds the caller's model: all of it but the values of its layers."""

from __future__ import annotations

import copy
from typing import Any

import torch
from torch import nn
from transformers import AutoModelForCausalLM, GenerationConfig

from ._checkpoint import DTYPES, Checkpoint


def empty_model(checkpoint: Checkpoint, dtype: str) -> Any:
    """Its tensors have shapes but no memory."""
    with torch.device("meta"):
        return AutoModelForCausalLM.from_config(copy.deepcopy(checkpoint.config), dtype=DTYPES[dtype]).eval()


def load_ends(model: Any, checkpoint: Checkpoint) -> None:
    """Reads the embeddings, the last norm and the head."""
    base, dtype = model.base_model, model.dtype
    for name, part in list(base.named_children()):
        if name == "rotary_emb":
            base.rotary_emb = type(part)(model.config).eval()
        elif name != checkpoint.family.layers:
            found = {key: checkpoint.read(f"{name}.{key}", dtype) for key in part.state_dict()}
            part.load_state_dict(found, assign=True)
    head, embeddings = model.get_output_embeddings(), model.get_input_embeddings().weight
    is_tied = model.config.tie_word_embeddings
    own = (
        checkpoint.read("lm_head.weight", dtype) if checkpoint.has("lm_head.weight") or not is_tied else None
    )
    # As in Transformers, a checkpoint with a head of its own overrules the configuration.
    head.weight = (
        embeddings if own is None or (is_tied and torch.equal(own, embeddings)) else nn.Parameter(own)
    )
    if (file := checkpoint.optional_file("generation_config.json")) is not None:
        model.generation_config = GenerationConfig.from_pretrained(file.parent)
