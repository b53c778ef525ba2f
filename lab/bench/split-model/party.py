"""One process of a split model. It answers each line of JSON with one.

party.py stage MODEL FIRST STOP | caller MODEL | local MODEL"""

import json
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import torch

SETTINGS = {"session.sharedMemory": False, "log.level": "error"}


def memory(field: str) -> int:
    lines = Path("/proc/self/status").read_text().splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith(field))


def generating(model: Any, name: str) -> Callable[..., list[int]]:
    from transformers import AutoTokenizer

    tokenizer = AutoTokenizer.from_pretrained(name)

    def generate(question: str, tokens: int, killed: list[int] | None = None) -> list[int]:
        """``killed`` is a process, and the token before which it is killed."""
        chat = [{"role": "user", "content": question}]
        inputs = tokenizer.apply_chat_template(chat, add_generation_prompt=True, return_tensors="pt")
        prompt = inputs["input_ids"].shape[1]

        def kill(ids: torch.Tensor, scores: torch.Tensor) -> torch.Tensor:
            if killed and ids.shape[1] == prompt + killed[1]:
                os.kill(killed[0], signal.SIGKILL)
            return scores

        lengths = {"max_new_tokens": tokens, "min_new_tokens": tokens}
        return model.generate(**inputs, **lengths, do_sample=False, logits_processor=[kill])[0].tolist()

    return generate


def main(role: str, name: str, *layers: str) -> None:
    torch.set_num_threads(1)
    torch.ones(64, 64) @ torch.ones(64, 64)
    idle = memory("VmRSS")
    import transformers.models.llama.modeling_llama
    from myelin.language_models import load_model, route_of, serve_layers
    from myelin.sync import Agent

    transformers.logging.disable_progress_bar()
    imported, dtype = memory("VmRSS"), os.environ.get("SPLIT_DTYPE", "float32")
    calls: dict[str, Callable[..., Any]] = {"memory": lambda: [idle, imported, memory("VmHWM")]}
    if role == "local":
        model = transformers.AutoModelForCausalLM.from_pretrained(name, dtype=dtype)
        calls |= {"generate": generating(model, name)}
    else:
        agent = Agent(listen="/ip4/127.0.0.1/tcp/0", settings=SETTINGS).start()

        def load() -> list[str]:
            model = load_model(agent, name)
            calls["generate"] = generating(model, name)
            return [hop.agent for hop in route_of(model)]

        calls |= {"address": lambda: agent.addresses[0], "load": load}
        calls["trust"] = lambda address: agent.call("trust-add", agent=address, roles=["member"])
    if role == "stage":
        serve_layers(agent, name, layers=range(*map(int, layers)), dtype=dtype)
    for line in sys.stdin:
        call, *arguments = json.loads(line)
        print(json.dumps(calls[call](*arguments)), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
