"""What a training tells its program."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, ClassVar, Literal

from ._training_files import WeightsFile
from .errors import MyelinError

if TYPE_CHECKING:
    import numpy as np


@dataclass(frozen=True)
class SiteResult:
    """What one worker has reported in a round."""

    name: str
    id: str
    metrics: dict[str, float]
    """What it has measured with the new weights."""
    examples: int
    """How many examples it has measured them on."""
    loss: float | None
    train_metrics: dict[str, float]
    """These and the loss came with its update."""
    train_examples: int
    """0 if it has given no update."""


@dataclass(frozen=True)
class Round:
    """What the workers have measured after a round. Round 0 is before the first one."""

    round: int
    updates: int
    """How many workers have contributed."""
    metrics: dict[str, float]
    missing: int = 0
    """How many workers have given no update."""
    unmeasured: int = 0
    """How many workers have given no measurement, or one with a metric such as NaN."""
    reasons: dict[str, str] = field(default_factory=dict)
    """Why, by the id of the agent, for each of them that has ever joined."""
    epsilon: float | None = None
    """What has been spent of the privacy budget, if there is one."""
    loss: float | None = None
    """The mean of the losses that came with the updates. A training that hides its updates has none."""
    sites: list[SiteResult] = field(default_factory=list, repr=False, compare=False)
    """The figures of each worker, sorted by name. A private training has none."""
    # It is no field, so a result can still be turned into JSON.
    _file: ClassVar[WeightsFile | None] = None

    def weights(self) -> dict[str, np.ndarray]:
        """The weights after this round, also when later ones have ended."""
        if self._file is None:
            message = f"round {self.round} is of an earlier start, and only the last one's weights are stored"
            raise MyelinError("CLI_INPUT", message, "usage")
        return self._file.read()

    def __getstate__(self) -> dict[str, Any]:
        """A copy has the figures only."""
        return {name: value for name, value in vars(self).items() if name != "_file"}


@dataclass(frozen=True)
class Progress:
    """How far a worker is with a part of its task."""

    round: int
    worker: str
    """The id of its agent."""
    doing: Literal["receiving", "working", "sending"]
    share: float
    """From 0 to 1."""


def round_of(event: dict[str, Any], file: WeightsFile | None) -> Round:
    gaps = event.get("missing", {"updates": 0, "measurements": 0, "reasons": {}})
    lacks = gaps["updates"], gaps["measurements"], gaps["reasons"]
    figures = event.get("epsilon"), event.get("loss")
    sites = sorted(map(_site_of, event.get("sites", [])), key=lambda site: site.name)
    result = Round(event["round"], event["updates"], event["metrics"], *lacks, *figures, sites)
    object.__setattr__(result, "_file", file)
    return result


def _site_of(site: dict[str, Any]) -> SiteResult:
    measured, trained = (site.get(step, {"examples": 0, "metrics": {}}) for step in ("measured", "trained"))
    of_update = trained.get("loss"), trained["metrics"], trained["examples"]
    return SiteResult(site["name"], site["agent"], measured["metrics"], measured["examples"], *of_update)


def progress_of(event: dict[str, Any], round: int) -> Progress | None:
    if event.get("kind") == "transfer":
        share = event["bytes"] / event["total"]
        return Progress(
            round, event["worker"], "receiving" if event["direction"] == "down" else "sending", share
        )
    if event.get("kind") == "status" and event["status"]["state"] == "busy":
        return Progress(round, event["worker"], "working", event["status"].get("progress", 0))
    return None
