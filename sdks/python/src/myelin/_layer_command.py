"""The program behind ``myelin stage serve``, which the agent starts (docs/reference/shares.md#stages).

The first line of its input has the terms as JSON, and it ends when that input does. It reports with one
line of JSON on its output: ``{"serving": …}`` or ``{"error": TEXT}``."""

from __future__ import annotations

import importlib.util
import json
import os
import shlex
import sys
from typing import Any, NoReturn, TextIO

from ._agent_pipes import DOOR_SECONDS, open_reports, read_terms
from .errors import MyelinError
from .sync import Agent

_PACKAGES = ("torch", "transformers")


def main() -> NoReturn:
    reports, terms = open_reports(), read_terms()
    try:
        _serve(terms, reports)
    except (ImportError, MyelinError, OSError, ValueError) as error:
        _report(reports, {"error": str(error)})
    except Exception as error:
        sys.excepthook(type(error), error, error.__traceback__)
        _report(reports, {"error": f"{type(error).__name__}: {error}"})
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(1)


def _serve(terms: dict[str, Any], reports: TextIO) -> None:
    missing = [name for name in _PACKAGES if importlib.util.find_spec(name) is None]
    if missing:
        install = shlex.join([sys.executable, "-m", "pip", "install", *missing])
        raise ImportError(f"Python lacks {' and '.join(missing)}; use another --python, or run: {install}")
    if "threads" in terms:
        os.environ["OMP_NUM_THREADS"] = os.environ["MKL_NUM_THREADS"] = str(terms["threads"])
    serve_layers = importlib.import_module("myelin.language_models").serve_layers
    plain = ("dtype", "device", "revision", "owners")
    options: dict[str, Any] = {name: terms[name] for name in plain if name in terms}
    if "layers" in terms:
        options["layers"] = range(terms["layers"]["first"], terms["layers"]["last"] + 1)
    if "memoryBytesMax" in terms:
        options["memory_bytes_max"] = terms["memoryBytesMax"]
    # Without a door, this is a trial before the stage is stored, in an agent that no peer can reach.
    agent = Agent(socket=terms["door"], wait=DOOR_SECONDS) if "door" in terms else Agent()
    stage = serve_layers(agent.start(), terms["model"], **options)
    _report(reports, {"serving": stage.describe()})
    agent.serve_forever()


def _report(reports: TextIO, report: dict[str, Any]) -> None:
    print(json.dumps(report), file=reports, flush=True)


if __name__ == "__main__":
    main()
