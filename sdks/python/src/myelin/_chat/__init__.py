"""OpenAI's chat API over a split language model, for ``myelin stage chat``."""
