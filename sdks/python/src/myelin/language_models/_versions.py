"""Refuses libraries that are missing, or of versions for which split models are not made."""

from __future__ import annotations

import re
from importlib import metadata

# The first version that is supported, and the first that is not. The extra in pyproject.toml has the same.
SUPPORTED = {"torch": ((2, 6), (3,)), "transformers": ((5, 27), (6,))}


def _check(name: str, lowest: tuple[int, ...], beyond: tuple[int, ...]) -> None:
    advice = f"pip install '{name}>={'.'.join(map(str, lowest))},<{beyond[0]}'"
    try:
        found = metadata.version(name)
    except metadata.PackageNotFoundError:
        raise ModuleNotFoundError(f"split language models need {name}; run: {advice}", name=name) from None
    if not lowest <= tuple(map(int, re.findall(r"\d+", found)[:2])) < beyond:
        raise ImportError(f"split language models do not work with {name} {found}; run: {advice}", name=name)


for _name, _bounds in SUPPORTED.items():
    _check(_name, *_bounds)
