"""Writes the note on one topic: opentelemetry-instrument python notes.py"""

import math

import myelin.sync
from model import explain
from pydantic import BaseModel


class Topic(BaseModel):
    topic: str


class Note(BaseModel):
    text: str


# After a reboot, this program may start before the agent does.
agent = myelin.sync.Agent(attach=True, wait=math.inf)


@agent.jobs.worker(myelin.contract("note", input=Topic, output=Note), concurrency=4)
def write_note(job: myelin.RunningJob) -> Note:
    return Note(text=job.step("explain", explain, job.input.topic))


# At SIGTERM or Ctrl-C, running jobs get this many seconds to finish.
agent.jobs.serve(drain=30)
