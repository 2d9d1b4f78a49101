"""run_projections and the guide's SQL on a real PostgreSQL."""

import asyncio
import contextlib
import os
import random
import re
import signal
import time
import uuid

import asyncpg
import pytest
from conftest import PACKAGE, PATIENCE, soon, timeout_of, within
from eventsource.adapters.postgresql import PostgreSQLEventStore
from eventsource.adapters.sql.schemas import get_all_schemas
from eventsource.domain import StreamId
from eventsource.ports import ExpectedVersion
from projector import NAMES, Counted
from sqlalchemy.ext.asyncio import create_async_engine

ROOT = (PACKAGE / "../..").resolve()


class Database:
    def __init__(self, server, connection):
        self.url, self.connection, self.count = "postgresql+asyncpg" + server, connection, 0
        self.store = PostgreSQLEventStore(create_async_engine(self.url), owns_engine=True)

    async def append(self, count=1):
        stream, first = StreamId(uuid.uuid4(), "Counter"), self.count
        self.count += count
        events = [Counted(aggregate_id=stream.aggregate_id, n=first + n) for n in range(count)]
        await self.store.append(stream, events, ExpectedVersion.any_())

    @contextlib.asynccontextmanager
    async def four_writers(self):
        """A trigger slows some rows, so that the appends overlap on any machine."""
        await self.before_each_event("PERFORM pg_sleep(CASE WHEN random() < 0.3 THEN 0.2 ELSE 0 END)")

        async def write(seeded):
            while not stop.is_set():
                await self.append(seeded.randint(1, 3))
                await asyncio.sleep(seeded.uniform(0.1, 0.5))

        stop = asyncio.Event()
        writing = asyncio.gather(*(write(random.Random(seed)) for seed in range(4)))
        try:
            yield
        finally:
            stop.set()
            await writing

    async def before_each_event(self, statement):
        await self.connection.execute(f"""
            CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {statement}; RETURN NEW; END $$;
            CREATE TRIGGER slow BEFORE INSERT ON events FOR EACH ROW EXECUTE FUNCTION slow()""")

    async def until(self, condition, *args):
        async with asyncio.timeout(PATIENCE):
            while not await self.connection.fetchval(f"SELECT {condition}", *args):  # noqa: ASYNC110
                await asyncio.sleep(0.02)

    async def all_work_after(self, instant, names, but=""):
        sql = "count(DISTINCT name) = cardinality($2::text[]) FROM rows WHERE at > $1 AND name = ANY ($2) AND by != $3"
        await self.until(sql, instant, names, but)

    async def check_each_event_once(self, names):
        last = await self.connection.fetchval("SELECT payload->>'n' FROM events ORDER BY global_position DESC")
        await self.until("count(DISTINCT name) = $1 FROM rows WHERE n = $2", len(names), int(last))
        for name in names:
            rows = await self.connection.fetch("SELECT n FROM rows WHERE name = $1 ORDER BY n", name)
            assert [row["n"] for row in rows] == list(range(self.count)), name


@pytest.fixture
async def database(server):
    connection = await asyncpg.connect("postgresql" + server)
    await connection.execute(get_all_schemas())
    await connection.execute("CREATE TABLE rows (name text, n int, by text, at float8)")
    yield (database := Database(server, connection))
    await database.store.close()
    await connection.close()


async def test_run_projections_waits_for_an_append_with_a_lower_position(service, database, python):
    """The first append draws the positions 1 and 3 and commits, while the second has drawn 2."""
    await database.before_each_event("PERFORM pg_advisory_xact_lock((NEW.payload->>'n')::int)")
    await database.connection.execute("SELECT pg_advisory_lock(0), pg_advisory_lock(2)")
    python(PACKAGE / "tests/eventsource_py/projector.py", database.url, "a")
    waiting = "count(*) = $1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
    first = asyncio.create_task(database.append(2))
    await database.until(waiting, 1)
    second = asyncio.create_task(database.append(1))
    await database.until(waiting, 2)
    await database.connection.execute("SELECT pg_advisory_unlock(0)")
    await first

    def reports_that_it_is_behind():
        return all((service.placement(name).get("work") or {}).get("behind_seconds") for name in NAMES)

    await soon(reports_that_it_is_behind)
    await database.connection.execute("SELECT pg_advisory_unlock(2)")
    await second
    await database.check_each_event_once(NAMES)


async def test_run_projections_reads_up_to_what_an_open_transaction_hides(service, database, python, server):
    """Position 2 is committed and hidden, because its transaction is newer than an open one. Position 3 is not."""
    await database.append()
    early, batch = await asyncpg.connect("postgresql" + server), await asyncpg.connect("postgresql" + server)
    await early.execute("BEGIN; SELECT pg_current_xact_id()")
    await batch.execute("BEGIN; SELECT pg_current_xact_id()")
    await database.append(2)
    await early.execute("UPDATE events SET txid = pg_current_xact_id() WHERE global_position = 3; COMMIT")
    python(PACKAGE / "tests/eventsource_py/projector.py", database.url, "a")
    await database.all_work_after(0, NAMES)
    await batch.execute("COMMIT")
    await database.check_each_event_once(NAMES)
    await asyncio.gather(early.close(), batch.close())


async def test_the_manuals_statement_skips_an_event(service, database, python):
    await database.append()
    worker = python(PACKAGE / "tests/eventsource_py/projector.py", database.url, "a")
    await database.check_each_event_once(NAMES)
    worker.close()
    await database.append(2)
    page = (ROOT / "docs/integrate/eventsource.md").read_text()
    (statement,) = re.findall(r"-- PostgreSQL\n(.*?)```", page, re.S)
    await database.connection.execute(statement.replace("1047", "2").replace("invoices", "p0"))
    python(PACKAGE / "tests/eventsource_py/projector.py", database.url, "a")
    await database.until("count(*) = 1 FROM rows WHERE name = 'p0' AND n = 2")
    assert await database.connection.fetchval("SELECT array_agg(n ORDER BY n) FROM rows WHERE name = 'p0'") == [0, 2]


# The guide's SQL in a worker of its own. Like the projections, it handles each event in one transaction.
GUIDE = """
    import asyncio, os, signal, sys, time
    import coordsvc
    from sqlalchemy import text
    from sqlalchemy.ext.asyncio import create_async_engine

    url, me, start, fence = sys.argv[1:]
    engine, freezing = create_async_engine(url), []
    signal.signal(signal.SIGUSR1, lambda *_: freezing.append(True))
    NEXT = '''INSERT INTO rows SELECT :subscription, n, :me, :at FROM (SELECT count(*) AS n FROM rows
              WHERE name = CAST(:subscription AS text)) AS next WHERE n::text IN (SELECT payload->>'n' FROM events)'''

    async def passes(connection, statements, values):
        for statement in filter(str.strip, statements.split(";")):
            result = await connection.execute(text(statement), values)
        if not result.rowcount:
            raise coordsvc.Lost("replaced")

    async def project(share):
        values = {"work_group": "default", "subscription": share.subscription, "token": share.token, "me": me}
        async with engine.begin() as connection:
            await passes(connection, start, values)
        while True:
            async with engine.begin() as connection:
                await passes(connection, fence, values)
                handled = (await connection.execute(text(NEXT), values | {"at": time.time()})).rowcount
                if freezing and freezing.pop():
                    os.kill(os.getpid(), signal.SIGSTOP)
            await asyncio.sleep(0 if handled else 0.1)

    coordsvc.run(project, ["p{0..5}"], instance_id=me)
"""


async def guide_worker(database):
    page = (ROOT / "docs/workers/fencing.md").read_text()
    table, insert = re.findall(r"```sql\n(.*?)```", page, re.S)
    start, fence = re.findall(r"```pgsql\n(.*?)```", page, re.S)
    await database.connection.execute(table)
    return lambda me: (GUIDE, database.url, me, start + insert, fence)


async def projections_worker(database):
    return lambda me: (PACKAGE / "tests/eventsource_py/projector.py", database.url, me)


@pytest.mark.timed
@timeout_of("6s")
@pytest.mark.parametrize("worker", [projections_worker, guide_worker])
async def test_work_goes_on_after_kill_and_freeze_inside_a_transaction(service, database, python, worker):
    program = await worker(database)
    async with database.four_writers():
        processes = {me: python(*program(me)) for me in "abc"}
        await soon(lambda: all(map(service.peer, processes)))
        await database.all_work_after(time.time(), NAMES)
        owner = service.placement(NAMES[0])["owner"]
        frozen = processes.pop(owner)
        frozen.signal(signal.SIGUSR1)
        await asyncio.to_thread(os.waitid, os.P_PID, frozen.popen.pid, os.WSTOPPED)
        began = time.time()
        await database.until("count(*) > 0 FROM pg_stat_activity WHERE state = 'idle in transaction'")
        await database.all_work_after(began, NAMES, but=owner)
        within(6 + 2, time.time() - began)

        frozen.signal(signal.SIGCONT)
        await soon(lambda: service.peer(owner)["status"] == "healthy")
        processes.popitem()[1].signal(signal.SIGKILL)
    await database.append()
    await database.check_each_event_once(NAMES)
