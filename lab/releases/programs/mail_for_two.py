"""Two workers each take the next mail from a reader that they drop."""

import time

import myelin.sync
from kit import LOOPBACK, OPTIONS

with myelin.sync.Agent(name="office", listen=LOOPBACK) as office, myelin.sync.Agent() as shop:
    shop.join(office.invite())
    shop.mail("office", "task", "refund 50")
    first = office.inbox("task").next(60)
    if OPTIONS.get("releases"):
        first.release()
    time.sleep(0.5)
    second = office.inbox("task").next(1)
    if not first.is_done:
        first.ack()
    print([mail.value for mail in (first, second) if mail])
