"""Some layers of a model, as the base model of Transformers without its embeddings and its last norm."""

from __future__ import annotations

import contextlib
import copy
import hashlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import torch
from torch import nn
from torch.utils.checkpoint import checkpoint as recomputed
from transformers import AutoModel, DynamicCache

from ._checkpoint import DTYPES, Checkpoint
from ._overrides import Overrides
from ._precision import estimated_bytes, quantise, stored_bytes
from ._random_state import drawing_from
from ._wire import HIDDEN, Tensors


@dataclass
class State:
    """What the layers keep for one session."""

    layers: range
    overrides: Overrides = field(default_factory=Overrides)
    cache: Any = None
    rows: int = 0
    length: int = 0
    rotary: nn.Module | None = None
    kept: tuple[dict[str, Any], Tensors] | None = None
    """The forward pass that waits for its backward pass."""


class _NoPositions(nn.Module):  # type: ignore[misc]
    def forward(self, positions: torch.Tensor) -> torch.Tensor:
        return torch.zeros(())


def layer_bytes(checkpoint: Checkpoint, dtype: str, bits: int | None) -> int:
    """What the largest layer will take. It reads no weights."""
    layers = getattr(checkpoint.empty(AutoModel, dtype), checkpoint.family.layers)
    return max(estimated_bytes(layer, bits) for layer in layers)


def ends_bytes(checkpoint: Checkpoint, dtype: str) -> int:
    """What the embeddings and the head take at a caller."""
    config = checkpoint.config
    matrices = 1 if config.tie_word_embeddings else 2
    return int(matrices * config.vocab_size * config.hidden_size * DTYPES[dtype].itemsize)


class Layers:
    """One pass runs at a time, and leaves the weights as they are."""

    def __init__(
        self, checkpoint: Checkpoint, served: range, dtype: str, bits: int | None, device: torch.device
    ) -> None:
        self.served, self.device, self.dtype = served, device, DTYPES[dtype]
        self._family = family = checkpoint.family
        self._base = base = checkpoint.empty(AutoModel, dtype)
        config = base.config
        self._types = getattr(config, "layer_types", None)
        self._layers = {at: getattr(base, family.layers)[at] for at in served}
        self.digests = [self._load(checkpoint, at, bits) for at in served]
        self.bytes = sum(stored_bytes(one) for layer in self._layers.values() for one in layer.parameters())
        self.digest = hashlib.sha256("".join(self.digests).encode()).hexdigest()[:12]
        for name, part in list(base.named_children()):
            if name == "rotary_emb":
                base.rotary_emb = type(part)(config).to(device)
            else:
                setattr(base, name, _NoPositions() if name == "wpe" else nn.Identity())
        self._rotary = getattr(base, "rotary_emb", None)
        self._selected: range | None = None
        self._is_training = False

    def _load(self, checkpoint: Checkpoint, at: int, bits: int | None) -> str:
        layer = self._layers[at]
        names = [name for name, _ in layer.named_parameters()]
        prefix = f"{self._family.layers}.{at}."
        found = {name: checkpoint.read(prefix + name, self.dtype).to(self.device) for name in names}
        layer.load_state_dict(found, assign=True)
        layer.requires_grad_(False)
        if bits is not None:
            quantise(layer, bits)
        return checkpoint.layer_digest(at, names)

    def cache_bytes(self, layers: range, tokens: int) -> int:
        config = self._base.config
        heads = getattr(config, "num_key_value_heads", config.num_attention_heads)
        width = getattr(config, "head_dim", None) or config.hidden_size // config.num_attention_heads
        return int(2 * len(layers) * heads * width * tokens * self.dtype.itemsize)

    def pass_bytes(
        self, state: State, about: dict[str, Any], tokens: int, length: int, is_backward: bool
    ) -> int:
        """An estimate of the activations, of the results, and of an attention mask in 32 bits."""
        about = state.kept[0] if is_backward and state.kept else about
        kept = len(state.layers) if is_backward and not about.get("isCheckpointed") else 1
        config = self._base.config
        inner = getattr(config, "intermediate_size", None) or 4 * config.hidden_size
        each = (8 * config.hidden_size + 4 * inner) * self.dtype.itemsize
        rate = getattr(config, "attention_dropout", 0) or getattr(config, "attn_pdrop", 0)
        if state.overrides.settings or (rate and about.get("training")):
            # With dropout, attention holds several matrices in 32 bits for each head.
            each += 20 * config.num_attention_heads * length
        results = (
            3 * len(state.layers) * config.hidden_size * self.dtype.itemsize * bool(about.get("wantsEach"))
        )
        return int(tokens * (kept * each + results + 5 * length))

    def forward(self, state: State, about: dict[str, Any], given: Tensors) -> Tensors:
        """Continues the cache, or with ``isKept`` keeps the input for a backward pass."""
        if "past" in about:
            self._align(state, about["past"], given.get("rows"))
        elif about.get("isKept"):
            state.kept = about, given
        results: Tensors = {}
        with self._arranged(state, about), drawing_from(given, results, self.device), torch.no_grad():
            cache = state.cache if "past" in about else None
            outputs = self._run(about, given, given[HIDDEN].to(self.device), cache)
        results[HIDDEN] = outputs[-1]
        return results | {f"h{at}": one for at, one in zip(state.layers, outputs[:-1], strict=False)}

    def backward(self, state: State, about: dict[str, Any], gradients: Tensors) -> Tensors:
        """Computes the forward pass again, so that no activations wait for it."""
        if state.kept is None:
            raise ValueError("no forward pass waits for this backward pass")
        (before, given), state.kept = state.kept, None
        hidden = given[HIDDEN].to(self.device).requires_grad_()
        with self._arranged(state, before, about["wanted"]) as wanted, torch.enable_grad():
            with drawing_from(given, {}, self.device), self._checkpointed(state, before):
                outputs = self._run(before, given, hidden, None)
            inputs, upstream = {HIDDEN: hidden, **wanted}, gradients[HIDDEN].to(self.device)
            # Checkpointed layers draw their random numbers again.
            with drawing_from(given, {}, self.device):
                found = torch.autograd.grad(outputs[-1], [*inputs.values()], upstream, allow_unused=True)
        return {name: one for name, one in zip(inputs, found, strict=True) if one is not None}

    def _align(self, state: State, past: int, rows: torch.Tensor | None) -> None:
        """Follows what the caller has done with its cache: cropping, and selecting rows."""
        if state.cache is None or past == 0:
            state.cache = DynamicCache()
        surplus = state.cache.get_seq_length() - past
        if surplus < 0:
            raise ValueError("the cache has fewer tokens than the caller expects")
        if surplus > 0:
            state.cache.crop(-surplus)
        if rows is not None:
            state.cache.batch_select_indices(rows.to(self.device))

    def _run(self, about: dict[str, Any], given: Tensors, hidden: torch.Tensor, cache: Any) -> list[Any]:
        """The output of the last layer, after those of all layers if the caller wants them."""
        if cache is None and about.get("hasCache"):
            # Transformers looks for packed sequences only if it has no cache.
            cache = DynamicCache()
        mask, positions = (given[one].to(self.device) if one in given else None for one in ("mask", "at"))
        each: list[torch.Tensor] = []
        with contextlib.ExitStack() as stack:
            if "autocast" in about:
                stack.enter_context(torch.autocast(self.device.type, DTYPES[about["autocast"]]))
            for layer in getattr(self._base, self._family.layers) if about.get("wantsEach") else ():
                stack.enter_context(layer.register_forward_hook(lambda *call: each.append(call[-1])))
            output = self._base(
                inputs_embeds=hidden,
                attention_mask=mask,
                position_ids=positions,
                cache=cache,
                use_cache=cache is not None,
                output_hidden_states=False,
                output_attentions=False,
                return_dict=True,
            )
        return [*each, output.last_hidden_state]

    @contextlib.contextmanager
    def _arranged(self, state: State, about: dict[str, Any], wanted: Any = ()) -> Iterator[Tensors]:
        """Gives the base model the layers, the modes and the weights of a session."""
        # Until a new thread has asked, it ignores torch.set_num_threads, and rounds differently.
        torch.get_num_threads()
        if self._selected != state.layers:
            self._select(state.layers)
        if self._rotary is not None and "dynamic" in self._rotary.rope_type:
            # It remembers the longest text that it has seen.
            self._base.rotary_emb = state.rotary = state.rotary or copy.deepcopy(self._rotary)
        training = about.get("training", ())
        if training or self._is_training:
            for at, layer in self._layers.items():
                layer.train(at in training)
            self._is_training = bool(training)
        with state.overrides.applied({at: self._layers[at] for at in state.layers}, wanted) as found:
            yield found

    def _select(self, chosen: range) -> None:
        layers = nn.ModuleList(self._layers[at] for at in chosen)
        for position, layer in enumerate(layers):
            getattr(layer, self._family.attention).layer_idx = position
        setattr(self._base, self._family.layers, layers)
        if self._types is not None:
            self._base.config.layer_types = [self._types[at] for at in chosen]
        self._base.config.num_hidden_layers = len(chosen)
        self._selected = chosen

    @contextlib.contextmanager
    def _checkpointed(self, state: State, about: dict[str, Any]) -> Iterator[None]:
        layers = [self._layers[at] for at in state.layers] if about.get("isCheckpointed") else []
        for layer in layers:
            layer.forward = partial(recomputed, layer.forward, use_reentrant=False)
        try:
            yield
        finally:
            for layer in layers:
                del layer.forward
