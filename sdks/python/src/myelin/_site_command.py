"""Runs an approved training program at a standing site, whose agent starts this
(docs/reference/standing-sites.md#programs).

The first line of its input has the terms as JSON, and it ends when that input does. It reports with one
line of JSON on its output. That reaches the coordinator, so it never quotes an exception of the program."""

from __future__ import annotations

import asyncio
import importlib.util
import json
import logging
import os
import sys
import threading
import traceback
from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

from ._agent_pipes import DOOR_SECONDS, open_reports, read_terms
from ._guard import Guard
from ._guard_process import GuardError, GuardProcess
from ._swarm_loop import serve
from ._swarm_worker import Worker
from .agent import Agent
from .errors import AgentGone, MyelinError

log = logging.getLogger("myelin")

_PATIENCE_SECONDS = 3600


class _Reporter:
    def __init__(self) -> None:
        self._file = open_reports()
        self._once = threading.Lock()

    def end(self, outcome: str, detail: str | None = None) -> NoReturn:
        self._once.acquire()
        sys.stdout.flush()
        print(f"myelin: {outcome}{f': {detail}' if detail else ''}", file=sys.stderr, flush=True)
        report = {"outcome": outcome, **({"detail": detail[:1000]} if detail else {})}
        print(json.dumps(report), file=self._file, flush=True)
        os._exit(0 if outcome == "finished" else 1)

    def crash(self, error: BaseException) -> NoReturn:
        traceback.print_exception(error)
        self.end("crashed", f"the program has raised {type(error).__name__}")


def main() -> NoReturn:
    reporter = _Reporter()
    terms = read_terms()
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    asyncio.run(_run(terms, reporter))


async def _run(terms: dict[str, Any], reporter: _Reporter) -> NoReturn:
    try:
        guard = await _start_guard(terms)
        program = _load(terms, reporter)
        train, evaluate = program.train, getattr(program, "evaluate", None)
        coordinator = terms["coordinator"]
        agent = await Agent(terms["home"], attach=True, wait=DOOR_SECONDS, only_peers=[coordinator])
        await serve(Worker(agent, coordinator, train, evaluate, False, guard), log.info, _PATIENCE_SECONDS)
    except AgentGone:
        reporter.end("crashed", "the program has lost its agent")
    except MyelinError as error:
        traceback.print_exception(error)
        if error.code == "LEARNING_TASK_INVALID":
            reporter.end("refused", error.message if isinstance(error, GuardError) else error.code)
        if error.code == "LEARNING_SWARM_FAILED":
            reporter.end("stopped")
        # Only the messages of the guard are known to have no values of the program.
        is_safe = isinstance(error, GuardError)
        reporter.end("failed", error.message if is_safe else f"{error.code}; see the output at the site")
    except (Exception, SystemExit) as error:
        reporter.crash(error)
    reporter.end("finished")


async def _start_guard(terms: dict[str, Any]) -> Guard:
    budget = terms.get("budget", {})
    guard = Guard(
        terms["isPrivate"],
        budget.get("epsilon"),
        terms["fellows"],
        terms["home"],
        per=budget.get("per", "site"),
        delta=budget.get("delta"),
        whole_plan=True,
        connect=lambda words: GuardProcess([*words, "--site"]),
    )
    await guard.prepare()
    return guard


def _load(terms: dict[str, Any], reporter: _Reporter) -> ModuleType:
    path = Path(terms["folder"], terms["entry"])
    # Modules come from the approved folder, and never from that of the data.
    barred = {os.path.realpath(one) for one in (terms["data"], os.getcwd())}
    sys.path[:] = [terms["folder"], *(one for one in sys.path if os.path.realpath(one) not in barred)]
    try:
        os.chdir(terms["data"])
    except OSError:
        reporter.end("crashed", "the site cannot open its data folder")
    name = "_site_program" if path.stem in sys.modules else path.stem
    spec = importlib.util.spec_from_file_location(name, path)
    assert spec is not None and spec.loader is not None
    program = sys.modules[name] = importlib.util.module_from_spec(spec)
    try:
        spec.loader.exec_module(program)
    except BaseException as error:
        reporter.crash(error)
    if not callable(getattr(program, "train", None)):
        reporter.end("failed", f"{terms['entry']} defines no function train(task)")
    return program


if __name__ == "__main__":
    main()
