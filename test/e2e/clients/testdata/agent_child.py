"""A program under the agent that claims orphans, and prints what it begins and stops. Arguments: server, id, subscriptions."""

import contextlib
import json
import os
import signal
import sys
import time
import urllib.error
import urllib.request
from typing import Any

server, me, running = sys.argv[1], sys.argv[2], sys.argv[3:]
agent = os.environ["COORDSVC_AGENT"]


def call(url: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(url, data, {"Content-Type": "application/json"})) as answer:
        return json.loads(answer.read() or "null")


def finish(*_: object) -> None:
    for name in running:
        print("stop", name, time.time_ns() // 1_000_000, flush=True)
        with contextlib.suppress(OSError):  # the end of the test kills the agent first
            call(agent + "/hand-over", [name])
    os._exit(0)  # Python drops a SystemExit if the signal interrupts a finalizer


def take_over() -> None:
    waiting = set()
    for orphan in call(server + "/v1/orphans?claimable=true&wait=30")["items"]:
        with contextlib.suppress(urllib.error.HTTPError):  # another worker was faster
            waiting.add(call(server + "/v1/claims", {"instance_id": me, "subscription": orphan["subscription"]})["subscription"])
    for name in waiting:
        if any(c["ready"] for c in call(f"{server}/v1/claims?wait=30&instance_id={me}&subscription={name}")["items"]):
            running.append(name)
            print("begin", name, time.time_ns() // 1_000_000, flush=True)
            call(agent + "/subscriptions", running)


signal.signal(signal.SIGTERM, finish)
call(agent + "/subscriptions", running)
while True:
    try:
        take_over()
    except OSError:  # the service is away
        time.sleep(0.5)
