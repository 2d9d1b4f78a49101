"""For eventsource-py: run each projection in exactly one process, or join its bus. It needs `coordsvc[eventsource]`."""

import asyncio
import contextlib
import contextvars
import dataclasses
import datetime
import inspect
from collections.abc import AsyncIterator, Callable, Mapping
from signal import SIGINT, SIGTERM
from typing import Any
from uuid import UUID

from eventsource.adapters.sql.checkpoints import SQLCheckpointRepository
from eventsource.application.subscriptions import SubscriptionConfig, SubscriptionManager, SubscriptionStateError
from eventsource.domain.event import DomainEvent
from eventsource.ports.envelopes import EventEnvelope, FeedReadOptions
from eventsource.ports.positions import Position
from eventsource.ports.store import GlobalEventFeed
from sqlalchemy.ext.asyncio import AsyncConnection, AsyncEngine

from . import _fence
from ._bus import BusWorker, HeartbeatEvent, ShutdownEvent, WorkAssignmentEvent, join_bus
from ._errors import Lost
from ._feed import Feed, feed_of
from ._member import log
from ._run import serve
from ._share import Share
from ._threads import outlast_cancellation

__all__ = [
    "BusWorker",
    "HeartbeatEvent",
    "ShutdownEvent",
    "WorkAssignmentEvent",
    "join_bus",
    "run_projections",
    "transaction",
]

_current: contextvars.ContextVar[_Projection] = contextvars.ContextVar("coordsvc_projection")


async def run_projections(
    projections: Mapping[str, Callable[[Share], Any]],
    *,
    store: GlobalEventFeed,
    checkpoints: AsyncEngine,
    config: SubscriptionConfig | None = None,
    poll: float = 0.1,
    skip_failed: bool = False,
    **options: Any,
) -> None:
    """Run the projections that the service gives to this process, until SIGTERM or SIGINT.

    projections: for each name, a class or function that creates the subscriber from its Share.
    store: the event store. Give it a `store_id` if processes address it by different paths. On PostgreSQL, pass
        the PostgreSQLEventStore itself and connect it to the primary, or overlapping appends can be skipped.
    checkpoints: the engine of the SQLite or PostgreSQL database with the library's table projection_checkpoints.
        The table coordsvc_fences is created there, and refuses the checkpoints of an owner that was replaced.
        On PostgreSQL, a new owner ends the session of a former owner that is frozen inside a transaction.
    config: the library's settings. skip_failed replaces its continue_on_error.
    poll: seconds between two looks for new events. It needs no event bus.
    skip_failed: go on after an event that fails, even if only the database was briefly away. By default the
        projection stops at that event, and the service retries it.
    options: those of `coordsvc.run`.

    An event is handled at least once. Write through `transaction` to apply it exactly once.
    """
    if ranges := [name for name in projections if "{" in name or name != name.strip()]:
        raise ValueError(f"{ranges[0]!r} is not a plain name; list each projection by itself")
    config = dataclasses.replace(config or SubscriptionConfig(), continue_on_error=skip_failed)
    if config.start_from != "checkpoint":
        raise ValueError("config.start_from would apply at each handover; leave it at 'checkpoint'")
    await store.current_position()  # the SQLite store creates its tables at the first use
    await SQLCheckpointRepository(checkpoints, enable_tracing=False).get_position("")  # fails without the table
    await _fence.create_table(checkpoints)
    feed = feed_of(store)

    async def project(share: Share) -> None:
        projection = _Projection(share, feed, checkpoints)
        _current.set(projection)
        # A cancellation would cut a transaction. The projection stops by running out of events instead.
        running = asyncio.create_task(projection.run(projections[share.subscription], config, poll))
        await outlast_cancellation(running, projection.stop)
        running.result()

    # The label makes the service refuse `workload checkpoint`, which would have no effect.
    labels = {**(options.get("labels") or {}), "checkpoints": "eventsource"}
    await serve(project, projections, **{"signals": (SIGTERM, SIGINT), **options, "labels": labels})


@contextlib.asynccontextmanager
async def transaction(event: DomainEvent) -> AsyncIterator[AsyncConnection]:
    """Commit a subscriber's writes together with the event's checkpoint, in the database of the checkpoints.

        async def handle(self, event):
            async with transaction(event) as connection:
                await connection.execute(...)

    Use it once for each event; in `handle_batch`, once with the last event. If the event was committed before, the
    writes are rolled back. Raises Lost if another process has taken the projection over.
    """
    projection = _current.get(None)
    if projection is None or event.event_id not in projection.positions:
        raise RuntimeError("transaction() takes the event that a subscriber of run_projections is handling")
    async with projection.checkpoint(projection.positions[event.event_id], event.event_id, event.event_type) as writes:
        yield writes


def _cause_of(error: BaseException) -> BaseException:
    """After a failed start, the library enters its error state twice. It then reports only that this is not allowed."""
    if isinstance(error, SubscriptionStateError) and error.__context__:
        return error.__context__
    return error


class _Subscriber:
    """Stands for a subscriber, and keeps its last failure. The library reports its own error, and names no event."""

    def __init__(self, subscriber: Any) -> None:
        self._subscriber = subscriber
        self.event: DomainEvent | None = None  # that has not been handled successfully
        self.error: Exception | None = None

    def __getattr__(self, name: str) -> Any:
        attribute = getattr(self._subscriber, name)
        if name not in ("handle", "handle_batch") or not callable(attribute):
            return attribute

        async def handle(events: Any) -> None:
            self.event, self.error = events if name == "handle" else events[0], None
            try:
                if inspect.isawaitable(result := attribute(events)):
                    await result
            except Exception as error:
                self.error = error
                raise
            self.event = None

        return handle


class _Projection:
    """The feed, the bus and the checkpoints of one SubscriptionManager, which lives as long as one Share.

    A manager cannot start twice, its stop() does not wait for the handler, it goes on after a refused checkpoint, and
    it reads the feed for each wake-up without a lock. So this wakes it one at a time, and stops it by an empty feed.
    """

    def __init__(self, share: Share, feed: Feed, engine: AsyncEngine) -> None:
        self._share, self._feed, self._engine = share, feed, engine
        self._stopped = asyncio.Event()
        self._wake: list[Any] = []
        self._saved: Position | None = None
        self.positions: dict[UUID, Position] = {}  # of the page that is being handled

    def stop(self) -> None:
        self._stopped.set()

    async def run(self, create: Callable[[Share], Any], config: SubscriptionConfig, poll: float) -> None:
        # Before the position is read, or the old owner's last write could follow it.
        if not await _fence.take(self._engine, self._share):
            raise self._lose()
        manager = SubscriptionManager(self, self, self, enable_tracing=False)
        subscriber: Any = _Subscriber(create(self._share))
        await manager.subscribe(subscriber, config=config, name=self._share.subscription)
        try:
            for error in (await manager.start()).values():  # returns when it has caught up
                if error:
                    self._share.check()
                    raise _cause_of(error)
            seen = None
            while not self._stopped.is_set():
                if (newest := await self._feed.version()) != seen and self._wake:
                    await self._wake[0].handle(None)  # any handler reads the whole feed
                    seen = newest
                self._share.progress(0, behind=self._feed.withheld_for())
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(self._stopped.wait(), poll)
            self._share.check()
        except Exception as error:
            if subscriber.event is None or config.continue_on_error or isinstance(error, Lost):
                raise
            failure = subscriber.error or error  # a timeout is raised outside the handler
            failure.add_note(self._describe(subscriber.event))
            raise failure from failure.__cause__
        finally:
            await manager.stop()

    def _describe(self, event: DomainEvent) -> str:
        position = self.positions.get(event.event_id)
        return f"in event {position.key[0] if position else '?'}, {event.event_id}, {event.event_type}"

    @contextlib.asynccontextmanager
    async def _fenced(self) -> AsyncIterator[AsyncConnection]:
        async with self._engine.begin() as connection:
            if not await _fence.hold(connection, self._share):
                raise self._lose()
            yield connection

    def _lose(self) -> Lost:
        self._share.lost.set()
        self.stop()
        return Lost(f"coordsvc_fences has a larger token than {self._share.token} for {self._share.subscription}")

    @contextlib.asynccontextmanager
    async def checkpoint(self, position: Position, event_id: UUID, event_type: str) -> AsyncIterator[AsyncConnection]:
        async with self._fenced() as connection:
            yield connection
            if not self._is_new(position):  # the library redelivers a batch whose handler failed after its commit
                log.warning("%s has committed event %s before; rolling back", self._share.subscription, event_id)
                await connection.rollback()
                return
            repository = SQLCheckpointRepository(connection, enable_tracing=False)
            await repository.save_position(self._share.subscription, position, event_id, event_type)
        self._saved = position

    async def get_position(self, subscription_id: str) -> Position | None:
        self._saved = await SQLCheckpointRepository(self._engine, enable_tracing=False).get_position(subscription_id)
        return self._saved

    def _is_new(self, position: Position) -> bool:
        return self._saved is None or position > self._saved

    async def save_position(self, subscription_id: str, position: Position, event_id: UUID, event_type: str) -> None:
        if self._is_new(position):
            async with self.checkpoint(position, event_id, event_type):
                pass

    async def current_position(self) -> Position | None:
        return await self._feed.current_position()

    async def read_all(
        self, from_position: Position | None = None, options: FeedReadOptions | None = None
    ) -> AsyncIterator[EventEnvelope]:
        page = await self._feed.read(from_position, options)
        self.positions = {envelope.event.event_id: envelope.position for envelope in page if envelope.position}
        for envelope in page:
            if self._stopped.is_set() or self._share.lost.is_set():
                return
            stored_at = envelope.stored_at.replace(tzinfo=envelope.stored_at.tzinfo or datetime.UTC)
            self._share.progress(behind=(datetime.datetime.now(datetime.UTC) - stored_at).total_seconds())
            yield envelope

    def subscribe(self, event_type: type[DomainEvent], handler: Any) -> None:
        self._wake.append(handler)

    def unsubscribe(self, event_type: type[DomainEvent], handler: Any) -> bool:
        if known := handler in self._wake:
            self._wake.remove(handler)
        return known
