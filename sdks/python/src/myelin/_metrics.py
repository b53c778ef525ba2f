"""Turns what ``evaluate`` returns into one number for each metric."""

from __future__ import annotations

import logging
from typing import Any

from ._private_task import not_private
from ._swarm_tasks import Measurement

log = logging.getLogger("myelin")


def means_of(found: Measurement) -> dict[str, float]:
    return {name: _mean(_values(value)) for name, value in found.metrics.items()}


def bounded_means(found: Measurement) -> tuple[dict[str, float], dict[str, float]]:
    """The means to which one example adds no more than its share of a bound, and those bounds."""
    import numpy as np

    means, bounds = {}, {name: float(found.bounds.get(name, 1)) for name in found.metrics}
    for name, given in found.metrics.items():
        values, bound = _values(given), bounds[name]
        if values.shape != (found.examples,):
            hint = "such as predicted == labels, and not their mean"
            raise not_private(f"to hide each example, the metric {name!r} needs a value for each, {hint}")
        # The type decides, since a refusal by the values would tell of single examples.
        if name not in found.bounds and values.size and not _is_boolean(given):
            hint = f"pass its largest value, as in Measurement(…, bounds={{{name!r}: 10}})"
            raise not_private(f"to hide each example, the metric {name!r} needs booleans or a bound; {hint}")
        if not ((values >= 0) & (values <= bound)).all():
            log.warning("values of %r are cut off at 0 and %g; Measurement takes other bounds", name, bound)
        means[name] = _mean(np.nan_to_num(values).clip(0, bound))
    return means, bounds


def _values(given: Any) -> Any:
    import numpy as np

    return np.asarray(given.detach().cpu().double() if hasattr(given, "detach") else given, "f8")


def _is_boolean(given: Any) -> bool:
    import numpy as np

    return str(given.dtype if hasattr(given, "dtype") else np.asarray(given).dtype).endswith("bool")


def _mean(values: Any) -> float:
    return float(values.mean()) if values.size else float("nan")
