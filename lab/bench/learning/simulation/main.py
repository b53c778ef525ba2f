"""``main.py myelin|flower`` runs one simulation, and prints as JSON what all its processes cost together,
from their start to their end.

It has to be the first process of namespaces of its own. All processes of the training then end with it."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

import usage

_SAMPLE_SECONDS = 0.05


def main(contender: str) -> None:
    assert os.getpid() == 1, "run this program through the bench"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    command = [sys.executable, str(Path(__file__).with_name(f"with_{contender}.py"))]
    started, peak = time.monotonic(), 0
    program = subprocess.Popen(command, stdout=sys.stderr, cwd=os.environ["BENCH_FOLDER"])
    while program.poll() is None:
        peak = max(peak, usage.proportional_bytes())
        time.sleep(_SAMPLE_SECONDS)
    if program.returncode != 0:
        sys.exit("the simulation has failed")
    costs = [peak / 1e6, usage.processor_seconds(), time.monotonic() - started]
    # Before this, NumPy in this process would have taken a share of the contender's pages.
    import sites

    sites.check()
    print(json.dumps(costs))


main(sys.argv[1])
