"""A tokenizer of single bytes, with the chat templates of two families."""

from tokenizers import Tokenizer, decoders, models, pre_tokenizers
from transformers import PreTrainedTokenizerFast

_TURNS = """{% for m in messages %}OPEN{{ m.role }}BREAK{{ m.content }}\
{% for call in m.tool_calls or [] %}<tool_call>{{ call.function | tojson }}</tool_call>{% endfor %}\
<|im_end|>{% endfor %}OPENassistantBREAK"""
_TOOLS = "{% if tools %}Tools: {{ tools | tojson }}{% endif %}"
TAGGED = _TOOLS + _TURNS.replace("OPEN", "<|im_start|>").replace("BREAK", "{{ '\\n' }}")
PLAIN = TAGGED.removeprefix(_TOOLS).replace("tool_call>", "call>")
LLAMA = "Environment: ipython" + _TOOLS + _TURNS.replace("tool_call>", "call>")
LLAMA = LLAMA.replace("OPEN", "<|start_header_id|>").replace("BREAK", "<|end_header_id|>{{ '\\n\\n' }}")


def byte_tokenizer(template):
    alphabet = sorted(pre_tokenizers.ByteLevel.alphabet())
    inner = Tokenizer(models.BPE({letter: at for at, letter in enumerate(alphabet)}, []))
    inner.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
    inner.decoder = decoders.ByteLevel()
    tokenizer = PreTrainedTokenizerFast(
        tokenizer_object=inner, eos_token="<|im_end|>", chat_template=template
    )
    tokenizer.add_special_tokens({"extra_special_tokens": ["<|im_start|>"]})
    tokenizer.add_tokens(["<tool_call>", "</tool_call>"])
    return tokenizer
