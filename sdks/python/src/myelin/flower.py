"""Lets a ``ClientApp`` that was written for Flower take part in a training of ``myelin learn``, as it is::

    python -m myelin.flower client_app:app TOKEN learning-rate=0.01

or in a program::

    await myelin.flower.join(app, token, {"learning-rate": 0.01})

What follows the token is both the run configuration and the configuration of each message, except for
``--home=DIR``, ``--private``, ``--epsilon=E``, ``--fellow=ID`` and ``--account=DIR``.
https://flower.ai"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import importlib
import json
import os
import sys
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from .agent import Agent
from .errors import MyelinError
from .swarm import Measurement, Task, Update, work

if TYPE_CHECKING:
    from flwr.clientapp import ClientApp

_NODE = 1
_EXAMPLES = "num-examples"


async def join(
    app: ClientApp,
    token: str,
    config: Mapping[str, Any] | None = None,
    *,
    name: str = "flower",
    home: str | os.PathLike[str] | None = None,
    **options: Any,
) -> None:
    """Joins the coordinator that has issued the token, and works until the training ends. ``options`` are
    those of :func:`myelin.swarm.work`, such as ``private=True``. With a ``home``, the worker can start
    again with the same token."""
    client = _Client(app, config or {})
    async with Agent(home, name=name) as agent:
        await work(agent, token, client.train, evaluate=client.evaluate, **options)


class _Client:
    """Turns tasks into messages of Flower, and its answers into updates."""

    def __init__(self, app: ClientApp, config: Mapping[str, Any]) -> None:
        from flwr.app import Context, RecordDict

        _identify()
        self._app = app
        self._config = config
        # Flower keeps it from round to round, so that an app can store something there.
        self._context = Context(
            run_id=0, node_id=_NODE, node_config={}, state=RecordDict(), run_config=dict(config)
        )

    def train(self, task: Task) -> Update:
        content = self._ask("train", task)
        metrics, examples = _metrics_of(content)
        (arrays,) = content.array_records.values()
        weights = {name: array.numpy() for name, array in arrays.items()}
        # An app that works with a list of arrays numbers them.
        if set(weights) != set(task.tensors) and list(weights) == [
            str(at) for at in range(len(task.tensors))
        ]:
            weights = dict(zip(task.tensors, weights.values(), strict=True))
        return Update(weights, examples, metrics.get("train_loss", metrics.get("loss")), metrics)

    def evaluate(self, task: Task) -> Measurement:
        try:
            metrics, examples = _metrics_of(self._ask("evaluate", task))
        except ValueError as error:
            # Flower has no public way to ask whether an app evaluates.
            if not str(error).startswith("No evaluate function registered"):
                raise
            return Measurement(1, {})
        return Measurement(examples, metrics)

    def _ask(self, kind: str, task: Task) -> Any:
        from flwr.app import Array, ArrayRecord, ConfigRecord, Message, RecordDict

        if not self._context.node_config:
            # A client keeps its part of the data, whatever the number of its next task is.
            index, count = task.shard
            self._context.node_config = {"partition-id": index, "num-partitions": count, **self._config}
        arrays = ArrayRecord({name: Array(value) for name, value in task.tensors.items()})
        config = ConfigRecord({"server-round": task.round, **task.parameters, **self._config, **task.values})
        content = RecordDict({"arrays": arrays, "config": config})
        answer = self._app(Message(content, dst_node_id=_NODE, message_type=kind), self._context)
        if answer.has_error():
            raise RuntimeError(f"the app could not {kind}: {answer.error.reason}")
        return answer.content


def _identify() -> None:
    """Recent versions of Flower make messages only in a process that has a task, as their own runner does."""
    with contextlib.suppress(ImportError):
        from flwr.supercore.task_identity import TaskIdentity

        TaskIdentity.run_id, TaskIdentity.task_id, TaskIdentity.node_id = 0, 0, _NODE


def _metrics_of(content: Any) -> tuple[dict[str, float], int]:
    metrics = {name: value for record in content.metric_records.values() for name, value in record.items()}
    if _EXAMPLES not in metrics:
        message = f'the reply of the app has no "{_EXAMPLES}", which is its weight; add it to a MetricRecord'
        raise MyelinError("LEARNING_WEIGHTS_INVALID", message, "usage")
    examples = int(metrics.pop(_EXAMPLES))
    return {name: float(value) for name, value in metrics.items() if not isinstance(value, list)}, examples


def _value(text: str) -> Any:
    """Numbers and booleans as such, and everything else as text."""
    try:
        return json.loads(text)
    except ValueError:
        return text


def main() -> None:
    parser = argparse.ArgumentParser("python -m myelin.flower MODULE:APP TOKEN", allow_abbrev=False)
    parser.add_argument("--home")
    parser.add_argument("--private", action="store_true")
    parser.add_argument("--epsilon", type=float)
    parser.add_argument("--fellow", action="append", default=[], dest="fellows")
    parser.add_argument("--account")
    parser.add_argument("words", nargs="*", metavar="NAME=VALUE")
    options = vars(parser.parse_intermixed_args())
    try:
        place, token, *pairs = options.pop("words")
        module, name = place.split(":")
        config = {key: _value(text) for key, text in (pair.split("=", 1) for pair in pairs)}
    except ValueError:
        sys.exit("usage: python -m myelin.flower MODULE:APP TOKEN [NAME=VALUE ...]")
    sys.path.insert(0, "")
    asyncio.run(join(getattr(importlib.import_module(module), name), token, config, **options))


if __name__ == "__main__":
    main()
