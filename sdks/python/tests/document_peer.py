"""Edits the document "plan" at the agent of a home, for documents.e2e.test.ts."""

import json
import sys

from pycrdt import Array, Text

from myelin.documents import open_document
from myelin.sync import Agent

with Agent(sys.argv[1]) as agent, open_document(agent.vault.open("project"), "plan") as plan:
    text, steps = plan.doc.get("text", type=Text), plan.doc.get("steps", type=Array)
    for line in sys.stdin:
        word = line.strip()
        if word == "edit":
            text.insert(len(text), " 🐍" + "y" * 600_000)
            steps.append({"by": "python"})
            plan.save()
        elif word == "snapshot":
            plan.snapshot()
        else:
            plan.refresh()
        print(json.dumps({"text": str(text), "steps": steps.to_py()}), flush=True)
