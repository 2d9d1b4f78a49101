"""A Celery application that tells its agent which queues it is consuming, and how many tasks fail.

coordsvc agent --group orders --instance-id "$HOSTNAME" -- celery -A celery_tasks worker -Q orders
"""

import json
import logging
import multiprocessing
import os
import threading
import time
import urllib.request
from typing import Any

from celery import Celery, bootsteps, signals
from celery.concurrency import solo
from celery.worker import state

REPORT_EVERY = 5  # seconds
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))  # http_proxy cannot reach the agent

app = Celery("orders", broker=os.environ.get("BROKER_URL", "amqp://127.0.0.1"))


# The pool's processes inherit these counters. A task that will be retried sends neither signal.
succeeded, failed = multiprocessing.RawValue("q"), multiprocessing.RawValue("q")


@signals.task_success.connect
def count_success(**_: Any) -> None:
    succeeded.value += 1  # without a lock, which a killed process would keep; a lost count does no harm


@signals.task_failure.connect
def count_failure(**_: Any) -> None:
    failed.value += 1


def report(queues: list[str]) -> None:
    if agent := os.environ.get("COORDSVC_AGENT"):
        now = {"subscriptions": queues, "messages": {"succeeded": succeeded.value, "failed": failed.value}}
        try:
            DIRECT.open(f"{agent}/state", json.dumps(now).encode(), timeout=1).close()
        except OSError as error:  # keep working, whatever happens to the agent
            logging.getLogger(__name__).warning("cannot report to coordsvc: %s", error)


class ReportQueues(bootsteps.StartStopStep):
    """Reports the queues while Celery's event loop is running and connected to the broker."""

    requires = ("celery.worker.consumer.tasks:Tasks",)
    timer: Any = None
    alive_at: float = 0

    def start(self, consumer: Any) -> None:
        def report_queues() -> None:  # remote control can add and cancel queues at any time
            self.alive_at = time.monotonic()
            report([queue.name for queue in consumer.task_consumer.queues])

        is_first_start = self.timer is None
        report_queues()
        self.timer = consumer.timer.call_repeatedly(REPORT_EVERY, report_queues)
        if is_first_start:
            threading.Thread(target=self.watch_loop, args=(consumer,), daemon=True).start()

    def watch_loop(self, consumer: Any) -> None:
        """If Celery loses the broker while it publishes an event, it retries without end, and never calls stop."""
        while True:
            time.sleep(REPORT_EVERY)
            if isinstance(consumer.pool, solo.TaskPool) and state.active_requests:  # that pool's tasks block the loop
                self.alive_at = time.monotonic()
            if time.monotonic() - self.alive_at > 3 * REPORT_EVERY:
                report([])

    def stop(self, _consumer: Any) -> None:
        if self.timer:
            self.timer.cancel()
        report([])

    shutdown = stop


app.steps["consumer"].add(ReportQueues)


@app.task
def ship(order: int) -> None:
    print("shipped", order)
