"""A loop looks at a mail and leaves, and a later reader expects that mail."""
# since: 4a23c4cd

import myelin.sync
from kit import LOOPBACK, OPTIONS

with myelin.sync.Agent(name="office", listen=LOOPBACK) as office, myelin.sync.Agent() as shop:
    shop.join(office.invite())
    shop.mail("office", "task", "refund 50")
    for mail in office.inbox("task"):
        if OPTIONS.get("releases"):
            mail.release()
        break
    again = office.inbox("task").next(2)
    print(again and again.value)
