"""Connects eventsource-py's WorkRedistributionCoordinator to one of that library's buses."""

import asyncio
import contextlib
import dataclasses
from collections.abc import AsyncIterator, Callable, Collection
from datetime import UTC, datetime, timedelta
from typing import Any, ClassVar
from uuid import NAMESPACE_OID, uuid4, uuid5

from eventsource.application.subscriptions import (
    HeartbeatMessage,
    ShutdownIntent,
    ShutdownNotification,
    WorkAssignment,
    WorkRedistributionCoordinator,
)
from eventsource.domain.event import DomainEvent
from eventsource.domain.event_registry import EventRegistry, default_registry
from eventsource.ports.bus import EventBus

from ._member import log

NOTIFY_WITHIN = 3.0
NACKED_ATTEMPTS = 3


class _Event(DomainEvent):
    """On RabbitMQ, `aggregate_type.event_type` is the routing key. These are the reserved ones."""

    suppress_event_type_warning: ClassVar[bool] = True
    aggregate_type: str = "__eventsource_coordination"
    payload: dict[str, Any]


class HeartbeatEvent(_Event):
    """Its payload is `HeartbeatMessage.to_dict()`."""

    event_type: str = "heartbeat"


class ShutdownEvent(_Event):
    """Its payload is `ShutdownNotification.to_dict()`."""

    event_type: str = "shutdown"


class WorkAssignmentEvent(_Event):
    """Its payload is `WorkAssignment.to_dict()`."""

    event_type: str = "work_assignment"


class BusWorker:
    """One process on a bus. `join_bus` creates it."""

    def __init__(
        self,
        coordinator: WorkRedistributionCoordinator,
        bus: EventBus,
        subscriptions: Collection[str],
        in_flight: Callable[[], int],
    ) -> None:
        self._coordinator = coordinator
        self._bus = bus
        self._subscriptions = subscriptions
        self._in_flight = in_flight
        self._incarnation = uuid4().hex
        self._started_at = datetime.now(UTC)
        self._heard_itself = False

    async def announce(self, intent: ShutdownIntent = ShutdownIntent.GRACEFUL, drain_timeout: float = 30.0) -> None:
        """Tell the service and the other workers that this process drains, for at most drain_timeout seconds.

        If the bus is unavailable for 3 s, it logs that and returns, so that the drain goes on.
        """
        await self._notify(self._notification(intent, drain_timeout).to_dict())

    def _notification(self, intent: ShutdownIntent, drain_timeout: float) -> ShutdownNotification:
        return self._coordinator.create_shutdown_notification(
            intent, list(self._subscriptions), self._in_flight(), drain_timeout
        )

    async def _finish(self) -> None:
        announced = self._coordinator.shutdown_notification or self._notification(ShutdownIntent.GRACEFUL, 0)
        # The library ignores "finished". A deadline in the past tells it the same.
        ended = dataclasses.replace(announced, expected_completion_at=announced.initiated_at, in_flight_count=0)
        await self._notify({**ended.to_dict(), "finished": True})

    async def _notify(self, notification: dict[str, Any]) -> None:
        failure: Exception = TimeoutError()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(NOTIFY_WITHIN):
                while True:
                    try:
                        return await self._publish(ShutdownEvent, notification)
                    except Exception as error:
                        failure = error
                    await asyncio.sleep(0.2)
        log.warning("shutdown notification not published: %r", failure)
        return None

    async def _publish(self, kind: type[_Event], message: dict[str, Any]) -> None:
        # The service derives the same id. So on Kafka, this worker's heartbeats and assignments keep their order.
        key = uuid5(NAMESPACE_OID, self._coordinator.instance_id)
        event = kind(aggregate_id=key, payload={**message, "incarnation": self._incarnation})
        # After a nack, RabbitMQ's other queues have the message. Version 4.2 nacks all while a node is down. But a full
        # queue nacks too, so a notification is repeated.
        for _ in range(NACKED_ATTEMPTS if kind is ShutdownEvent else 1):
            try:
                return await self._bus.publish([event])
            except Exception as error:
                if type(error).__name__ != "DeliveryError":  # aio-pika's, which other buses do not install
                    raise
        return None

    async def _send_heartbeats(self, interval: float) -> None:
        while True:
            try:
                heartbeat = self._coordinator.create_heartbeat(list(self._subscriptions), self._in_flight())
                async with asyncio.timeout(interval):
                    await self._publish(HeartbeatEvent, heartbeat.to_dict())
            except Exception as error:
                log.warning("heartbeat not published: %r", error)
                await asyncio.sleep(min(interval, 1))
            else:
                await asyncio.sleep(interval)

    async def _receive(self, event: DomainEvent) -> None:
        """The library's consumers also replay what was published before this process started. That is skipped."""
        assert isinstance(event, _Event)
        message = event.payload
        timeout = timedelta(seconds=self._coordinator.heartbeat_timeout_seconds)
        if message.get("incarnation") == self._incarnation:
            self._heard_itself = True
        elif isinstance(event, WorkAssignmentEvent):
            if self._heard_itself or event.occurred_at >= self._started_at:
                await self._coordinator.handle_work_assignment(WorkAssignment.from_dict(message))
        elif isinstance(event, ShutdownEvent):
            notification = ShutdownNotification.from_dict(message)
            if max(event.occurred_at, notification.expected_completion_at) >= self._started_at - timeout:
                await self._coordinator.handle_peer_shutdown(notification)
        elif event.occurred_at >= self._started_at - timeout:
            await self._coordinator.handle_heartbeat(HeartbeatMessage.from_dict(message))


@contextlib.asynccontextmanager
async def join_bus(
    coordinator: WorkRedistributionCoordinator,
    bus: EventBus,
    subscriptions: Collection[str],
    *,
    in_flight: Callable[[], int] = lambda: 0,
    registry: EventRegistry = default_registry,
) -> AsyncIterator[BusWorker]:
    """Send the coordinator's heartbeats, and pass it the other workers' messages and its assignments.

    bus: it needs a consumer group that no other process has. Start consuming inside the block.
    subscriptions: what this process serves. Each heartbeat reads it again, so change it in place.
    in_flight: returns how many events are being handled.
    registry: the bus's own event registry, if it has one.

    Three heartbeats are sent in each of the coordinator's heartbeat_timeout_seconds. Leaving the block reports that
    all work has stopped. An exception reports nothing, so the service waits for the timeout.
    """
    worker = BusWorker(coordinator, bus, subscriptions, in_flight)
    with contextlib.ExitStack() as subscribed:
        for kind in HeartbeatEvent, ShutdownEvent, WorkAssignmentEvent:
            registry.register(kind)  # not at import, where a name could clash for a program that needs none
            bus.subscribe(kind, worker._receive)
            subscribed.callback(bus.unsubscribe, kind, worker._receive)
        heartbeats = asyncio.create_task(worker._send_heartbeats(coordinator.heartbeat_timeout_seconds / 3))
        try:
            yield worker
        finally:
            heartbeats.cancel()
            await asyncio.wait([heartbeats])
        await worker._finish()
