"""Joins an agent of TypeScript. It answers "data" with 17 MiB, and sends as much in each type it is told."""

import json
import sys

import numpy as np

from myelin import MyelinError
from myelin.sync import Agent

array = np.ones(17 << 20, "u1")
with Agent() as agent:
    agent.handle("data", lambda message: array)
    host = agent.join(sys.argv[1])["agent"]
    print(json.dumps(agent.id), flush=True)
    for line in sys.stdin:
        try:
            agent.send(host, line.strip(), array)
            print(json.dumps("sent"), flush=True)
        except MyelinError as error:
            print(json.dumps(str(error)), flush=True)
