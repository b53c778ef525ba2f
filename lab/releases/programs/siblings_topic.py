"""Two programs share the agent of a home, and one publishes what the other subscribes to."""

import myelin.sync

with myelin.sync.Agent("office") as first, myelin.sync.Agent("office") as second:
    _orders = second.subscribe("orders/*")
    print("delivered", first.publish("orders/paid", "7", if_unheard="ignore"))
