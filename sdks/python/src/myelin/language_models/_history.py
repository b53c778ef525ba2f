"""The cache of a split model.

The stages have the keys and values. The caller has a plain ``DynamicCache`` with the input of the first
layer instead, and with a tag, a position and a mark of the weights for each token. Transformers crops,
reorders and copies it as any other. Before each step, the tags show how the stages have to follow, and what
they have to compute again."""

from __future__ import annotations

import itertools
import secrets
from typing import Any

import torch
from transformers.cache_utils import DynamicCache, DynamicLayer

from . import _wire as wire
from ._changes import Changes
from ._session import Session, Step

# A tag is the number of a step and that of a row. The numbers of a saved cache do not come again.
_ROWS_MAX = 1 << 20
_steps = itertools.count(secrets.randbits(42))
_CHUNK_TOKENS = 512
# In 16 bits, a token that is computed alone is rounded otherwise than in a chunk, and the text may differ.
_EXACT_STEPS = 256


def check_cache(cache: Any) -> None:
    if not isinstance(cache, DynamicCache) or cache.offloading:
        raise ValueError(f"a split model needs the default DynamicCache, not this {type(cache).__name__}")
    if cache.get_seq_length() == 0:
        cache.layers[:] = [DynamicLayer()]
    elif cache.layers[0].values.dtype != torch.int64:
        raise ValueError("a split model cannot use the keys and values of another model, nor prefix tuning")


def record(cache: Any, hidden: torch.Tensor, positions: torch.Tensor, weights: int) -> None:
    rows, count, _ = hidden.shape
    tags = next(_steps) * _ROWS_MAX + torch.arange(rows, device=hidden.device)[:, None]
    marks = torch.stack([one.expand(rows, count) for one in (tags, positions, tags.new_tensor(weights))], -1)
    cache.update(hidden.detach()[:, None], marks[:, None], 0)


class History:
    """Keeps the stages' caches equal to one cache of the caller."""

    def __init__(self, session: Session) -> None:
        self.session = session
        self._tags: torch.Tensor | None = None
        """Of the tokens that the stages have."""
        self._weights: tuple[object, int] | None = None
        """The last version of the changes, and its mark."""

    def advance(self, cache: Any, step: Step, positions: torch.Tensor, changes: Changes) -> wire.Tensors:
        """``step`` has the new tokens, and the attention mask of all tokens."""
        past, hidden = cache.get_seq_length(), step.entering[wire.HIDDEN]

        if self._weights is None or self._weights[0] != changes.version:
            self._weights = changes.version, changes.weights_mark()
        weights = self._weights[1]

        def work(is_new: bool) -> wire.Tensors:
            start, rows = (0, None) if is_new or past == 0 else self._common(cache.layers[0].values[:, 0])
            if start < past and (cache.layers[0].values[:, 0, start:, 2] != weights).any():
                raise ValueError(
                    "the stages have to compute this cache again, but the weights or adapters have changed "
                    "since its tokens; begin a new cache"
                )
            for end in _ends(cache, start, past, changes.original.has_fixed_positions):
                inputs, marks = (
                    one[:, 0, start:end] for one in (cache.layers[0].keys, cache.layers[0].values)
                )
                about = {key: step.about[key] for key in step.about.keys() & {"autocast"}}
                again = Step(about, {wire.HIDDEN: inputs}, step.common)
                self.session.step(_after(again, start, marks[..., 1], rows), changes)
                start, rows = end, None
            return self.session.step(_after(step, past, positions, rows), changes)

        if past > 0 and len(cache.layers[0].keys) != len(hidden):
            raise ValueError(f"the cache has {len(cache.layers[0].keys)} rows, and the input {len(hidden)}")
        found = self.session.attempt(work, changes)
        record(cache, hidden, positions, weights)
        self._tags = cache.layers[0].values[:, 0, :, 0]
        return found

    def _common(self, marks: torch.Tensor) -> tuple[int, torch.Tensor | None]:
        """How many tokens the stages can keep, and which of their rows if those have changed."""
        if self._tags is None:
            return 0, None
        length = min(marks.shape[1], self._tags.shape[1])
        matches = marks[:, length - 1, 0, None] == self._tags[None, :, length - 1]
        if matches.shape[0] == matches.shape[1] and torch.equal(marks[:, :length, 0], self._tags[:, :length]):
            return length, None
        rows = matches.int().argmax(1)
        return (length, rows) if torch.equal(marks[:, :length, 0], self._tags[rows, :length]) else (0, None)


def _ends(cache: Any, start: int, past: int, has_fixed_positions: bool) -> list[int]:
    """Where the steps end in which the stages catch up."""
    if start == past:
        return []
    layer, ends = cache.layers[0], [past]
    if layer.keys.dtype != torch.float32 or not has_fixed_positions:
        steps = layer.values[0, 0, start:, 0] // _ROWS_MAX
        ends = [*(steps.diff().nonzero()[:, 0] + start + 1).tolist(), past]
        if len(ends) <= _EXACT_STEPS or not has_fixed_positions:
            return ends
    return [*range(start + _CHUNK_TOKENS, past, _CHUNK_TOKENS), past]


def _after(step: Step, past: int, positions: torch.Tensor, rows: torch.Tensor | None) -> Step:
    """The step for a cache with ``past`` tokens. What a stage would assume is left out."""
    end, common = past + positions.shape[-1], {}
    mask = step.common.get("mask")
    if mask is not None and not mask[:, :end].all():
        common["mask"] = mask[:, :end]
    if not (positions == torch.arange(past, end, device=positions.device)).all():
        common["at"] = positions
    if rows is not None:
        common["rows"] = rows
    return Step(step.about | {"past": past}, step.entering, common)
