"""``with_flower.py plain|private [WORKER]`` runs Flower in the cheapest way that it offers for each.

A plain training has ``start_server`` and ``start_client``. These cannot run SecAgg+, so a private one has the
simulation runtime, whose clients stay loaded and use no network. The deployment runtime starts a process
for each message."""

import socket
import sys
import time

import job
from flwr.app import Context
from flwr.client import Client, NumPyClient, start_client
from flwr.client.mod import secaggplus_mod
from flwr.clientapp import ClientApp
from flwr.common import Parameters, ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import LegacyContext, ServerConfig, start_server
from flwr.server.strategy import FedAvg
from flwr.server.workflow import DefaultWorkflow, SecAggPlusWorkflow
from flwr.serverapp import Grid, ServerApp
from local_ray import keep_ray_local

# The network is that of this training alone.
_HOST, _PORT = "127.0.0.1", 8080
_LINK = {"server_address": f"{_HOST}:{_PORT}", "grpc_max_message_length": 2**31 - 1}


class Worker(NumPyClient):
    def __init__(self, number: int) -> None:
        self._number = number

    def fit(self, parameters: job.Weights, config: dict) -> tuple:
        return job.train(parameters, self._number), job.examples_of(self._number), {}

    def evaluate(self, parameters: job.Weights, config: dict) -> tuple:
        return job.evaluate(parameters), 100, {}


class CheckedFedAvg(FedAvg):
    def __init__(self) -> None:
        super().__init__(
            min_fit_clients=job.WORKERS,
            min_evaluate_clients=job.WORKERS,
            min_available_clients=job.WORKERS,
            accept_failures=False,
            initial_parameters=ndarrays_to_parameters(job.first_weights()),
        )

    def evaluate(self, server_round: int, parameters: Parameters) -> None:
        self._latest = parameters

    def aggregate_evaluate(self, server_round: int, results: list, failures: list) -> tuple:
        value, metrics = super().aggregate_evaluate(server_round, results, failures)
        job.end_round(server_round, value)
        if server_round == job.ROUNDS:
            job.wait_until_measured()
            job.check(parameters_to_ndarrays(self._latest))
        return value, metrics


def _work(number: int) -> None:
    while True:
        with socket.socket() as probe:
            if probe.connect_ex((_HOST, _PORT)) == 0:
                break
        time.sleep(0.05)
    start_client(**_LINK, client=Worker(number).to_client(), insecure=True)


def _client_of(context: Context) -> Client:
    return Worker(int(context.node_config["partition-id"])).to_client()


def _simulate() -> None:
    from flwr.simulation import run_simulation

    keep_ray_local(job.FOLDER)
    server = ServerApp()

    @server.main()
    def _(grid: Grid, context: Context) -> None:
        # As with Myelin, each worker shares its secrets with all others, and a third of them may leave.
        masked = SecAggPlusWorkflow(num_shares=1.0, reconstruction_threshold=2 / 3)
        legacy = LegacyContext(context, ServerConfig(job.ROUNDS), CheckedFedAvg())
        DefaultWorkflow(fit_workflow=masked)(grid, legacy)

    run_simulation(server, ClientApp(_client_of, mods=[secaggplus_mod]), job.WORKERS)


if sys.argv[2:]:
    _work(int(sys.argv[2]))
else:
    job.tell("ready")
    if sys.argv[1] == "private":
        _simulate()
    else:
        start_server(**_LINK, config=ServerConfig(job.ROUNDS), strategy=CheckedFedAvg())
