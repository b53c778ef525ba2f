"""The app in Flower's deployment runtime: a SuperLink, a SuperNode for each worker, and ``flwr run``."""

import shutil
from pathlib import Path

import numpy as np
import task
from processes import Processes, free_port, wait_for_port

_PROJECT = """
[project]
name = "bench"
version = "1.0.0"
[tool.flwr.app]
publisher = "myelin"
[tool.flwr.app.components]
serverapp = "flower_app:server"
clientapp = "flower_app:client"
[tool.flwr.app.config]
rounds = {rounds}
result = "{result}"
"""
_CONNECTION = """
[superlink]
default = "bench"
[superlink.bench]
address = "127.0.0.1:{port}"
insecure = true
"""


def run(rounds: int, processes: Processes) -> task.Weights:
    port, app, result = free_port(), processes.folder / "app", processes.folder / "result.npz"
    app.mkdir()
    for name in ("task.py", "flower_app.py"):
        shutil.copy(Path(__file__).with_name(name), app)
    (app / "pyproject.toml").write_text(_PROJECT.format(rounds=rounds, result=result))
    (processes.folder / "config.toml").write_text(_CONNECTION.format(port=port))
    processes.start(
        "flower-superlink", "--insecure", f"--port={port}", "--disable-runtime-dependency-installation"
    )
    wait_for_port(port)
    for worker in range(task.WORKERS):
        words = [f"--superlink=127.0.0.1:{port}", f"--port={free_port()}", f"--node-config=worker={worker}"]
        processes.start("flower-supernode", "--insecure", *words)
    processes.start("flwr", "run", str(app), "bench", "--stream").wait()
    return list(np.load(result).values())
