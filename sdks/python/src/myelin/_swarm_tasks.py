"""The tasks of a training and their results, and the form that they have in messages."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, ClassVar

from . import tensors
from ._compression import BITS, METADATA_KEY, Compressor
from ._frames import Buffer
from ._memory import Memory
from ._private_task import PrivateTask
from .digits import shard
from .privacy import Privacy

if TYPE_CHECKING:
    import numpy as np

_MODEL = "digits-mlp"
# The names of a model that only the workers know, and of the form of its weights.
_OWN_MODEL = "own"
_ENCODING = "safetensors"
_VALUE = "value."
FROZEN_KEY = "myelin.frozen"


@dataclass(frozen=True)
class Task:
    """What the coordinator asks for: to train these weights on a part of the data."""

    id: str
    round: int
    weights: np.ndarray
    """All parameters as 32-bit floats: for each layer a matrix with a row for each input, then the biases."""
    shape: tuple[int, ...]
    """The number of units in each layer, such as ``(784, 200, 10)``. Empty for a model of your own."""
    shard: tuple[int, int]
    """Which part of the data this worker trains on: its index and the number of parts."""
    parameters: dict[str, Any]
    """``epochs``, ``batchSize``, ``learningRate``, ``momentum``, ``seed`` and more."""
    tensors: dict[str, np.ndarray] = field(default_factory=dict)
    """The weights of a model of your own by their names. They are a copy, which you may change."""
    progress: Callable[[float], None] = field(default=lambda share: None, repr=False, compare=False)
    """Tells the coordinator which share of the task is done, from 0 to 1. Any thread may call it."""
    # It is no field, so a task can still be copied and compared.
    _private: ClassVar[PrivateTask | None] = None

    def make_private(
        self,
        model: Any,
        optimizer: Any,
        loader: Any,
        *,
        loss_reduction: str = "mean",
        batch_first: bool = True,
    ) -> tuple[Any, Any]:
        """Returns the optimizer and the loader with which to train a model of PyTorch in this task.

        If the training hides each example, they are those of Opacus, with the noise and the batches of the
        plan. Otherwise they are the given ones, so one function serves both. Before its first private step,
        a worker calls ``train`` once more, to check the loop on a few small batches."""
        if self._private is None:
            return optimizer, loader
        return self._private.begin(model, optimizer, loader, loss_reduction, batch_first)

    @property
    def values(self) -> dict[str, Any]:
        """What the coordinator's program has chosen for this round, such as a learning rate."""
        own = {name: value for name, value in self.parameters.items() if name.startswith(_VALUE)}
        return {name.removeprefix(_VALUE): json.loads(value) for name, value in own.items()}

    @property
    def privacy(self) -> Privacy | None:
        """How this task hides its examples. None if it does not."""
        clip, noise = self.parameters.get("clip"), self.parameters.get("noise")
        return None if clip is None or noise is None else Privacy(clip, noise)

    def layers(self) -> list[tuple[np.ndarray, np.ndarray]]:
        """The matrix and the biases of each layer, which share the memory of ``weights``."""
        layers, at = [], 0
        for inputs, outputs in zip(self.shape, self.shape[1:], strict=False):
            end = at + inputs * outputs
            layers.append((self.weights[at:end].reshape(inputs, outputs), self.weights[end : end + outputs]))
            at = end + outputs
        return layers

    def examples(self) -> np.ndarray:
        """The numbers of the examples in the files of ``--data`` that this task is about. A training that
        hides examples counts on it that no other worker has them."""
        if self.parameters.get("classesPerShard"):
            raise ValueError("this training splits its data by label, which only TypeScript workers can do")
        return shard(self.parameters["examples"], *self.shard, self.parameters["dataSeed"])


@dataclass(frozen=True)
class Update:
    """The result of a task."""

    weights: np.ndarray | Mapping[str, Any]
    """For a model of your own, NumPy arrays or PyTorch tensors by the names that the task has."""
    examples: int
    """The number of examples that it was trained with, which is its weight in the average."""
    loss: float | None = None
    metrics: Mapping[str, float] = field(default_factory=dict)
    """Further figures of the training. Like the loss, they stay here if the training hides anything."""


@dataclass(frozen=True)
class Measurement:
    """How good the weights of a task are on data that this worker does not train on."""

    examples: int
    metrics: Mapping[str, Any]
    """Such as ``{"loss": 0.3, "accuracy": 0.9}``. An array with a value for each example stands for its mean,
    and a training that hides each example needs that."""
    bounds: Mapping[str, float] = field(default_factory=dict)
    """In such a training, a metric that is not boolean needs a bound. It is cut off at 0 and there."""


Train = Callable[[Task], "Update | Awaitable[Update]"]
Evaluate = Callable[[Task], "Measurement | Awaitable[Measurement]"]


def read_task(
    assignment: dict[str, Any], body: Buffer, memory: Memory, progress: Callable[[float], None]
) -> Task:
    import numpy as np

    # Workers without streams are in the same masked sum, and have no hash among their parameters.
    parameters = {name: value for name, value in assignment["parameters"].items() if name != "modelHash"}
    shape = tuple(int(units) for units in parameters["shape"].split("-")) if "shape" in parameters else ()
    named = {} if shape else tensors.unpack(memory.join([body]))
    return Task(
        id=assignment["task_id"],
        round=assignment["round"],
        weights=np.frombuffer(body, "<f4").copy() if shape else np.empty(0, "<f4"),
        shape=shape,
        shard=(int(parameters["shardIndex"]), int(parameters["shardCount"])),
        parameters=parameters,
        tensors=named,
        progress=progress,
    )


def sent_weights(weights: Mapping[str, Any], task: Task, base: Buffer) -> dict[str, Any]:
    """Leaves out frozen tensors. A file has tied weights under one name, and ``state_dict()`` under each."""

    def identity(tensor: Any) -> Any:
        return (tensor.data_ptr(), tensor.shape) if hasattr(tensor, "data_ptr") else id(tensor)

    known = {identity(tensor) for name, tensor in weights.items() if name in task.tensors}
    frozen = _frozen_in(base) if task.tensors else set()
    own = {name: one for name, one in weights.items() if name in task.tensors or identity(one) not in known}
    return {name: one for name, one in own.items() if name not in frozen}


def changed_frozen(weights: Mapping[str, Any], base: Buffer) -> str | None:
    """The name of a frozen tensor that an update has changed."""
    import numpy as np

    names = sorted(_frozen_in(base).intersection(weights))
    before = tensors.unpack(base) if names else {}
    for name in names:
        now = tensors.unpack(tensors.pack({name: weights[name]}))[name]
        # A site may hold its frozen layers with fewer bits.
        if now.shape != before[name].shape or not np.allclose(now, before[name], 1e-2, 1e-6):
            return name
    return None


def _frozen_in(base: Buffer) -> set[str]:
    return set(json.loads(tensors.metadata(base).get(FROZEN_KEY, "[]")))


def write_update(
    update: Update, task: Task, base: Buffer, memory: Memory, compressor: Compressor | None
) -> tuple[dict[str, Any], Buffer, Callable[[], None]]:
    """Returns the fields of the message, a copy of the weights, and what to call if it has counted."""
    import numpy as np

    fields = {"round": task.round, "kind": "weights", "examples": int(update.examples)}
    if not isinstance(update.weights, Mapping):
        flat = np.ascontiguousarray(update.weights, "<f4").reshape(-1)
        return {**fields, "model": _MODEL, "shapes": [[flat.size]]}, flat.tobytes(), _nothing
    weights, metadata = sent_weights(dict(update.weights), task, base), None
    confirm: Callable[[], None] = _nothing
    compression = task.parameters.get("compression")
    if compressor is not None and compression in BITS:
        weights, confirm = compressor.compress(weights, tensors.unpack(base), BITS[compression])
        metadata = {METADATA_KEY: compression}
    file = memory.join(tensors._pieces(weights, metadata))
    return {**fields, "model": _OWN_MODEL, "encoding": _ENCODING, "shapes": []}, file, confirm


def _nothing() -> None:
    pass
