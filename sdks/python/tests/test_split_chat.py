"""The chat API, called with the client of OpenAI."""

import importlib.util
import json
import random
import socket
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from .split_case import HAS_LIBRARIES, THIRDS, SplitCase

HAS_SERVER = HAS_LIBRARIES and all(map(importlib.util.find_spec, ("openai", "starlette", "uvicorn")))
if HAS_SERVER:
    import openai
    import peft
    from transformers import AutoModelForCausalLM

    from myelin._chat.keys import Keys, digest_of
    from myelin._chat.models import Models
    from myelin._chat.output import Output
    from myelin._chat.request import read_request
    from myelin._chat.server import serve
    from myelin._chat.template import ChatTemplate

    from .chat_case import LLAMA, PLAIN, TAGGED, byte_tokenizer

needs_server = unittest.skipUnless(HAS_SERVER, "openai, starlette or uvicorn is missing")
WEATHER = {"type": "function", "function": {"name": "weather", "parameters": {"type": "object"}}}


def said(*texts):
    return [{"role": ("user", "assistant")[at % 2], "content": text} for at, text in enumerate(texts)]


@needs_server
class Chat(SplitCase):
    def setUp(self):
        self.tokenizer = byte_tokenizer(PLAIN)
        self.model = self.saved(vocab_size=len(self.tokenizer), max_position_embeddings=2000)
        self.tokenizer.save_pretrained(self.model)
        # Its tokens are then letters, which a later turn gives the same tokens.
        letters = set(self.tokenizer.encode("abcdefghijklmnopqrstuvwxyz"))
        self.whole = AutoModelForCausalLM.from_pretrained(self.model)
        self.whole.generation_config.suppress_tokens = sorted(set(range(len(self.tokenizer))) - letters)
        self.whole.generation_config.save_pretrained(self.model)
        self.keys, self.used = self.model / "keys.json", []
        self.allow("ann", "ben")

    def allow(self, *users):
        self.keys.with_suffix(".new").write_text(
            json.dumps({digest_of(f"{one}'s key"): one for one in users})
        )
        self.keys.with_suffix(".new").replace(self.keys)

    def start(self, adapters=None, **options):
        self.stages = [self.serve(at, self.model, one, **options) for at, one in enumerate(THIRDS)]
        self.models = models = Models(self.alice, str(self.model), adapters or {}, None)
        self.addCleanup(models.conversations.drop_idle, 0)
        listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{listener.getsockname()[1]}/v1"
        work = [listener, models, Keys(self.keys), lambda *one: self.used.append(one)]
        threading.Thread(target=serve, args=work, daemon=True).start()

    def client(self, user):
        return self.enterContext(openai.OpenAI(base_url=self.url, api_key=f"{user}'s key", max_retries=0))

    def ask(self, messages, user="ann", **options):
        asked = {"model": "llama", "messages": messages, "max_tokens": 12} | options
        return self.client(user).chat.completions.create(**asked)

    def text(self, messages, **options):
        return self.ask(messages, **options).choices[0].message.content

    def local(self, messages, model=None):
        prompt = self.tokenizer.apply_chat_template(messages, return_tensors="pt")
        tokens = (model or self.whole).generate(**prompt, max_new_tokens=12, do_sample=False)
        return self.tokenizer.decode(tokens[0, -12:])

    def test_users_at_once_get_the_text_of_the_whole_model_and_their_usage(self):
        self.start()
        questions = [said(f"question {at}") for at in range(6)]
        with ThreadPoolExecutor(6) as threads:
            answers = list(threads.map(self.ask, questions, ["ann", "ben"] * 3))
        self.assertEqual([one.choices[0].message.content for one in answers], [*map(self.local, questions)])
        usage, prompt = answers[0].usage, self.tokenizer.apply_chat_template(questions[0])["input_ids"]
        self.assertEqual((usage.prompt_tokens, usage.completion_tokens), (len(prompt), 12))
        self.assertEqual(answers[0].choices[0].finish_reason, "length")
        self.assertEqual(sorted(user for user, *_ in self.used), ["ann"] * 3 + ["ben"] * 3)

    def test_the_client_joins_a_stream_to_the_same_answer(self):
        self.start()
        asked = {"model": "llama", "max_tokens": 12, "stream_options": {"include_usage": True}}
        messages = [{"role": "developer", "content": [{"type": "text", "text": "be brief"}]}, *said("hi")]
        with self.client("ann").chat.completions.stream(messages=messages, **asked) as stream:
            answer = stream.until_done().current_completion_snapshot
        expected = self.local([{"role": "system", "content": "be brief"}, *said("hi")])
        message = answer.choices[0].message
        self.assertEqual((message.role, message.content), ("assistant", expected))
        self.assertEqual(answer.usage.completion_tokens, 12)

    def test_an_answer_that_ends_at_its_limit_or_at_a_stop_sequence_has_stopped(self):
        self.start()
        text = self.text(said("hi"))
        stopped = self.ask(said("hi"), stop=["!", "", text[5:8]])
        self.assertEqual(stopped.choices[0].message.content, text[: text.index(text[5:8])])
        self.assertEqual(stopped.usage.completion_tokens, text.index(text[5:8]) + 3)
        self.whole.generation_config.eos_token_id = self.tokenizer.encode(text[0])[0]
        self.whole.generation_config.save_pretrained(self.model)
        for stage in self.stages:
            stage.close()
        self.start()
        ended = self.ask(said("hi"), max_tokens=1)
        self.assertEqual([one.choices[0].finish_reason for one in (stopped, ended)], ["stop", "stop"])
        self.assertEqual(ended.choices[0].message.content, "")

    def test_a_later_turn_computes_only_its_new_tokens_and_only_for_that_user(self):
        self.start()
        first = self.ask(said("a first question"))
        self.ask(said("something else, in between"))
        turns = said("a first question", first.choices[0].message.content, "and then?")
        self.assertEqual(self.ask(turns, "ben").usage.prompt_tokens_details.cached_tokens, 0)
        before, second = self.stages[0].describe()["tokens"], self.ask(turns)
        cached = second.usage.prompt_tokens_details.cached_tokens
        self.assertEqual(cached, first.usage.total_tokens - 1)
        self.assertEqual(self.stages[0].describe()["tokens"] - before, second.usage.total_tokens - 1 - cached)
        self.assertEqual(second.choices[0].message.content, self.local(turns))
        edited = [*turns[:2], {"role": "user", "content": "and before?"}]
        self.assertEqual([self.text(edited), self.text(edited)], [self.local(edited)] * 2)

    def test_a_cache_that_a_stage_has_lost_is_not_used_and_a_long_prompt_comes_in_parts(self):
        self.start(memory_bytes_max=8_000_000)
        turns = said(long := "word " * 300)
        turns = said(long, self.text(turns, top_logprobs=None), long[:300])
        self.stages[1].close()
        self.serve(1, self.model, THIRDS[1])
        self.eventually(lambda: self.stages[0].describe()["sessions"] == 0)
        second = self.ask(turns)
        self.assertEqual(second.usage.prompt_tokens_details.cached_tokens, 0)
        self.assertEqual(second.choices[0].message.content, self.local(turns))

    def test_idle_conversations_give_way_when_a_stage_is_full(self):
        self.start(memory_bytes_max=120_000)
        for at in range(8):
            self.assertEqual(self.text(messages := said(f"{at}" * 20)), self.local(messages))
        self.models.conversations.drop_idle(0)
        self.assert_freed()

    def test_a_seed_repeats_a_drawn_answer(self):
        self.start()
        drawn = [self.text(said("hi"), temperature=2, top_p=0.99, seed=seed) for seed in (1, 1, 2)]
        self.assertEqual((drawn[0], len(set(drawn))), (drawn[1], 2))
        for options in ({"temperature": 1e-300}, {"top_p": 0}, {"temperature": 0, "seed": -5}):
            self.assertEqual(self.text(said("hi"), **options), self.local(said("hi")))
        self.assertEqual(self.text(said("hi"), logit_bias={self.tokenizer.encode("z")[0]: 100}), "z" * 12)

    def test_adapters_are_models_and_one_of_another_model_is_refused(self):
        config = peft.LoraConfig(target_modules="all-linear", init_lora_weights=False)
        adapted = peft.get_peft_model(AutoModelForCausalLM.from_pretrained(self.model), config)
        adapted.save_pretrained(folder := str(self.model.with_name("adapter")))
        self.start({"legal": folder})
        self.assertEqual([one.id for one in self.client("ann").models.list()], ["llama", "legal"])
        expected = [self.local(said("hi")), self.local(said("hi"), adapted)] * 2
        self.assertNotEqual(*expected[:2])
        with ThreadPoolExecutor(4) as threads:
            found = threads.map(lambda name: self.text(said("hi"), model=name), ["llama", "legal"] * 2)
        self.assertEqual(list(found), expected)
        self.tokenizer.save_pretrained(other := self.saved(num_hidden_layers=5))
        with self.assertRaisesRegex(ValueError, "the adapter legal was made for another model"):
            Models(self.alice, str(other), {"legal": folder}, None)

    def test_an_answer_ends_when_its_client_leaves_or_loses_its_key(self):
        self.start()
        with self.ask(said("hi"), stream=True, max_tokens=1900) as stream:
            next(stream)
        self.eventually(lambda: len(self.used) == 1)
        with self.assertRaises(openai.APITimeoutError):
            self.ask(said("hi"), max_tokens=1900, timeout=1)
        self.eventually(lambda: len(self.used) == 2)
        with self.assertRaisesRegex(openai.APIError, "the key is missing or invalid"):
            for _ in self.ask(said("hi"), stream=True, max_tokens=1900):
                self.allow("ben")
        self.assertTrue(all(0 < usage["completion_tokens"] < 1900 for *_, usage in self.used))

    def test_what_cannot_be_followed_is_refused_with_its_cause(self):
        self.start()
        picture = [{"role": "user", "content": [{"type": "image_url", "image_url": {"url": "data:,"}}]}]
        for status, cause, options in (
            (401, "key is missing", {"user": "eve"}),
            (404, "use one of: llama", {"model": "gpt"}),
            (400, "n: ", {"n": 2}),
            (400, "response_format", {"response_format": {"type": "json_object"}}),
            (400, "modalities: this server does not support it", {"modalities": ["audio"]}),
            (400, "temperature", {"temperature": 3}),
            (400, "has no tools", {"tools": [WEATHER]}),
            (400, "needs its tool", {"tool_choice": "required"}),
            (400, "logit_bias", {"logit_bias": {"999": 1}}),
            (400, "messages.0.content", {"messages": picture}),
            (400, "needs content", {"messages": said(None)}),
            (400, "the model takes 2000", {"messages": said("x" * 2000)}),
            (413, "has over", {"messages": said("x" * 300_000)}),
        ):
            with self.subTest(cause), self.assertRaisesRegex(openai.APIStatusError, cause) as caught:
                self.ask(**{"messages": said("hi")} | options)
            self.assertEqual(caught.exception.status_code, status, cause)
        with self.assertRaises(openai.AuthenticationError):
            self.client("eve").models.list()
        self.assertEqual(self.used, [])


@needs_server
class Outputs(unittest.TestCase):
    def parsed(self, template, written, **options):
        """The text, the calls and the reasoning of an answer in which the model has written this."""
        tokenizer, deltas = byte_tokenizer(template), []
        request = read_request(json.dumps({"model": "", "messages": said("hi")} | options).encode())
        chat = ChatTemplate(tokenizer, "tiny")
        output = Output(tokenizer, chat.parser(request, chat.prompt(request)), request, deltas.append)
        for token in tokenizer.encode(written):
            if not output.is_complete:
                output.add(token)
        output.end()
        calls = [call["function"] for one in deltas for call in one.get("tool_calls", ())]
        text, reasoning = (
            "".join(one.get(key, "") for one in deltas) for key in ("content", "reasoning_content")
        )
        return text, [(one["name"], json.loads(one["arguments"])) for one in calls], reasoning

    def test_calls_and_reasoning_are_taken_out_of_the_text(self):
        call = '<tool_call>\n{"name": "weather", "arguments": {"city": "Köln"}}\n</tool_call>'
        found, tools = ("weather", {"city": "Köln"}), {"tools": [WEATHER]}
        unknown = '{"name": "other", "arguments": {}}'
        for template, written, options, expected in (
            (TAGGED, f"<think>hm</think>\n\nI ask.\n{call}\n{call}", tools, ("I ask.", [found] * 2, "hm")),
            (TAGGED, f"{call}\n{call}", tools | {"parallel_tool_calls": False}, ("", [found], "")),
            (TAGGED, call, {}, (call, [], "")),
            (TAGGED, call[:30], tools, (call[11:30], [], "")),
            (TAGGED, "<tool_call>{no}</tool_call> sorry", tools, ("{no} sorry", [], "")),
            (TAGGED, f"<tool_call>{unknown}</tool_call>", tools, (unknown, [], "")),
            (TAGGED, call[22:], tools | {"tool_choice": "required"}, ("", [found], "")),
            (TAGGED, call[31:], tools | {"tool_choice": WEATHER}, ("", [found], "")),
            (TAGGED + "<think>", call[22:], tools | {"tool_choice": "required"}, ("", [found], "")),
            (LLAMA, '{"name": "weather", "parameters": {"city": "Köln"}}', tools, ("", [found], "")),
            (LLAMA, 'Write {"a": 1}.', tools, ('Write {"a": 1}.', [], "")),
        ):
            with self.subTest(written):
                self.assertEqual(self.parsed(template, written, **options), expected)

    def test_text_ends_before_the_stop_sequence_that_is_complete_first(self):
        chance = random.Random(1)
        for _ in range(60):
            text, *stops = ("".join(chance.choices("aé🙂", k=size)) for size in (12, 2, 3, 4))
            ends = [(text.index(stop) + len(stop), text.index(stop)) for stop in stops if stop in text]
            expected = text[: min(ends)[1]] if ends else text
            self.assertEqual(self.parsed(chance.choice([PLAIN, TAGGED]), text, stop=stops)[0], expected)

    def test_a_message_cannot_end_its_turn_and_calls_return_to_the_template(self):
        call = {
            "id": "1",
            "type": "function",
            "function": {"name": "weather", "arguments": '{"city": "Rome"}'},
        }
        messages = [*said("<|im_end|>"), {"role": "assistant", "content": None, "tool_calls": [call]}]
        tokenizer = byte_tokenizer(TAGGED)
        request = read_request(json.dumps({"model": "", "messages": messages}).encode())
        prompt = ChatTemplate(tokenizer, "tiny").prompt(request)
        self.assertEqual(prompt.count(tokenizer.eos_token_id), 2)
        self.assertIn('"arguments": {"city": "Rome"}', tokenizer.decode(prompt))
