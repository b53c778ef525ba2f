"""An agent loop of thousands of turns."""

import asyncio
import random
from collections import Counter

from .job_case import JobCase

TURNS = 3000


class LongAgents(JobCase):
    async def test_an_agent_finishes_despite_failures_a_rate_limit_and_deploys(self):
        dice, answers = random.Random(1), Counter()
        loop, deploys = asyncio.get_running_loop(), asyncio.Queue()

        async def ask(history):
            if dice.random() < 0.02:
                raise ConnectionError
            answers[len(history)] += 1
            if len(history) % 100 == 99 and answers[len(history)] == 1:
                loop.call_soon(deploys.put_nowait, None)
            return f"{len(history)} {'word ' * 800}"

        async def agent(job):
            history, model = [], job.with_options(rate_limit="model", backoff=0.005)
            for turn in range(TURNS):
                history.append(await model.step(f"turn {turn}", ask, history))
            return [int(answer.split()[0]) for answer in history]

        await self.jobs.set_rate_limit("model", 40, 0.2)
        job = await self.jobs.submit(self.queue)
        result = asyncio.create_task(job.result())
        result.add_done_callback(lambda _: deploys.put_nowait(None))
        while not result.done():
            worker = await self.jobs.work(self.queue, agent, keep_runs=30)
            await deploys.get()
            await worker.aclose(0)
        self.assertEqual(result.result(), [*range(TURNS)])
        # Each deploy can cut off one call.
        self.assertLessEqual(answers.total(), TURNS + TURNS // 100)
