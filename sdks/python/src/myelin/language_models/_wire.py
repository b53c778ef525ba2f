"""The messages between callers and stages (spec/sdk-protocol.md, "Layers of language models")."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

import safetensors.torch
import torch

from .. import tensors
from .._frames import Buffer
from .._stage_server import BACKWARD, FORWARD

Tensors = dict[str, torch.Tensor]

DESCRIBE = b"{}"
VERSION = 1
HIDDEN, RANDOM = "x", "rng"
"""What one stage hands to the next: the hidden states or their gradient, and the random state."""
HEARTBEAT_SECONDS = 2.0
SILENCE_SECONDS = 20
"""By default, a stage counts as lost after this time without a heartbeat."""
AGENT_ID = re.compile(r"[0-9A-Za-z]{40,100}")
NAME = re.compile(r"layers-([0-9a-f]{8})-(\d{1,4})-(\d{1,4})")


def type_of(name: str, is_backward: bool = False) -> str:
    """The prefix decides which capability the agent demands."""
    return (BACKWARD if is_backward else FORWARD) + name


def encode(about: Mapping[str, Any], given: Mapping[str, torch.Tensor] | None = None) -> bytes:
    if not about and not given:
        return b""
    # safetensors refuses tensors that share their memory.
    own = {
        name: one.detach().to("cpu", copy=True, memory_format=torch.contiguous_format)
        for name, one in (given or {}).items()
    }
    payload: bytes = safetensors.torch.save(own, {"": json.dumps(about, separators=(",", ":"))})
    return payload


def decode(payload: Buffer) -> tuple[dict[str, Any], Tensors]:
    """Raises ValueError if the payload is malformed."""
    if not payload:
        return {}, {}
    try:
        return dict(json.loads(tensors.metadata(payload)[""])), safetensors.torch.load(bytes(payload))
    except Exception as error:
        raise ValueError("the payload is no message of a stage") from error


def handed_on(found: Tensors) -> Tensors:
    return {name: found[name] for name in (HIDDEN, RANDOM) if name in found}


def size_of(found: Mapping[str, torch.Tensor]) -> int:
    return sum(one.nbytes for one in found.values())
