"""``main.py CONTENDER ROUNDS FOLDER`` prints the seconds of one training, from the start to its weights."""

import contextlib
import importlib
import signal
import sys
import time
from pathlib import Path

import numpy as np
import task
from processes import Processes

name, rounds, folder = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])
signal.signal(signal.SIGTERM, lambda *_: sys.exit("the time is over"))
with contextlib.closing(Processes(folder)) as processes:
    started = time.monotonic()
    weights = importlib.import_module(f"with_{name}").run(rounds, processes)
    seconds = time.monotonic() - started
for found, expected in zip(weights, task.expected(rounds), strict=True):
    np.testing.assert_allclose(found, expected, atol=1e-4)
print(seconds)
