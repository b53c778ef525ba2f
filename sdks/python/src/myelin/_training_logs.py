"""Writes the results of a training to TensorBoard or MLflow, with the library that the program has given."""

from __future__ import annotations

import asyncio
import logging
import re
from collections import Counter, deque
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from ._training_results import Round

log = logging.getLogger("myelin")

# Workers choose the names, and MLflow refuses others than these.
_OTHER_CHARACTERS = re.compile(r"[^\w .-]|\.(?=\.|$)|^\.")
_NAME_LENGTH_MAX = 100
_CLOSE_SECONDS = 30

_Write = Callable[[dict[str, float], int], None]


class Tracker:
    """Writes in a thread, since MLflow tries a server for minutes. What fails goes with the next round."""

    def __init__(self, target: Any) -> None:
        if hasattr(target, "add_scalar"):
            self._open: Callable[[], _Write] = partial(_open_tensorboard, target)
        elif hasattr(target, "log_metrics") and not hasattr(target, "create_run"):
            self._open = partial(_open_mlflow, target, iter([True]))
        else:
            raise TypeError("log_to must be a SummaryWriter of TensorBoard, or the module mlflow")
        self._thread = ThreadPoolExecutor(1, "myelin-tracker")
        self._unwritten: deque[tuple[dict[str, float], int]] = deque()
        self._failure: Exception | None = None

    def add(self, result: Round) -> None:
        self._unwritten.append((_figures(result), result.round))
        self._submit()

    async def close(self) -> None:
        if self._unwritten:
            self._submit()
            await asyncio.wait([asyncio.wrap_future(self._thread.submit(bool))], timeout=_CLOSE_SECONDS)
        self._thread.shutdown(wait=False, cancel_futures=True)
        if rounds := [round for _, round in self._unwritten.copy()]:
            log.warning(
                "the tracker lacks the rounds from %d on: %s", rounds[0], self._failure or "no answer"
            )

    def _submit(self) -> None:
        try:
            self._thread.submit(self._write_all, self._open())
        except Exception as error:
            self._note(error)

    def _write_all(self, write: _Write) -> None:
        try:
            while self._unwritten:
                write(*self._unwritten[0])
                self._unwritten.popleft()
            self._failure = None
        except Exception as error:
            self._note(error)

    def _note(self, error: Exception) -> None:
        if self._failure is None:
            log.warning("the tracker has failed, and gets this round with the next one: %s", error)
        self._failure = error


def _open_tensorboard(writer: Any) -> _Write:
    def write(figures: dict[str, float], round: int) -> None:
        for name, value in figures.items():
            writer.add_scalar(name, value, round)
        writer.flush()

    return write


def _open_mlflow(mlflow: Any, starts: Iterator[bool]) -> _Write:
    """The active run is that of the calling thread, which tries only once to start one. After that, the
    writing thread starts its own."""
    run = mlflow.active_run() or (mlflow.start_run() if next(starts, False) else None)
    return lambda figures, round: mlflow.log_metrics(figures, step=round, run_id=run and run.info.run_id)


def _figures(result: Round) -> dict[str, float]:
    own = {"updates": result.updates, "epsilon": result.epsilon, "train/loss": result.loss}
    figures = own | {f"evaluate/{_safe(name)}": value for name, value in result.metrics.items()}
    names = Counter(_safe(site.name) for site in result.sites)
    for site in result.sites:
        name = _safe(site.name)
        name = name if names[name] == 1 else f"{name}-{site.id[-8:]}"
        trained = {"loss": site.loss, **site.train_metrics}
        figures |= {f"train-{_safe(metric)}/{name}": value for metric, value in trained.items()}
        figures |= {f"evaluate-{_safe(metric)}/{name}": value for metric, value in site.metrics.items()}
    return {name: float(value) for name, value in figures.items() if value is not None}


def _safe(name: str) -> str:
    return _OTHER_CHARACTERS.sub("_", name[:_NAME_LENGTH_MAX]) or "_"
