"""A Celery application that tells its agent which queues it is consuming.

coordsvc agent --group orders --instance-id "$HOSTNAME" -- celery -A celery_tasks worker -Q orders
"""

import json
import logging
import os
import urllib.request
from typing import Any

from celery import Celery, bootsteps

app = Celery("orders", broker=os.environ.get("BROKER_URL", "amqp://127.0.0.1"))


def report(queues: list[str]) -> None:
    if agent := os.environ.get("COORDSVC_AGENT"):
        try:
            urllib.request.urlopen(f"{agent}/subscriptions", json.dumps(queues).encode(), timeout=1).close()
        except OSError as error:  # keep working, whatever happens to the agent
            logging.getLogger(__name__).warning("cannot report to coordsvc: %s", error)


class ReportQueues(bootsteps.StartStopStep):
    """Celery starts this step once it is connected to the broker, and stops it when the connection is lost."""

    requires = ("celery.worker.consumer.tasks:Tasks",)
    timer: Any = None

    def start(self, consumer: Any) -> None:
        def report_queues() -> None:  # remote control can add and cancel queues at any time
            report([queue.name for queue in consumer.task_consumer.queues])

        report_queues()
        self.timer = consumer.timer.call_repeatedly(5, report_queues)

    def stop(self, _consumer: Any) -> None:
        if self.timer:
            self.timer.cancel()
        report([])

    shutdown = stop


app.steps["consumer"].add(ReportQueues)


@app.task
def ship(order: int) -> None:
    print("shipped", order)
