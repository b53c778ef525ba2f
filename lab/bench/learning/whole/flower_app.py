"""The training as a Flower app."""

import numpy as np
import task
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

client = ClientApp()
server = ServerApp()


def _given(message: Message, context: Context) -> tuple[task.Weights, int]:
    return message.content["arrays"].to_numpy_ndarrays(), int(context.node_config["worker"])


@client.train()
def train(message: Message, context: Context) -> Message:
    weights, examples = task.train(*_given(message, context))
    content = {"arrays": ArrayRecord(weights), "metrics": MetricRecord({"num-examples": examples})}
    return Message(RecordDict(content), reply_to=message)


@client.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    accuracy, examples = task.evaluate(*_given(message, context))
    metrics = MetricRecord({"accuracy": accuracy, "num-examples": examples})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)


@server.main()
def main(grid: Grid, context: Context) -> None:
    least = task.WORKERS
    strategy = FedAvg(min_train_nodes=least, min_evaluate_nodes=least, min_available_nodes=least)
    rounds = int(context.run_config["rounds"])
    result = strategy.start(grid=grid, initial_arrays=ArrayRecord(task.first_weights()), num_rounds=rounds)
    np.savez(str(context.run_config["result"]), *result.arrays.to_numpy_ndarrays())
