"""Agent loops of thousands of turns. ``python3 -m unittest -v`` prints what they cost."""

import asyncio
import os
import random
import sys
import time
import unittest
from collections import Counter
from pathlib import Path

from .job_case import JobCase, both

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
            worker = await self.jobs.work(self.queue, agent)
            await deploys.get()
            await worker.aclose(0)
        self.assertEqual(result.result(), [*range(TURNS)])
        # Each deploy can cut off one call.
        self.assertLessEqual(answers.total(), TURNS + TURNS // 100)

    @unittest.skipUnless(sys.platform == "linux", "the processor time of the agent is read from /proc")
    async def test_ten_times_the_turns_cost_at_most_twelve_times_as_much(self):
        """The times of a shared machine prove little, so it prints them and counts replayed turns."""
        turns = []
        stat = Path(f"/proc/{(await self.agent.status())['pid']}/stat")

        def seconds():
            user, system = stat.read_text().rpartition(")")[2].split()[11:13]
            return time.process_time() + (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

        def steps(job):
            for turn in range(job.input):
                turns.append(turn)
                yield job.step(f"turn {turn}", bytes, 1000)
                yield job.sleep(f"pause {turn}", 0)

        async def cost(handler, length, times=1):
            turns.clear()
            before = seconds()
            for _ in range(times):
                await (await self.run_job(handler, length)).result()
            return len(turns) / times, (seconds() - before) / times

        for handler in both(steps):
            await cost(handler, 100)
            short, long = await cost(handler, 100, times=5), await cost(handler, 1000)
            print(f"{handler.__name__}: {short[1]:.2f} s for 100 turns, {long[1]:.2f} s for 1,000")
            self.assertLess(long[0], 12 * short[0])
