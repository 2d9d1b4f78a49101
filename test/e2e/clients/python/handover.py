"""The worker on the generated client as a process that prints what it begins and stops. Arguments: server, id, subscriptions."""

import signal
import sys
import threading
import time

from worker import Worker


def say(what: str, subscription: str) -> None:
    print(what, subscription, time.time_ns() // 1_000_000, flush=True)


def finish() -> None:
    time.sleep(0.2)
    for subscription in worker.serves:
        say("stop", subscription)


worker = Worker([sys.argv[1]], "default", sys.argv[2], sys.argv[3:], wants=lambda name: name != "unwanted",
                begin=lambda claim: say("begin", claim.subscription), lose=lambda name: say("stop", name))
told = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: told.set())
worker.start()
while not told.wait(0.05):
    pass
worker.drain(30, finish)
