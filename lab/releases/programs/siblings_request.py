"""Two programs share the agent of a home, and one sends a request and a mail to the other."""

import myelin
import myelin.sync

with myelin.sync.Agent("office") as first, myelin.sync.Agent("office") as second:
    second.handle("task", lambda _message: "done")
    for call in (first.request, first.mail):
        try:
            call(first.id, "task", "7")
            print("arrived")
        except myelin.MyelinError as error:
            print(error.code)
