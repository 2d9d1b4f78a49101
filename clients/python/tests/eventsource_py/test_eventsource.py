import asyncio
import contextlib
import re
import signal
import sqlite3
import time
import uuid

import pytest
from conftest import PACKAGE, soon, timeout_of, within
from eventsource.application.subscriptions import SubscriptionConfig
from eventsource.domain import StreamId
from eventsource.ports import ExpectedVersion
from eventsource.testing.conformance_ports import LeaderElectorConformance
from projector import LOCK_SECONDS, NAMES, Counted, sqlite_store
from sqlalchemy import text
from sqlalchemy.ext.asyncio import create_async_engine

import coordsvc
from coordsvc.eventsource import run_projections, transaction


class TestElector(LeaderElectorConformance):
    @pytest.fixture
    async def elector(self, service):
        yield (elector := coordsvc.Elector("e", url=service.url))
        await elector.release()

    @pytest.fixture
    async def rival(self, service):
        yield (rival := coordsvc.Elector("e", url=service.url))
        await rival.release()


class Database:
    def __init__(self, path):
        self.path, self.store, self.count = str(path), sqlite_store(str(path)), 0

    async def append(self, count=1):
        stream, first = StreamId(uuid.uuid4(), "Counter"), self.count
        events = [Counted(aggregate_id=stream.aggregate_id, n=first + n) for n in range(count)]
        await self.store.append(stream, events, ExpectedVersion.any_())
        self.count += count

    @contextlib.asynccontextmanager
    async def flowing(self):
        async def flow():
            while not stop.is_set():
                await self.append()
                await asyncio.sleep(0.1)

        stop = asyncio.Event()
        task = asyncio.create_task(flow())
        try:
            yield
        finally:
            stop.set()
            await task

    def connect(self):
        return contextlib.closing(sqlite3.connect(self.path, timeout=LOCK_SECONDS, autocommit=True))

    def query(self, sql, *args):
        with self.connect() as connection:
            return connection.execute(sql, args).fetchall()

    async def caught_up(self, names):
        newest = self.count - 1
        await soon(lambda: len(self.query("SELECT DISTINCT name FROM rows WHERE n = ?", newest)) == len(names))

    async def check_each_event_once(self, names):
        await self.caught_up(names)
        for name in names:
            rows = self.query("SELECT n FROM rows WHERE name = ? ORDER BY rowid", name)
            assert [n for (n,) in rows] == list(range(self.count)), name


@pytest.fixture
async def database(tmp_path):
    database = Database(tmp_path / "events.db")
    await database.append()
    database.query("CREATE TABLE rows (name, n, by, at)")
    yield database
    await database.store.close()


class Fleet:
    def __init__(self, service, database, python):
        self.service, self.database, self.python, self.processes = service, database, python, {}

    async def start(self, *ids):
        for each in ids:
            self.processes[each] = self.python(PACKAGE / "tests/eventsource_py/projector.py", self.database.path, each)
        await soon(lambda: all(map(self.service.peer, ids)))
        await soon(lambda: all(self.service.placement(name).get("phase") == "serving" for name in NAMES))
        await self.handled(NAMES, time.time())

    def busiest(self):
        owned = {each: [n for n in NAMES if self.service.placement(n)["owner"] == each] for each in self.processes}
        return max(owned.items(), key=lambda item: len(item[1]))

    async def handled(self, names, since, but=""):
        """The seconds until each of the projections has handled an event in another process."""
        sql = "SELECT name, min(at) FROM rows WHERE at > ? AND by != ? GROUP BY name"
        await soon(lambda: dict(self.database.query(sql, since, but)).keys() >= set(names))
        return max(dict(self.database.query(sql, since, but))[name] for name in names) - since


@pytest.mark.timed
async def test_run_projections_misses_nothing_after_kill_and_sigterm(service, database, python):
    fleet = Fleet(service, database, python)
    async with database.flowing():
        await fleet.start("a", "b", "c")
        for number, limit in (signal.SIGKILL, 4), (signal.SIGTERM, 1):
            await database.caught_up(NAMES)  # until then, one writer can keep a new owner out of SQLite
            (leaving, names), began = fleet.busiest(), time.time()
            fleet.processes[leaving].signal(number)
            took = await fleet.handled(names, began, but=leaving)
            within(limit, took)
    await database.check_each_event_once(NAMES)
    left = fleet.processes[leaving]
    assert (left.wait(), left.lines) == (0, []), "\n".join(left.lines)


@timeout_of("4s")
async def test_run_projections_accepts_nothing_twice_after_a_pause(service, database, python):
    fleet = Fleet(service, database, python)
    async with database.flowing():
        await fleet.start("a", "b", "c")
    paused, names = fleet.busiest()
    await database.check_each_event_once(NAMES)  # a process that is paused in a transaction locks all of SQLite
    fleet.processes[paused].signal(signal.SIGSTOP)
    async with database.flowing():
        await fleet.handled(names, time.time(), but=paused)
        fleet.processes[paused].signal(signal.SIGCONT)
        await soon(lambda: service.peer(paused)["status"] == "healthy" and not service.peer(paused)["subscriptions"])
    await database.check_each_event_once(NAMES)


class Projection:
    """One projection in this process, whose handler a test can hold up."""

    def __init__(self, service, database):
        self.service, self.database = service, database
        self.engine = create_async_engine(f"sqlite+aiosqlite:///{database.path}")
        self.gate, self.seen, self.refused = asyncio.Event(), [], []
        self.write = self.fenced

    def subscribed_to(self):
        return [Counted]

    async def handle(self, event):
        self.seen.append(event.n)
        await self.gate.wait()
        await self.write(event)

    async def fenced(self, event):
        try:
            async with transaction(event) as connection:
                await connection.execute(text("INSERT INTO rows (name, n) VALUES ('p', :n)"), {"n": event.n})
        except coordsvc.Lost:
            self.refused.append(event.n)
            raise

    async def unfenced(self, event):
        await asyncio.to_thread(self.database.query, "INSERT INTO rows (name, n) VALUES ('p', ?)", event.n)

    def start(self):
        options = {"store": self.database.store, "checkpoints": self.engine, "url": self.service.url, "signals": ()}
        options["config"] = SubscriptionConfig()  # by itself, it would skip an event that fails
        self.task = asyncio.create_task(run_projections({"p": lambda _: self}, instance_id="a", drain=0, **options))


@pytest.fixture
async def projection(service, database):
    yield (projection := Projection(service, database))
    projection.gate.set()
    projection.task.cancel()
    await asyncio.wait([projection.task])
    await projection.engine.dispose()


async def test_run_projections_stops_while_catching_up_without_a_gap_or_a_duplicate(projection, database, caplog):
    await database.append(149)
    projection.write = projection.unfenced
    projection.start()
    await soon(lambda: projection.seen)
    projection.task.cancel()
    await soon(lambda: projection.service.peer("a")["status"] == "terminated")
    projection.gate.set()
    await asyncio.wait([projection.task])
    assert len(projection.seen) == 100
    projection.start()
    await database.check_each_event_once(["p"])
    assert [line for line in caplog.messages if "the drain of 0 s is over" not in line] == []


async def test_transaction_refuses_an_owner_that_was_replaced(projection, database):
    projection.gate.set()
    projection.start()
    await database.check_each_event_once(["p"])
    await asyncio.to_thread(database.query, "UPDATE coordsvc_fences SET token = token + 1000000")
    await database.append(5)
    await soon(lambda: "Lost" in (projection.service.placement("p")["failure"] or ""))
    assert (projection.seen, projection.refused) == ([0, 1], [1])
    assert database.query("SELECT n FROM rows") == [(0,)]


async def test_run_projections_retries_a_failed_event_and_rolls_a_second_commit_back(projection, database):
    async def unsteady(event):
        if projection.seen == [0, 1]:
            raise OSError("the database is locked")
        await projection.fenced(event)
        await projection.fenced(event)

    await database.append(2)
    projection.write = unsteady
    projection.gate.set()
    projection.start()
    await soon(lambda: 2 in projection.seen)
    await database.check_each_event_once(["p"])
    assert projection.seen == [0, 1, 1, 2]


async def test_run_projections_names_a_failing_event_which_the_manuals_steps_skip(projection, database):
    async def broken(event):
        if event.n == 1:
            raise OSError("the disk is full" + "!" * 200)
        await projection.fenced(event)

    await database.append(2)
    projection.write = broken
    projection.gate.set()
    projection.start()
    await soon(lambda: projection.seen.count(1) >= 2 and projection.service.placement("p").get("failure"))
    reason = r"OSError: the disk is full!+ \(test_eventsource.py:\d+\) in event 2, [-0-9a-f]{36}, Counted"
    assert re.fullmatch(reason, projection.service.placement("p")["failure"])

    database.query("UPDATE projection_checkpoints SET position_token = json_set(position_token, '$.k[0]', 2)")
    await database.caught_up(["p"])
    assert database.query("SELECT n FROM rows") == [(0,), (2,)]
