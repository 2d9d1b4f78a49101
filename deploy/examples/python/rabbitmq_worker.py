"""A worker that uses only RabbitMQ: see docs/integrate/buses.md. Install pika<2, and set AMQP_URL."""

import datetime
import json
import os
import signal
import threading
import time
import uuid

import pika

BROKER = pika.URLParameters(os.environ["AMQP_URL"])
EXCHANGE = os.environ.get("EXCHANGE", "__eventsource_coordination")
TOPICS = "__eventsource_coordination."
ME = {"group": "orders", "instance_id": "worker-1", "incarnation": uuid.uuid4().hex}
serves = ["invoices"]
stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())


def now(later=0):
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=later)).isoformat()


def publish(channel, topic, body, expiration=None, lasting=False):
    properties = pika.BasicProperties(
        content_type="application/json",
        delivery_mode=2 if lasting else 1,
        expiration=expiration,
        user_id=BROKER.credentials.username,  # for --amqp-require-user-id
    )
    # A nack means that one queue has not taken the message: it is full, or its node is down. The other queues have
    # it, so the connection is fine. Repeat a shutdown notification, because coordsvc ignores the duplicates.
    for _ in range(3 if lasting else 1):
        try:
            channel.basic_publish(EXCHANGE, TOPICS + topic, json.dumps({**ME, **body}), properties)
            return
        except pika.exceptions.NackError:
            channel.connection.sleep(0.2)


def beat(channel, **more):
    # A heartbeat that waited for a whole timeout (15 s) is worthless.
    publish(channel, "heartbeat", {"timestamp": now(), "subscriptions": serves, **more}, expiration="15000")


def assigned(channel, method, properties, body):
    message = json.loads(body)
    if message["target_instance_id"] == ME["instance_id"] and message.get("group", "default") == ME["group"]:
        serves.extend(s for s in message["subscriptions"] if s not in serves)
        beat(channel)  # it is reported as served: that ends the assignment


def live():
    connection = pika.BlockingConnection(BROKER)
    channel = connection.channel()
    channel.confirm_delivery()  # each publish waits for the broker
    channel.exchange_declare(EXCHANGE, "topic", durable=True)
    queue = channel.queue_declare("", exclusive=True).method.queue
    channel.queue_bind(queue, EXCHANGE, TOPICS + "work_assignment")
    channel.basic_consume(queue, assigned, auto_ack=True)
    while not stopping.is_set():
        beat(channel)
        for _ in range(20):  # four seconds, in steps, so that SIGTERM is noticed soon
            connection.process_data_events(time_limit=0 if stopping.is_set() else 0.2)
    publish(
        channel,
        "shutdown",
        {"intent": "graceful", "initiated_at": now(), "expected_completion_at": now(30), "subscriptions": serves},
        lasting=True,
    )
    # Finish the work here, and send heartbeats meanwhile. After the next message the next owners begin at once.
    publish(
        channel,
        "shutdown",
        {"intent": "graceful", "initiated_at": now(), "expected_completion_at": now(), "finished": True},
        lasting=True,
    )
    connection.close()


if __name__ == "__main__":
    tries_after_sigterm = 3  # the shutdown must arrive even if the connection breaks just then
    while tries_after_sigterm > 0:
        try:
            live()
            break
        except pika.exceptions.AMQPError:
            if stopping.is_set():
                tries_after_sigterm -= 1
            time.sleep(2)  # the broker is down; the work continues
