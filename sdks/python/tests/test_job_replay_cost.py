"""What the replay of a long job costs. ``python3 -m unittest -v`` prints the times."""

import os
import sys
import time
import unittest
from pathlib import Path

from .job_case import JobCase, both


class ReplayCost(JobCase):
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
                await (await self.run_with({"keep_runs": 30}, handler, length)).result()
            return len(turns) / times, (seconds() - before) / times

        for handler in both(steps):
            await cost(handler, 100)
            short, long = await cost(handler, 100, times=5), await cost(handler, 1000)
            print(f"{handler.__name__}: {short[1]:.2f} s for 100 turns, {long[1]:.2f} s for 1,000")
            self.assertLess(long[0], 12 * short[0])
