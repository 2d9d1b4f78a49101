"""A worker of eventsource-py that speaks only to that library's own bus.

coordsvc serve --bus-url redis://localhost --bus-bind events:stream=orders
BUS_URL=redis://localhost python eventsource_worker.py worker-1
"""

import asyncio
import os
import signal
import sys

from eventsource.application.subscriptions import WorkRedistributionCoordinator

from coordsvc.eventsource import join_bus


def open_bus(url, name, group):
    if url.startswith("redis"):
        from eventsource.adapters.redis import RedisEventBus, RedisEventBusConfig

        return RedisEventBus(RedisEventBusConfig(url, stream_prefix=name, consumer_group=group, block_ms=1000))
    if url.startswith("kafka"):
        from eventsource.adapters.kafka import KafkaEventBus, KafkaEventBusConfig

        return KafkaEventBus(KafkaEventBusConfig(url.removeprefix("kafka://"), topic_prefix=name, consumer_group=group))
    from eventsource.adapters.rabbitmq import RabbitMQEventBus, RabbitMQEventBusConfig

    return RabbitMQEventBus(RabbitMQEventBusConfig(url, exchange_name=name, consumer_group=group))


async def main(instance_id):
    stopping = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    bus = open_bus(os.environ["BUS_URL"], os.environ.get("BUS_NAME", "events"), instance_id)
    await bus.connect()

    timeout = float(os.environ.get("HEARTBEAT_TIMEOUT", 15))
    coordinator = WorkRedistributionCoordinator(instance_id, heartbeat_timeout_seconds=timeout)
    serving = {"invoices"}

    async def take(assignment):
        serving.update(assignment.subscriptions)

    async def report(notification):
        print(notification.instance_id, "leaves", flush=True)

    coordinator.on_work_assignment(take)
    coordinator.on_peer_shutdown(report)
    async with join_bus(coordinator, bus, serving) as worker:
        bus.start_consuming_in_background()
        await stopping.wait()
        await worker.announce(drain_timeout=30)
        # Finish the work in flight here.
    await bus.disconnect()


asyncio.run(main(sys.argv[1]))
