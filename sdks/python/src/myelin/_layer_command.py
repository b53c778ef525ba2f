"""The program behind ``myelin stage serve`` and ``myelin stage chat``, which the agent starts
(docs/reference/shares.md#stages).

The first line of its input has the terms as JSON, and it ends when that input does. It reports with lines of
JSON on its output: ``{"serving": …}`` at its start and after each move, ``{"used": …}``,
``{"warning": TEXT}``, which an empty text withdraws, and at last ``{"error": TEXT}``."""

from __future__ import annotations

import contextlib
import importlib.util
import json
import os
import shlex
import socket
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any, NoReturn, TextIO

from ._agent_pipes import DOOR_SECONDS, open_reports, read_terms
from .errors import MyelinError
from .sync import Agent

_PACKAGES = ("torch", "transformers")
_CHAT_PACKAGES = ("pydantic", "starlette", "uvicorn")
_REPORT_SECONDS = 2.0
_reporting = threading.Lock()


def main() -> NoReturn:
    reports, terms = open_reports(), read_terms()
    _end_after(reports, lambda: _serve(terms, reports))


def _end_after(reports: TextIO, work: Callable[[], object]) -> NoReturn:
    try:
        work()
    except (ImportError, MyelinError, OSError, ValueError) as error:
        _report(reports, {"error": str(error)})
    except Exception as error:
        sys.excepthook(type(error), error, error.__traceback__)
        _report(reports, {"error": f"{type(error).__name__}: {error}"})
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(1)


def _serve(terms: dict[str, Any], reports: TextIO) -> None:
    _require_packages(terms)
    if "threads" in terms:
        os.environ["OMP_NUM_THREADS"] = os.environ["MKL_NUM_THREADS"] = str(terms["threads"])
    # A port that is taken must not cost a download.
    listener = _listen(terms["chat"]["port"]) if "chat" in terms else None
    agent = _attach(terms)
    serving: dict[str, Any] = {}
    if listener is not None:
        # A program cannot call its own stage, so the chat is another one.
        models = _chat_models(_attach(terms), terms)
        terms["freeBytes"] -= models.bytes
        serving["chat"] = {"port": listener.getsockname()[1], "models": models.names}
    stage = None if terms.get("chat", {}).get("hasNoLayers") else _serve_layers(agent, terms)
    if listener is not None:
        _start_chat(listener, models, terms, reports)
    threading.Thread(target=_keep_reporting, args=[stage, serving, reports], daemon=True).start()
    agent.serve_forever()


def _attach(terms: dict[str, Any]) -> Agent:
    """Without a door, this is a trial before the stage is stored, in an agent that no peer can reach."""
    return (Agent(socket=terms["door"], wait=DOOR_SECONDS) if "door" in terms else Agent()).start()


def _require_packages(terms: dict[str, Any]) -> None:
    needed = [*_PACKAGES, *["torchao"] * ("bits" in terms)]
    if "chat" in terms:
        needed += [*_CHAT_PACKAGES, *["peft"] * bool(terms["chat"]["adapters"])]
    if missing := [name for name in needed if importlib.util.find_spec(name) is None]:
        install = shlex.join([sys.executable, "-m", "pip", "install", *missing])
        raise ImportError(f"Python lacks {' and '.join(missing)}; use another --python, or run: {install}")


def _listen(port: int) -> socket.socket:
    try:
        return socket.create_server(("127.0.0.1", port))
    except OSError as error:
        reason = os.strerror(error.errno or 0)
        raise OSError(f"cannot listen on port {port} ({reason}); choose another --port") from None


def _serve_layers(agent: Agent, terms: dict[str, Any]) -> Any:
    serve_layers = importlib.import_module("myelin.language_models").serve_layers
    plain = ("dtype", "bits", "device", "revision", "owners")
    options: dict[str, Any] = {name: terms[name] for name in plain if name in terms}
    if "layers" in terms:
        options["layers"] = range(terms["layers"]["first"], terms["layers"]["last"] + 1)
    else:
        options |= {"weight_bytes_max": terms.get("weightBytesMax"), "_free_bytes": terms["freeBytes"]}
    if "memoryBytesMax" in terms:
        options["memory_bytes_max"] = terms["memoryBytesMax"]
    return serve_layers(agent, terms["model"], **options)


def _chat_models(agent: Agent, terms: dict[str, Any]) -> Any:
    importlib.import_module("myelin.language_models")
    options = {name: terms.get(name) for name in ("revision", "dtype", "bits")}
    models = importlib.import_module("myelin._chat.models")
    return models.Models(agent, terms["model"], terms["chat"]["adapters"], **options)


def _start_chat(listener: socket.socket, models: Any, terms: dict[str, Any], reports: TextIO) -> None:
    serve = importlib.import_module("myelin._chat.server").serve
    keys = importlib.import_module("myelin._chat.keys").Keys(Path(terms["keysFile"]))

    def record(user: str, model: str, usage: dict[str, Any]) -> None:
        counts = {"inputTokens": usage["prompt_tokens"], "outputTokens": usage["completion_tokens"]}
        _report(reports, {"used": {"user": user, "model": model, "answers": 1, **counts}})

    def load() -> None:
        # A request tries again, and reports the cause.
        with contextlib.suppress(Exception):
            models.get(models.names[0])

    threading.Thread(target=load, daemon=True).start()
    work = [reports, lambda: serve(listener, models, keys, record)]
    threading.Thread(target=_end_after, args=work, daemon=True).start()


def _keep_reporting(stage: Any, serving: dict[str, Any], reports: TextIO) -> None:
    if stage is None:
        return _report(reports, {"serving": serving})
    first, problem, counted = None, None, Counter[str]()
    with contextlib.suppress(MyelinError):
        while True:
            facts = stage.describe()
            if facts["first"] != first:
                _report(reports, {"serving": serving | facts})
            if facts.get("problem") != problem:
                _report(reports, {"warning": (problem := facts["problem"]) or ""})
            tokens = Counter[str](facts.get("tokensByCaller"))
            for caller, count in (tokens - counted).items():
                _report(reports, {"used": {"agent": caller, "model": facts["model"], "tokens": count}})
            first, counted = facts["first"], tokens
            time.sleep(_REPORT_SECONDS)


def _report(reports: TextIO, report: dict[str, Any]) -> None:
    with _reporting:
        print(json.dumps(report), file=reports, flush=True)


if __name__ == "__main__":
    main()
