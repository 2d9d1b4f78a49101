"""What join_bus decides by itself. test/e2e runs it on the three real brokers."""

import asyncio
from datetime import UTC, datetime, timedelta
from uuid import uuid4

import pytest
from eventsource import InMemoryEventBus
from eventsource.application.subscriptions import ShutdownIntent, WorkAssignment, WorkRedistributionCoordinator

from coordsvc.eventsource import HeartbeatEvent, ShutdownEvent, WorkAssignmentEvent, join_bus


def collect(into):
    async def append(item):
        into.put_nowait(item)

    return append


def event(kind, message, age):
    return kind(aggregate_id=uuid4(), payload=message.to_dict(), occurred_at=datetime.now(UTC) - timedelta(seconds=age))


def assignment(name, age):
    return event(WorkAssignmentEvent, WorkAssignment("me", (name,), "gone", datetime.now(UTC)), age)


class Unreachable(InMemoryEventBus):
    """Refuses heartbeats until it is mended."""

    mended = False

    async def publish(self, events, background=False):
        if isinstance(events[0], HeartbeatEvent) and not self.mended:
            raise ConnectionError
        await super().publish(events, background)


async def test_join_bus_skips_assignments_from_before_its_first_heartbeat():
    bus, coordinator = Unreachable(), WorkRedistributionCoordinator("me", heartbeat_timeout_seconds=0.03)
    taken, heartbeats = asyncio.Queue(), asyncio.Queue()
    coordinator.on_work_assignment(collect(taken))
    async with join_bus(coordinator, bus, []):
        bus.subscribe(HeartbeatEvent, collect(heartbeats))
        await bus.publish([assignment("replayed", 5), assignment("new", 0)])
        bus.mended = True
        await heartbeats.get()
        await heartbeats.get()
        await bus.publish([assignment("from a slow clock", 5)])
    assert [taken.get_nowait().subscriptions for _ in range(taken.qsize())] == [("new",), ("from a slow clock",)]


async def test_join_bus_skips_peers_that_left_long_ago():
    bus, coordinator = InMemoryEventBus(), WorkRedistributionCoordinator("me")
    async with join_bus(coordinator, bus, []):
        for name, age in ("old", 60), ("recent", 1):
            await bus.publish([event(HeartbeatEvent, WorkRedistributionCoordinator(name).create_heartbeat([]), age)])
        for name, remaining in ("gone", -30), ("draining", 30):
            leaver = WorkRedistributionCoordinator(name)
            notification = leaver.create_shutdown_notification(ShutdownIntent.GRACEFUL, [], 0, remaining)
            await bus.publish([event(ShutdownEvent, notification, 60)])
    assert set(coordinator.known_peers) == {"recent", "draining"}


async def test_join_bus_reports_its_end_unless_the_block_fails():
    bus, sent = InMemoryEventBus(), asyncio.Queue()
    bus.subscribe(ShutdownEvent, collect(sent))
    with pytest.raises(ValueError, match="crash"):
        async with join_bus(WorkRedistributionCoordinator("me"), bus, ["a"]):
            raise ValueError("crash")
    assert sent.empty()
    async with join_bus(WorkRedistributionCoordinator("me"), bus, ["a"]):
        pass
    last = sent.get_nowait().payload
    assert (last["finished"], last["subscriptions"]) == (True, ["a"])


async def test_announce_lets_the_drain_go_on_without_a_bus(monkeypatch, caplog):
    async def hang(*_):
        await asyncio.Event().wait()

    bus = InMemoryEventBus()
    monkeypatch.setattr(bus, "publish", hang)
    monkeypatch.setattr("coordsvc._bus.NOTIFY_WITHIN", 0.01)
    async with join_bus(WorkRedistributionCoordinator("me"), bus, []) as worker:
        await worker.announce()
    assert caplog.text.count("shutdown notification not published") == 2


class DeliveryError(Exception):
    """What aio-pika raises for a nack."""


async def test_join_bus_takes_a_nack_for_no_outage(caplog):
    published = []

    class Nacking(InMemoryEventBus):
        async def publish(self, events, background=False):
            published.append(type(events[0]))
            raise DeliveryError

    async with join_bus(WorkRedistributionCoordinator("me"), Nacking(), []):
        await asyncio.sleep(0)
    assert published.count(ShutdownEvent) == 3
    assert "not published" not in caplog.text
