"""Tiny language models, whole and split over three agents."""

import importlib.util
import logging
import tempfile
import time
import unittest
from pathlib import Path

from myelin.sync import Agent

HAS_LIBRARIES = all(map(importlib.util.find_spec, ("torch", "transformers", "peft")))
if HAS_LIBRARIES:
    import torch
    import transformers
    from transformers import AutoConfig, AutoModelForCausalLM

    from myelin.language_models import load_model, serve_layers

LOOPBACK = "/ip4/127.0.0.1/tcp/0"
THIRDS = (range(0, 2), range(2, 4), range(4, 6))
POLICY = """
[roles.member]
sends = ["*"]
receives = ["*"]
capabilities = ["forward-propagation", "backpropagation"]
[roles.reader]
sends = ["*"]
receives = ["*"]
subscribes = true
capabilities = ["forward-propagation"]
[roles.least]
sends = ["mesh-services", "module-forward-layers-*"]
receives = ["mesh-services"]
capabilities = ["forward-propagation"]
[roles.mute]
sends = ["module-forward-layers-*"]
capabilities = ["forward-propagation"]
[roles.nothing]
sends = ["*"]
receives = ["*"]
subscribes = true
"""
_SIZES = {"vocab_size": 97, "hidden_size": 32, "num_hidden_layers": 6, "num_attention_heads": 4}
_TOKENS = {"bos_token_id": 1, "eos_token_id": None, "pad_token_id": 0, "initializer_range": 0.3}
_GATED = {"intermediate_size": 48, "num_key_value_heads": 2}
FAMILIES = {
    "llama": _GATED | {"attention_dropout": 0.1},
    "qwen2": _GATED | {"use_sliding_window": True, "sliding_window": 5, "max_window_layers": 3},
    "qwen3": _GATED | {"head_dim": 16, "tie_word_embeddings": True},
    "gpt2": {"scale_attn_by_inverse_layer_idx": True},
}


@unittest.skipUnless(HAS_LIBRARIES, "torch, transformers or peft is missing")
class SplitCase(unittest.TestCase):
    """Alice calls. The three servers know each other if ``are_linked``."""

    are_linked = True

    @classmethod
    def setUpClass(cls):
        torch.set_num_threads(1)
        transformers.logging.set_verbosity_error()
        transformers.logging.disable_progress_bar()
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.folder / "policy.toml").write_text(POLICY)
        cls.settings = {"access.policyFile": str(cls.folder / "policy.toml")}
        cls.alice = cls.enterClassContext(Agent(cls.folder / "alice", name="alice"))
        cls.servers = []
        for name in ("bob", "carol", "dave"):
            server = cls.enterClassContext(Agent(name=name, listen=LOOPBACK, settings=cls.settings))
            for other in [cls.alice, *(cls.servers if cls.are_linked else ())]:
                other.join(server.invite(roles=["member"]), roles=["member"])
            cls.servers.append(server)

    def saved(self, family="llama", **options):
        torch.manual_seed(1)
        config = AutoConfig.for_model(family, **_SIZES | _TOKENS | FAMILIES.get(family, {}) | options)
        folder = Path(tempfile.mkdtemp(dir=self.folder)) / family
        AutoModelForCausalLM.from_config(config).save_pretrained(folder, max_shard_size="40kB")
        return folder

    def serve(self, at, folder, layers, **options):
        return self.enterContext(serve_layers(self.servers[at], folder, layers=layers, **options))

    def both(self, folder=None, dtype=None, **options):
        """The whole model and the split one."""
        self.model = folder = folder or self.saved()
        self.stages = [self.serve(at, folder, one, dtype=dtype, **options) for at, one in enumerate(THIRDS)]
        return AutoModelForCausalLM.from_pretrained(folder, dtype=dtype), load_model(
            self.alice, folder, wait=0
        )

    def eventually(self, holds):
        until = time.monotonic() + 10
        while not holds():
            self.assertLess(time.monotonic(), until)
            time.sleep(0.02)

    def assert_freed(self):
        self.eventually(lambda: not any(one.describe()["sessions"] for one in self.stages))
        self.assertEqual([one.describe()["memoryBytes"] for one in self.stages], [0] * len(self.stages))

    def moving(self):
        return self.assertLogs("myelin", logging.WARNING)


def prompts():
    ids = torch.tensor([[0, 0, 0, 1, 5, 9, 5], [1, 7, 3, 7, 3, 7, 3]])
    return {"input_ids": ids, "attention_mask": (ids != 0).long()}
