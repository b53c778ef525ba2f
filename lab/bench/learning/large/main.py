"""``main.py CONTENDER`` runs one training and prints as JSON what a round after the first one costs.

It has to be the first process of namespaces of its own. All processes of the training then end with it."""

import json
import os
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

import job
import usage

_SAMPLE_SECONDS = 0.03
# The program of each contender, its argument, and whether its workers are processes that we start.
_CONTENDERS = {
    "myelin": ("with_myelin.py", "plain", True),
    "myelin-private": ("with_myelin.py", "private", True),
    "myelin-32-private": ("with_myelin.py", "narrow", True),
    "flower": ("with_flower.py", "plain", True),
    "flower-private": ("with_flower.py", "private", False),
}


class Run:
    def __init__(self) -> None:
        self.sides: list[subprocess.Popen[bytes]] = []
        self.peaks: Counter[int] = Counter()

    def start(self, program: str, *words: str) -> None:
        command = [sys.executable, str(Path(__file__).with_name(program)), *words]
        self.sides.append(subprocess.Popen(command, stdout=sys.stderr, cwd=job.FOLDER))

    def wait_for(self, event: str) -> None:
        while event not in job.EVENTS.read_text().splitlines():
            self.peaks |= usage.resident_bytes()
            if any(side.poll() for side in self.sides):
                sys.exit(f'a process has failed before "{event}"')
            time.sleep(_SAMPLE_SECONDS)


def main(program: str, mode: str, has_workers: bool) -> None:
    assert os.getpid() == 1, "run this program through the bench"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    job.EVENTS.touch()
    run = Run()
    run.start(program, mode)
    run.wait_for("ready")
    for worker in range(job.WORKERS if has_workers else 0):
        run.start(program, mode, str(worker))
    run.wait_for("round 1")
    seconds, sent = usage.processor_seconds(), usage.sent_bytes()
    # The next round has begun when we hear of one, so both ends of the measurement need a round after them.
    rounds = max(1, job.ROUNDS - 2)
    run.wait_for(f"round {1 + rounds}")
    seconds, sent = usage.processor_seconds() - seconds, usage.sent_bytes() - sent
    run.wait_for(f"round {job.ROUNDS}")
    coordinator, *workers = (run.peaks[side.pid] / 1e6 for side in run.sides)
    job.MEASURED.touch()
    run.wait_for("checked")
    costs = {"seconds": seconds / rounds}
    if has_workers:
        models = sent / job.MODEL_BYTES / job.WORKERS / rounds
        costs |= {"coordinatorMb": coordinator, "workerMb": max(workers), "models": models}
    print(json.dumps(costs))


main(*_CONTENDERS[sys.argv[1]])
