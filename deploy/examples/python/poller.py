"""Polls each row of the table `tenants (id, url)` in the SQLite file DB. Start it as often as you like.

Run `poller.py sync` after the table has changed. Only the tenants that were added, changed or removed are affected.
"""

import asyncio
import contextlib
import os
import sqlite3
import sys

import coordsvc


async def poll(share: coordsvc.Share) -> None:
    while True:
        print("polling", share.subscription, "at", share.config["url"], flush=True)
        share.progress(behind=0)
        await asyncio.sleep(10)


def tenants() -> dict[str, object]:
    with contextlib.closing(sqlite3.connect(os.environ["DB"])) as db:
        return {f"tenant-{key}": {"url": url} for key, url in db.execute("SELECT id, url FROM tenants")}


if sys.argv[1:] == ["sync"]:
    print(coordsvc.sync("tenant-{..}", tenants(), group="pollers"))
else:
    coordsvc.run(poll, "tenant-{..}", group="pollers")
