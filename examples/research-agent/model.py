"""A stand-in for a language model that runs on this machine, with fixed answers."""


def explain(topic: str) -> str:
    return f"A note on {topic}."
