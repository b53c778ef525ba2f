"""Prints the greedy answers of a whole model as JSON: whole_model.py MODEL TOKENS QUESTION..."""

import json
import sys

from transformers import AutoModelForCausalLM, AutoTokenizer


def main(name: str, tokens: str, *questions: str) -> None:
    tokenizer = AutoTokenizer.from_pretrained(name)
    model = AutoModelForCausalLM.from_pretrained(name, dtype="float32")
    answers = []
    for question in questions:
        messages = [{"role": "user", "content": question}]
        prompt = tokenizer.apply_chat_template(messages, add_generation_prompt=True, return_tensors="pt")
        output = model.generate(**prompt, do_sample=False, max_new_tokens=int(tokens))
        new = output[0, prompt["input_ids"].shape[1] :]
        answers.append([tokenizer.decode(new, skip_special_tokens=True), len(new)])
    print(json.dumps(answers))


if __name__ == "__main__":
    main(*sys.argv[1:])
