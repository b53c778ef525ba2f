"""Writes the results of a training to TensorBoard or MLflow, with the library that the program has given."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable
from typing import Any

from ._training_results import Round

# Workers choose the names, and MLflow refuses others than these.
_OTHER_CHARACTERS = re.compile(r"[^\w .-]|\.(?=\.|$)|^\.")
_NAME_LENGTH_MAX = 100


def logger_for(target: Any) -> Callable[[Round], None]:
    def to_tensorboard(result: Round) -> None:
        for name, value in _figures(result).items():
            target.add_scalar(name, value, result.round)
        target.flush()

    def to_mlflow(result: Round) -> None:
        target.log_metrics(_figures(result), step=result.round)

    if hasattr(target, "add_scalar"):
        return to_tensorboard
    if hasattr(target, "log_metrics") and not hasattr(target, "create_run"):
        return to_mlflow
    raise TypeError("log_to must be a SummaryWriter of TensorBoard, or the module mlflow")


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
