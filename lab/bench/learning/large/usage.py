"""What the processes of a training use, from ``/proc``. This program is the first process of namespaces of
its own, so every other process and every byte on the loopback belongs to the training."""

import contextlib
import os
from collections import Counter
from pathlib import Path

# Fields of proc_pid_stat(5).
_PARENT = 4
_TICKS = (14, 15, 16, 17)
_RESIDENT_PAGES = 24


def processor_seconds() -> float:
    """Of all other processes, including those that have ended."""
    ticks = sum(int(fields[number]) for fields in _others().values() for number in _TICKS)
    own = os.times()
    return ticks / os.sysconf("SC_CLK_TCK") + own.children_user + own.children_system


def resident_bytes() -> Counter[int]:
    """For each child of this process, its memory and that of its descendants."""
    others = _others()
    sums: Counter[int] = Counter()
    for pid, fields in others.items():
        root = pid
        while (parent := int(others[root][_PARENT])) in others:
            root = parent
        sums[root] += int(fields[_RESIDENT_PAGES]) * os.sysconf("SC_PAGE_SIZE")
    return sums


def proportional_bytes() -> int:
    """The memory of all other processes. A page that several of them share counts once (PSS)."""
    total = 0
    for pid in _others():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
            total += sum(1024 * int(line.split()[1]) for line in lines if line.startswith("Pss:"))
    return total


def sent_bytes() -> int:
    lines = Path("/proc/net/dev").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.split()[0] == "lo:")


def _others() -> dict[int, dict[int, str]]:
    found = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            # The name, which is field 2, may contain spaces.
            fields = (folder / "stat").read_text().rsplit(")", 1)[1].split()
            found[int(folder.name)] = dict(enumerate(fields, 3))
    del found[os.getpid()]
    return found
