"""A feed of eventsource-py in which no event can appear behind a reader's position."""

import asyncio
import time

from eventsource.adapters.postgresql import PostgreSQLEventStore
from eventsource.ports.envelopes import EventEnvelope, FeedReadOptions
from eventsource.ports.positions import Position
from eventsource.ports.store import GlobalEventFeed
from sqlalchemy import text
from sqlalchemy.ext.asyncio import AsyncConnection

_NEWEST = text("SELECT max(global_position) FROM events")
# An append holds this lock from before it draws a position until after its commit. It has no transaction id at first.
_APPENDS = text("""
    SELECT virtualtransaction FROM pg_locks WHERE relation = 'events'::regclass AND mode = 'RowExclusiveLock'
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
""")
_HORIZONS = text("SELECT pg_snapshot_xmin(s)::text, pg_snapshot_xmax(s)::text FROM pg_current_snapshot() AS s")


class Feed:
    """For stores whose appends do not overlap, such as SQLite."""

    def __init__(self, store: GlobalEventFeed) -> None:
        self._store = store

    def withheld_for(self) -> float:
        """For how many seconds events have been committed that the feed does not show."""
        return 0.0

    async def current_position(self) -> Position | None:
        return await self._store.current_position()

    async def read(self, after: Position | None, options: FeedReadOptions | None) -> list[EventEnvelope]:
        return [envelope async for envelope in self._store.read_all(after, options)]


class _Candidate:
    """A committed position, on its way to being settled.

    First all appends must end that were open when it was seen: only they can have a lower position. Then the library's
    horizon must pass them, because it hides the events of transactions that are newer than the oldest open one.
    """

    def __init__(self, position: int) -> None:
        self.position, self.seen_at = position, time.monotonic()
        self._appends: set[str] | None = None
        self._horizon: int | None = None

    async def is_settled(self, connection: AsyncConnection) -> bool:
        if self._horizon is None:
            running = set((await connection.execute(_APPENDS)).scalars())
            self._appends = running if self._appends is None else self._appends & running
            if self._appends:
                return False
        oldest_open, next_to_end = map(int, (await connection.execute(_HORIZONS)).one())
        if self._horizon is None:
            self._horizon = next_to_end
        return oldest_open >= self._horizon


class PostgresFeed(Feed):
    """Ends at the newest settled position.

    Appends draw positions before they commit. So the library's feed can show 2 and 4 while 3 is still uncommitted, and
    a projection that stores 4 would never see 3.
    """

    def __init__(self, store: PostgreSQLEventStore) -> None:
        super().__init__(store)
        # Each statement needs a snapshot of its own, whatever the engine's isolation level is.
        self._engine = store._engine.execution_options(isolation_level="AUTOCOMMIT")
        self._store_id = store.store_id
        self._settled: Position | None = None
        self._candidate: _Candidate | None = None
        self._advancing = asyncio.Lock()

    def withheld_for(self) -> float:
        return time.monotonic() - self._candidate.seen_at if self._candidate else 0.0

    async def current_position(self) -> Position | None:
        async with self._advancing, self._engine.connect() as connection:
            if self._candidate is None:
                newest = await connection.scalar(_NEWEST)
                if newest is not None and self._position(newest) != self._settled:
                    self._candidate = _Candidate(newest)
            if self._candidate and await self._candidate.is_settled(connection):
                self._settled, self._candidate = self._position(self._candidate.position), None
        return self._settled

    async def read(self, after: Position | None, options: FeedReadOptions | None) -> list[EventEnvelope]:
        settled = self._settled  # taken before the read, which may not see what is settled later
        if settled is None:
            return []
        return [each for each in await super().read(after, options) if each.position and each.position <= settled]

    def _position(self, number: int) -> Position:
        return Position(self._store_id, (number,))


def feed_of(store: GlobalEventFeed) -> Feed:
    return PostgresFeed(store) if isinstance(store, PostgreSQLEventStore) else Feed(store)
