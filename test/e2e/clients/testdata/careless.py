"""A worker that makes the mistakes which its arguments name."""

import json
import os
import signal
import sys
import time
import urllib.request
import uuid

wrong = set(sys.argv[1:])
me = {"instance_id": "" if "refused" in wrong else "careless"}
if "no-incarnation" not in wrong:
    me["incarnation"] = "1" if "same-incarnation" in wrong else uuid.uuid4().hex
state = {"subscriptions": [], "can_serve": ["s"], "follows": 0} if "placed" in wrong else {"subscriptions": ["s"]}
if "eager" in wrong:
    state["prepared"] = []
if "restart-all" in wrong:
    state["can_serve"] = ["t-{..}"]


def post(path, body):
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(os.environ["COORDSVC_SERVER"] + path, json.dumps(me | body).encode(), headers)
    with urllib.request.urlopen(request, timeout=None if "no-timeout" in wrong else 2) as answer:
        return json.load(answer)


def leave(*_):
    post("/v1/shutdowns", {"intent": "graceful", "finished": "no-finished" not in wrong})
    os._exit(0)  # Python drops a SystemExit if the signal interrupts a finalizer


if "no-signal" not in wrong:
    signal.signal(signal.SIGTERM, leave)
while True:
    try:
        reply = post("/v1/heartbeats", state)
    except OSError:
        time.sleep(0 if "no-backoff" in wrong else 0.5)
        continue
    if "refused-later" in wrong:
        state["timestamp"] = "yesterday"
    if reply.get("lost") and "exit-on-lost" in wrong:
        sys.exit(0)
    if reply.get("lost") and "no-lost" not in wrong:
        state["subscriptions"] = []
    if "serve" in reply and (reply["revision"] >= state["follows"] or "old-list" in wrong):
        names = [grant["subscription"] for grant in reply["serve"]]
        if "exit-on-empty" in wrong and state["subscriptions"] and not names:
            post("/v1/heartbeats", state | {"subscriptions": [], "follows": reply["revision"]})
            leave()
        if "restart-all" in wrong and names != state["subscriptions"]:
            post("/v1/heartbeats", state | {"subscriptions": []})
        state |= {"subscriptions": names, "follows": reply["revision"]}
    if "eager" in wrong:
        state["pending"] = state["prepared"] = [grant["subscription"] for grant in reply.get("prepare", [])]
    time.sleep(0.3)
