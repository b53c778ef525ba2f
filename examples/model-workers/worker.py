"""Serves the queue "chat" for all your agents. Start as many as you like: python worker.py"""

import myelin.sync
from model import generate

agent = myelin.sync.Agent(mesh=True)


@agent.jobs.worker("chat")
def chat(job: myelin.RunningJob):
    print(f"began: {job.input}")
    tokens = 0
    try:
        for text in generate(job.input):
            tokens += 1
            yield text  # If the job is cancelled, the generator is closed here.
        return {"tokens": tokens}
    finally:
        print(f"{'stopped' if job.signal.is_set() else 'ended'} after {tokens} tokens")


print("the model is loaded; Ctrl-C ends this worker")
agent.jobs.serve()
