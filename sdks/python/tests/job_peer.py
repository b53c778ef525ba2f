"""The Python side of test/jobs.e2e.test.ts: ``job_peer.py TOKEN``."""

import json
import sys

import myelin.sync


def say(value):
    print(json.dumps(value), flush=True)


with myelin.sync.Agent() as agent:
    agent.join(sys.argv[1], roles=["member"])

    @agent.jobs.worker("python")
    def echo(job):
        yield from job.input
        return {"submitter": job.submitter}

    @agent.jobs.worker("python-endless")
    async def endless(job):
        try:
            while True:
                yield "more"
        finally:
            say(job.signal.reason.code)

    say(agent.id)
    for word in sys.stdin:
        job = agent.jobs.submit("typescript", [None, 2**63, 0.5, b"\1", {"é": []}], at=word.strip() or None)
        say([repr(list(job)), job.result(), job.signed_result().worker])
