"""A process with six projections. Each writes one row for each event, and does not look for duplicates.

After SIGUSR1, the process freezes inside its next transaction.
"""

import asyncio
import os
import signal
import sys
import time

from eventsource import DomainEvent, register_event
from eventsource.adapters.postgresql import PostgreSQLEventStore
from eventsource.adapters.sqlite import SQLiteEventStore
from sqlalchemy import text
from sqlalchemy.ext.asyncio import create_async_engine

from coordsvc.eventsource import run_projections, transaction

NAMES = [f"p{number}" for number in range(6)]
# SQLite's writers do not queue, so one that catches up can keep the others out for longer than the default 5 s.
LOCK_SECONDS = 30
freezing = []


@register_event
class Counted(DomainEvent):
    aggregate_type: str = "Counter"
    n: int


class Rows:
    def __init__(self, share):
        self.share = share

    def subscribed_to(self):
        return [Counted]

    async def handle(self, event):
        row = {"name": self.share.subscription, "n": event.n, "by": sys.argv[2], "at": time.time()}
        async with transaction(event) as connection:
            await connection.execute(text("INSERT INTO rows VALUES (:name, :n, :by, :at)"), row)
            if freezing and freezing.pop():
                os.kill(os.getpid(), signal.SIGSTOP)


def sqlite_store(path):
    return SQLiteEventStore(path, busy_timeout=LOCK_SECONDS * 1000)


async def main(database, instance_id):
    signal.signal(signal.SIGUSR1, lambda *_: freezing.append(True))
    if database.startswith("postgresql"):
        engine = create_async_engine(database)
        store = PostgreSQLEventStore(engine)
    else:
        store = sqlite_store(database)
        engine = create_async_engine(f"sqlite+aiosqlite:///{database}?timeout={LOCK_SECONDS}")
    try:
        await run_projections(dict.fromkeys(NAMES, Rows), store=store, checkpoints=engine, instance_id=instance_id)
    finally:
        await store.close()
        await engine.dispose()


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
