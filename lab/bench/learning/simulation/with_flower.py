"""The job as a Flower app in the simulation runtime, with the settings that take the least memory.

Ray has one processor and one actor, so the sites run one at a time, as they do in Myelin. It has no
dashboard, and ``run_simulation`` needs no SuperLink, unlike ``flwr run``."""

import sites
import task
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg
from flwr.simulation import run_simulation
from local_ray import keep_ray_local

_BACKEND = {
    "init_args": {"num_cpus": 1, "include_dashboard": False},
    "client_resources": {"num_cpus": 1, "num_gpus": 0.0},
}

client = ClientApp()
server = ServerApp()


def _given(message: Message, context: Context) -> tuple[task.Weights, int]:
    return message.content["arrays"].to_numpy_ndarrays(), int(context.node_config["partition-id"])


@client.train()
def train(message: Message, context: Context) -> Message:
    weights, examples = sites.train(*_given(message, context))
    content = {"arrays": ArrayRecord(weights), "metrics": MetricRecord({"num-examples": examples})}
    return Message(RecordDict(content), reply_to=message)


@client.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    accuracy, examples = sites.evaluate(*_given(message, context))
    metrics = MetricRecord({"accuracy": accuracy, "num-examples": examples})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)


@server.main()
def main(grid: Grid, context: Context) -> None:
    least = sites.SITES
    strategy = FedAvg(min_train_nodes=least, min_evaluate_nodes=least, min_available_nodes=least)
    first = ArrayRecord(task.first_weights())
    result = strategy.start(grid=grid, initial_arrays=first, num_rounds=sites.ROUNDS)
    accuracy = result.evaluate_metrics_clientapp[sites.ROUNDS]["accuracy"]
    sites.save(result.arrays.to_numpy_ndarrays(), accuracy)


keep_ray_local(sites.FOLDER)
run_simulation(server, client, sites.SITES, backend_config=_BACKEND)
