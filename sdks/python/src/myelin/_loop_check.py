"""Runs a training loop on neighbouring batches. The clip bounds what one example adds to a step only if the
gradients of all others are the same with it and without it."""

from __future__ import annotations

import copy
import itertools
from collections.abc import Callable, Generator, Sequence
from typing import Any

import torch
from torch.overrides import TorchFunctionMode
from torch.utils.data import DataLoader

from ._private_task import LoopChecked, not_private
from ._repeated_draws import RepeatedDraws
from ._unlike_examples import unlike_examples

# How far rounding may move a gradient, as a share of its norm. A GPU may multiply with 10 bits.
_TOLERANCE, _TOLERANCE_NARROW = 1e-3, 5e-2
# Smaller differences, as a share of the clip, are rounding even in a gradient near zero.
_FLOOR = 1e-5
# Enough to meet what a loop does in only some of its steps, as with mixup.
_TRIALS_MIN = 16
_BATCH_MAX = 64

_Rows = list[torch.Tensor]


class LoopCheck:
    """Each trial has other random numbers and three batches: copies of a usual example, the same with an
    unlike one, and copies of that one. None has a single example, which ``squeeze()`` would make no batch."""

    def __init__(self, loader: Any, rate: float, clip: float, on_step: Callable[[], None]) -> None:
        usual, others = unlike_examples(loader)
        self._unlike = list(itertools.islice(itertools.cycle(others), max(_TRIALS_MIN, len(others))))
        sizes = (3, 3, 2, max(4, min(round(rate * len(loader.dataset)), _BATCH_MAX)))
        batches = [[usual] * size for size in sizes]
        batches += [batch for one in self._unlike for batch in ([usual] * 3, [usual, usual, one], [one] * 3)]
        # It is no shorter than the real loader, whose length a loop may count on.
        batches += [[usual] * 2] * (int(1 / rate) - len(batches))
        self._clip, self._on_step, self._collate = clip, on_step, loader.collate_fn
        self._draws, self._rows = RepeatedDraws(), _Rows()
        self._comparison = self._compare()
        next(self._comparison)
        dataset = _FixedExamples(loader.dataset, [usual, *others])
        self.loader = DataLoader(dataset, batch_sampler=batches, collate_fn=self._batch_of)

    def add(self, gradients: Sequence[torch.Tensor], is_whole: bool) -> None:
        """Takes those of a batch or of a part of it. Raises ``LoopChecked`` after the last batch."""
        self._on_step()
        # Of a large batch, the first and the last example are enough.
        ends = (one if len(one) <= 3 else one[[0, -1]] for one in gradients)
        self._rows += torch.cat(
            [one.reshape(len(one), -1).to(gradients[0].device).float() for one in ends], 1
        )
        if is_whole:
            rows, self._rows = self._rows, []
            try:
                self._comparison.send(rows)
            except BaseException:
                self._draws.stop()
                raise
        self._draws.restart()

    def close(self) -> None:
        self._draws.end()

    def _batch_of(self, examples: list[Any]) -> Any:
        self._draws.restart()
        batch = self._collate(examples)
        # A loop may fetch its batches ahead.
        self._draws.restart()
        return batch

    def _compare(self) -> Generator[None, _Rows]:
        usual = yield
        if not self._has_all(usual, (yield)):
            hint = "draw them with torch, random or numpy.random, or in the dataset"
            raise not_private(f"the loop cannot be checked, since its random numbers do not repeat; {hint}")
        resized = (yield) + (yield)
        # Random numbers, such as the noise of an autoencoder, repeat only in batches of one size.
        if self._has_all(usual[:1], usual) and not self._has_all(usual, resized):
            hint = 'take the mean over the examples, or their sum with loss_reduction="sum"'
            raise not_private(f"the gradient of an example depends on the size of its batch; {hint}")
        for seed in range(len(self._unlike)):
            self._draws.seed = seed
            usual = yield
            mixed = yield
            if not self._has_all(usual + (yield), mixed):
                raise not_private(
                    "the gradient of an example depends on the others in its batch, so the clip would not "
                    "hold; take the mean within each example and then over the examples, and mask the "
                    "padding or pad to a fixed length"
                )
        raise LoopChecked

    def _has_all(self, known: _Rows, rows: _Rows) -> bool:
        """The order does not count, since a loader may sort its batch."""
        return all(any(self._is_same(row, one) for one in known) for row in rows)

    def _is_same(self, one: torch.Tensor, other: torch.Tensor) -> bool:
        # A step counts a gradient that is not finite as zero.
        one, other = (row if row.isfinite().all() else torch.zeros_like(row) for row in (one, other))
        share = _TOLERANCE_NARROW if self._draws.has_seen_narrow or not one.is_cpu else _TOLERANCE
        one, other = one.cpu().double(), other.cpu().double()
        return bool((one - other).norm() <= share * one.norm() + _FLOOR * self._clip)


class _Cloning(TorchFunctionMode):  # type: ignore[misc]
    """``deepcopy`` of a row would copy the memory of the whole dataset."""

    def __torch_function__(self, function: Any, _: Any, words: Any = (), named: Any = None) -> Any:
        return words[0].clone() if function is torch.Tensor.__deepcopy__ else function(*words, **named or {})


class _FixedExamples:
    """Reads each example once, since a dataset may change it at random."""

    def __init__(self, dataset: Any, indexes: Sequence[int]) -> None:
        self._dataset, self._examples = dataset, {index: dataset[index] for index in indexes}

    def __len__(self) -> int:
        return len(self._dataset)

    def __getitem__(self, index: int) -> Any:
        if index not in self._examples:
            return self._dataset[index]
        with _Cloning():
            return copy.deepcopy(self._examples[index])

    def __getitems__(self, indexes: Sequence[int]) -> list[Any]:
        return [self[index] for index in indexes]

    def __getattr__(self, name: str) -> Any:
        return getattr(self._dataset, name)
