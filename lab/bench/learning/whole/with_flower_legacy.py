"""The training with ``start_server`` and ``start_client``: deprecated, and Flower's shortest path."""

import sys

import task
from processes import Processes, free_port, wait_for_port


def run(rounds: int, processes: Processes) -> task.Weights:
    from flwr.common import ndarrays_to_parameters
    from flwr.server import ServerConfig, start_server
    from flwr.server.strategy import FedAvg

    port, least, kept = free_port(), task.WORKERS, []
    for worker in range(task.WORKERS):
        processes.start(sys.executable, __file__, str(port), str(worker))
    strategy = FedAvg(
        min_fit_clients=least,
        min_evaluate_clients=least,
        min_available_clients=least,
        initial_parameters=ndarrays_to_parameters(task.first_weights()),
        evaluate_fn=lambda _round, weights, _config: kept.append(weights),
    )
    start_server(server_address=f"127.0.0.1:{port}", config=ServerConfig(rounds), strategy=strategy)
    return kept[-1]


def _work(port: int, worker: int) -> None:
    from flwr.client import NumPyClient, start_client

    class Client(NumPyClient):
        def fit(self, parameters: task.Weights, config: dict) -> tuple:
            return *task.train(parameters, worker), {}

        def evaluate(self, parameters: task.Weights, config: dict) -> tuple:
            return *task.evaluate(parameters, worker), {}

    wait_for_port(port)
    start_client(server_address=f"127.0.0.1:{port}", client=Client().to_client(), insecure=True)


if __name__ == "__main__":
    _work(int(sys.argv[1]), int(sys.argv[2]))
