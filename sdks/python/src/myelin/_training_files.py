"""The files through which a program and its training exchange weights."""

from __future__ import annotations

import json
import os
import secrets
import shutil
import struct
import tempfile
import weakref
from collections import deque
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import tensors
from ._swarm_tasks import FROZEN_KEY
from .errors import MyelinError

if TYPE_CHECKING:
    import numpy as np

# The oldest rounds lose their weights when a program has more of them, and they take more room.
_KEPT_ROUNDS = 8
_KEPT_BYTES = 2 << 30
# They also give way when the disk has less room than this for the training itself.
_FREE_MODELS = 4
_ROUNDS = "myelin-rounds-"


class WeightsFile:
    def __init__(self, path: Path, types: Mapping[str, Any], owner: object = None) -> None:
        """``owner`` removes the folder when it ends."""
        self.path, self._types, self._owner = path, types, owner
        self._content: np.ndarray | None = None

    @property
    def exists(self) -> bool:
        return self._content is not None or self.path.exists()

    def hold(self) -> None:
        """Keeps the weights in memory, so that they outlast their folder."""
        import numpy as np

        if self.path.exists():
            self._content = np.fromfile(self.path, "u1")

    def read(self) -> dict[str, np.ndarray]:
        import numpy as np

        if not self.exists:
            message = "these weights have made room for later ones, or their folder is gone; take them sooner"
            raise MyelinError("CLI_INPUT", message, "usage")
        content = np.fromfile(self.path, "u1") if self._content is None else self._content.copy()
        arrays = tensors.unpack(content.data).items()
        return {name: array.astype(self._types.get(name, array.dtype), copy=False) for name, array in arrays}


class RoundFiles:
    """The weights of each round stay on disk while the program has its result, or has yet to get it. They lie
    beside the checkpoint, so that each is a second name of that and no copy."""

    def __init__(self, home: Path | None, types: Mapping[str, Any]) -> None:
        own = f"{_ROUNDS}{os.getpid()}-"
        if home is None:
            self.folder = Path(tempfile.mkdtemp(prefix=own))
        else:
            self.folder = home.absolute() / f"{own}{secrets.token_hex(4)}"
        self._home, self._own, self._types = home, own, types
        self._paths: deque[Path] = deque()
        weakref.finalize(self, _in_process, os.getpid(), shutil.rmtree, self.folder, ignore_errors=True)

    def remove_earlier(self) -> None:
        """A program that was killed has left its files. Call it when the home is known to be ours."""
        for folder in self._home.glob(f"{_ROUNDS}*") if self._home else ():
            if not folder.name.startswith(self._own):
                shutil.rmtree(folder, ignore_errors=True)

    def take(self, round: int) -> WeightsFile | None:
        """None for a round of an earlier start."""
        path = self.folder / f"round-{round}.safetensors"
        if not path.exists():
            return None
        self._paths, size = deque([*filter(Path.exists, self._paths), path]), path.stat().st_size
        while len(self._paths) > max(_KEPT_ROUNDS, _KEPT_BYTES // size) or (
            len(self._paths) > 1 and shutil.disk_usage(self.folder).free < _FREE_MODELS * size
        ):
            self._paths.popleft().unlink(missing_ok=True)
        file = WeightsFile(path, self._types, self)
        weakref.finalize(file, _in_process, os.getpid(), path.unlink, missing_ok=True)
        return file


def write_first(path: Path, weights: Mapping[str, Any], frozen: Sequence[str] = ()) -> None:
    metadata = _ties(weights) | ({FROZEN_KEY: json.dumps(frozen)} if frozen else {})
    with path.open("wb") as file:
        file.writelines(tensors._pieces(weights, metadata))


def weights_of(model: Any, has_noise: bool) -> tuple[Mapping[str, Any], list[str]]:
    """The weights of a module of PyTorch, and the frozen ones. The buffers of a layer without parameters
    follow the data, unless there is noise."""
    if isinstance(model, Mapping) or not hasattr(model, "state_dict"):
        return model, []
    weights = model.state_dict()
    frozen = [name for name, one in model.named_parameters(remove_duplicate=False) if not one.requires_grad]
    for prefix, layer in model.named_modules(remove_duplicate=False):
        trained = [one.requires_grad for one in layer.parameters(recurse=False)]
        if (trained or has_noise) and not any(trained):
            frozen += [name for name, _ in layer.named_buffers(prefix, recurse=False)]
    return weights, [name for name in frozen if name in weights]


def shapes_of(path: Path) -> dict[str, list[int]]:
    return {name: entry["shape"] for name, entry in _header_of(path).items() if name != "__metadata__"}


def frozen_of(path: Path) -> set[str]:
    return set(json.loads(_header_of(path).get("__metadata__", {}).get(FROZEN_KEY, "[]")))


def _header_of(path: Path) -> dict[str, Any]:
    with path.open("rb") as file:
        return dict(json.loads(file.read(struct.unpack("<Q", file.read(8))[0])))


def _in_process(pid: int, remove: Any, *arguments: Any, **options: Any) -> None:
    """A fork, as of a data loader, leaves the files of its parent alone."""
    if os.getpid() == pid:
        remove(*arguments, **options)


def _ties(weights: Mapping[str, Any]) -> dict[str, str]:
    """The metadata that names the tensors which are one weight, so that noise does not part them."""
    names: dict[object, list[str]] = {}
    for name, one in weights.items():
        if hasattr(one, "data_ptr"):
            place = (one.device, one.data_ptr(), one.dtype, tuple(one.shape), one.stride())
            names.setdefault(place, []).append(name)
        elif getattr(one, "ndim", 0) > 0 and hasattr(one, "ctypes"):
            names.setdefault((one.ctypes.data, one.dtype, one.shape, one.strides), []).append(name)
    ties = [tied for tied in names.values() if len(tied) > 1]
    return {"myelin.ties": json.dumps(ties)} if ties else {}
