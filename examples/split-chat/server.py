"""Serves a split model by OpenAI's chat completions API, on loopback: python server.py [MODEL] [PORT]"""

import json
import select
import sys
import threading
import time
import uuid
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from myelin.language_models import load_model
from myelin.sync import Agent
from transformers import AutoTokenizer, TextStreamer

KNOWN = {"model", "messages", "max_tokens", "max_completion_tokens", "temperature", "top_p"}
KNOWN |= {"stream", "stream_options", "user"}
DEFAULTS = {"n": 1, "frequency_penalty": 0, "presence_penalty": 0, "logprobs": False, "tools": [], "stop": []}

name = sys.argv[1] if len(sys.argv) > 1 else "HuggingFaceTB/SmolLM2-135M-Instruct"
port = int(sys.argv[2]) if len(sys.argv) > 2 else 8000
tokenizer = AutoTokenizer.from_pretrained(name)
model = load_model(Agent(attach=True, reconnect=True).start(), name)
one_at_a_time = threading.Lock()


class Pieces(TextStreamer):
    def __init__(self, take: Callable[[str], None]) -> None:
        super().__init__(tokenizer, skip_prompt=True, skip_special_tokens=True)
        self.take = take

    def on_finalized_text(self, text: str, stream_end: bool = False) -> None:
        if text:
            self.take(text)


def generation_options(asked: dict[str, Any]) -> dict[str, Any]:
    """Translates a request into the arguments of ``generate``."""
    asked = {key: value for key, value in asked.items() if value is not None}
    for key in asked.keys() - KNOWN:
        if key not in DEFAULTS or asked[key] != DEFAULTS[key]:
            raise ValueError(f"this server does not support {key}")
    for message in asked["messages"]:
        if not isinstance(message["content"], str):
            message["content"] = "".join(part["text"] for part in message["content"])
    prompt = tokenizer.apply_chat_template(
        asked["messages"], add_generation_prompt=True, return_dict=True, return_tensors="pt"
    )
    room = model.config.max_position_embeddings - prompt["input_ids"].shape[1]
    tokens = min(room, int(asked.get("max_completion_tokens") or asked.get("max_tokens") or room))
    if tokens < 1:
        raise ValueError("there is no room for an answer")
    temperature, top_p = float(asked.get("temperature", 1)), float(asked.get("top_p", 1))
    if not (0 <= temperature <= 2 and 0 <= top_p <= 1):
        raise ValueError("temperature must be from 0 to 2, and top_p from 0 to 1")
    sampling = {"temperature": temperature, "top_p": top_p, "top_k": 0} if temperature else {}
    return {**prompt, **sampling, "do_sample": bool(sampling), "max_new_tokens": tokens}


class Chat(BaseHTTPRequestHandler):
    timeout = 60
    is_streaming = False

    def do_POST(self) -> None:
        # A web page can send requests to loopback too, and its browser then names it in Origin.
        if self.path != "/v1/chat/completions" or "Origin" in self.headers:
            return self.fail(404, "there is only POST /v1/chat/completions, and not for web pages")
        try:
            asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            options = generation_options(asked)
        except Exception as error:
            return self.fail(400, f"the request is invalid: {error!r}")
        try:
            self.complete(asked, options)
        except Exception as error:
            if not self.has_left():
                self.fail(503, str(error))

    def complete(self, asked: dict[str, Any], options: dict[str, Any]) -> None:
        head = {"id": f"chatcmpl-{uuid.uuid4().hex}", "created": int(time.time()), "model": name}
        chunk = {**head, "object": "chat.completion.chunk"}

        def send_delta(delta: dict[str, str], finish: str | None = None) -> None:
            if not self.has_left():
                choice = {"index": 0, "delta": {"role": "assistant", **delta}, "finish_reason": finish}
                self.send_event(json.dumps({**chunk, "choices": [choice]}))

        streamer = Pieces(lambda text: send_delta({"content": text})) if asked.get("stream") else None
        with one_at_a_time:
            output = model.generate(**options, streamer=streamer, stopping_criteria=[self.has_left])
        read = options["input_ids"].shape[1]
        new = output[0, read:]
        if self.has_left():
            return print(f"the client has left after {len(new)} tokens", flush=True)
        usage = {"prompt_tokens": read, "completion_tokens": len(new), "total_tokens": read + len(new)}
        finish = "length" if len(new) == options["max_new_tokens"] else "stop"
        if streamer is None:
            message = {"role": "assistant", "content": tokenizer.decode(new, skip_special_tokens=True)}
            choices = [{"index": 0, "message": message, "finish_reason": finish}]
            return self.send_json(
                200, {**head, "object": "chat.completion", "choices": choices, "usage": usage}
            )
        send_delta({}, finish)
        if (asked.get("stream_options") or {}).get("include_usage"):
            self.send_event(json.dumps({**chunk, "choices": [], "usage": usage}))
        self.send_event("[DONE]")

    def has_left(self, *_: object, **__: object) -> bool:
        """A client sends nothing after its request, so a socket that can be read has been closed."""
        return bool(select.select([self.connection], [], [], 0)[0])

    def fail(self, status: int, message: str) -> None:
        body = {"error": {"message": message}}
        if self.is_streaming:
            self.send_event(json.dumps(body))
        else:
            self.send_json(status, body)

    def send_json(self, status: int, body: dict[str, Any]) -> None:
        self.begin(status, "application/json")
        self.wfile.write(json.dumps(body).encode())

    def send_event(self, data: str) -> None:
        if not self.is_streaming:
            self.is_streaming = True
            self.begin(200, "text/event-stream")
        self.wfile.write(f"data: {data}\n\n".encode())

    def begin(self, status: int, content_type: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.end_headers()


with ThreadingHTTPServer(("127.0.0.1", port), Chat) as server:
    print(f"listening on http://127.0.0.1:{server.server_port}/v1", flush=True)
    server.serve_forever()
