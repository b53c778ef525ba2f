"""Plain steps under gather share a connection to SQLite, which belongs to one thread."""

import asyncio
import sqlite3

from kit import run_job


async def handler(job):
    store = sqlite3.connect(":memory:")
    store.execute("create table seat (number)")

    def reserve(number):
        store.execute("insert into seat values (?)", [number])

    await asyncio.gather(job.step("first", reserve, 1), job.step("second", reserve, 2))
    return store.execute("select count(*) from seat").fetchone()[0]


run_job(handler, attempts=1)
