"""The commands of sdks/compliance that use the typed methods."""

import json


class Typed:
    def __init__(self, methods):
        self.methods = methods

    async def vault_open(self, vault):
        return (await self.methods.vault_open(vault=vault))["name"]

    async def vault_set(self, vault, key, text):
        await self.methods.vault_set(vault=vault, key=key, value=json.loads(text))

    async def vault_get(self, vault, key):
        entry = await self.methods.vault_get(vault=vault, key=key)
        return "value" in entry and json.dumps(entry["value"], separators=(",", ":"))

    async def vault_watch(self, vault):
        self.changes = await self.methods.vault_changes(vault=vault)

    async def vault_next(self):
        change = await anext(self.changes)
        return f"{change['kind']} {change['key']}"

    async def vault_move(self, vault, source, target):
        async with await self.methods.vault_transaction(vault=vault) as turn:
            number = (await anext(turn))["transaction"]
            entry = await self.methods.vault_get(vault=vault, key=source, transaction=number)
            changes = [{"kind": "delete", "key": source}, {"kind": "set", "key": target, **entry}]
            await self.methods.vault_commit(vault=vault, transaction=number, changes=changes)

    async def cluster_put(self, key, revision, text):
        written = await self.methods.cluster_put(key=key, value=text.encode(), if_=int(revision))
        return json.dumps(written["isDone"])

    async def cluster_get(self, key):
        return (await self.methods.cluster_get(key=key)).get("value", b"").decode()

    async def lock(self, key, ms):
        self.held = await anext(await self.methods.cluster_lock(key=key, timeout_ms=int(ms)))
        return json.dumps(self.held["fence"] > 0)

    async def unlock(self):
        return json.dumps((await self.methods.cluster_unlock(lock=self.held["lock"]))["wasHeld"])

    async def claim(self, name):
        return json.dumps((await self.methods.claim_take(name=name))["isOwn"])

    async def limit(self, queue, starts):
        await self.methods.job_limit(queue=queue, limit={"starts": int(starts), "periodMs": 1000})
        queues = (await self.methods.job_queues())["queues"]
        return next(one["rateLimit"]["starts"] for one in queues if one["queue"] == queue)
