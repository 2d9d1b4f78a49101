"""A feed of eventsource-py in which no event can appear behind a reader's position."""

import asyncio
import dataclasses
import time
from collections.abc import Mapping
from typing import Any

from eventsource.adapters.postgresql import PostgreSQLEventStore
from eventsource.ports.envelopes import EventEnvelope, FeedReadOptions
from eventsource.ports.positions import Position
from eventsource.ports.store import GlobalEventFeed
from sqlalchemy import TextClause, text

_NEWEST = text("SELECT max(global_position) FROM events")
# An append holds this lock from before it draws a position until after its commit. It has no transaction id at first.
_APPENDS = text("""
    SELECT virtualtransaction FROM pg_locks WHERE relation = 'events'::regclass AND mode = 'RowExclusiveLock'
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
""")
_HORIZONS = text("SELECT pg_snapshot_xmin(s)::text, pg_snapshot_xmax(s)::text FROM pg_current_snapshot() AS s")
_FIRST_HIDDEN = text("""
    SELECT min(global_position) FROM events
    WHERE global_position > :after AND global_position <= :last AND txid >= CAST(:horizon AS text)::xid8
""")


class Feed:
    """For stores whose appends do not overlap, such as SQLite."""

    def __init__(self, store: GlobalEventFeed) -> None:
        self._store = store

    def withheld_for(self) -> float:
        """For how many seconds events have been committed that the feed does not show."""
        return 0.0

    async def current_position(self) -> Position | None:
        return await self._store.current_position()

    async def version(self) -> object:
        """A value that changes when there is more to read."""
        return await self.current_position()

    async def read(self, after: Position | None, options: FeedReadOptions | None) -> list[EventEnvelope]:
        return [envelope async for envelope in self._store.read_all(after, options)]


@dataclasses.dataclass
class _Candidate:
    """A committed position on its way to being complete, and then visible."""

    position: int
    seen_at: float
    appends: set[str]  # those that were open then, and still are: only they can have a lower position
    horizon: int | None = None  # above the transaction ids of all events up to it; None while there are appends


class PostgresFeed(Feed):
    """Ends before the first position that may still get an event, or whose event the library hides.

    Appends draw positions before they commit. So the library's feed can show 2 and 4 while 3 is still uncommitted, and
    a projection that stores 4 would never see 3. The library also hides a committed event while an older transaction
    is open.
    """

    def __init__(self, store: PostgreSQLEventStore) -> None:
        super().__init__(store)
        # Each statement needs a snapshot of its own, whatever the engine's isolation level is.
        self._engine = store._engine.execution_options(isolation_level="AUTOCOMMIT")
        self._store_id = store.store_id
        self._complete = 0  # all events up to it are committed
        self._visible = 0  # and the library shows all up to this one
        self._candidate: _Candidate | None = None
        self._advancing = asyncio.Lock()

    def withheld_for(self) -> float:
        return time.monotonic() - self._candidate.seen_at if self._candidate else 0.0

    async def current_position(self) -> Position | None:
        await self._advance()
        return Position(self._store_id, (self._visible,)) if self._visible else None

    async def version(self) -> object:
        await self._advance()
        return self._complete, self._visible

    async def read(self, after: Position | None, options: FeedReadOptions | None) -> list[EventEnvelope]:
        complete = self._complete  # like the horizon, it is taken before the read, which sees at least as much
        horizon = None if self._visible == complete else (await self._ask(_HORIZONS))[0][0]
        page = [each for each in await super().read(after, options) if _number(each.position) <= complete]
        if not page or horizon is None:
            return page
        span = {"after": _number(after), "last": _number(page[-1].position), "horizon": horizon}
        [(hidden,)] = await self._ask(_FIRST_HIDDEN, span)
        return [each for each in page if hidden is None or _number(each.position) < hidden]

    async def _advance(self) -> None:
        async with self._advancing:
            candidate = self._candidate = self._candidate or await self._next_candidate()
            if candidate is None:
                return
            if candidate.appends:
                candidate.appends &= await self._open_appends()
            if candidate.appends:
                return
            oldest_open, next_to_end = map(int, (await self._ask(_HORIZONS))[0])
            candidate.horizon = candidate.horizon or next_to_end
            self._complete = candidate.position
            if oldest_open >= candidate.horizon:
                self._visible, self._candidate = candidate.position, None

    async def _next_candidate(self) -> _Candidate | None:
        [(newest,)] = await self._ask(_NEWEST)
        if newest in (None, self._visible):
            return None
        return _Candidate(newest, time.monotonic(), await self._open_appends())

    async def _open_appends(self) -> set[str]:
        return {transaction for (transaction,) in await self._ask(_APPENDS)}

    async def _ask(self, query: TextClause, values: Mapping[str, object] | None = None) -> list[tuple[Any, ...]]:
        async with self._engine.connect() as connection:
            return [tuple(row) for row in await connection.execute(query, values)]


def _number(position: Position | None) -> int:
    return int(position.key[0]) if position else 0


def feed_of(store: GlobalEventFeed) -> Feed:
    return PostgresFeed(store) if isinstance(store, PostgreSQLEventStore) else Feed(store)
