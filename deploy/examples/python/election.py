"""The holder's rule of an election, without a package: see docs/integrate/elections.md."""

import json
import time
import urllib.request

SERVER = "http://127.0.0.1:8080"


def post(path, body):
    data = json.dumps(body).encode()
    request = urllib.request.Request(SERVER + path, data, {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=2) as answer:
        return json.load(answer)


class Election:
    """One process' part in an election. identity is new for every start of the process."""

    def __init__(self, name, identity, ttl):
        self.path, self.identity, self.ttl = f"/v1/elections/{name}", identity, ttl
        self.epoch, self.deadline = 0, 0.0

    def campaign(self):
        """Asks once, or renews. Call it every third of the lease."""
        sent = time.monotonic()  # before sending: the lease is counted from here
        body = {"identity": self.identity, "ttl_seconds": self.ttl, "starting": not self.leads()}
        try:
            answer = post(self.path + "/acquire", body)
        except OSError:
            return  # no answer, or a 503: the deadline so far goes on
        if answer["is_leader"] and (body["starting"] or answer["epoch"] == self.epoch):
            self.epoch, self.deadline = answer["epoch"], sent + self.ttl
        else:
            self.deadline = 0.0  # the term is over

    def leads(self):
        """Ask before each step that only the leader may do. A twentieth is kept for clocks of different rates."""
        return time.monotonic() < self.deadline - self.ttl / 20

    def resign(self):
        """Stop what the leader does before this."""
        self.deadline = 0.0
        post(self.path + "/release", {"identity": self.identity, "epoch": self.epoch})
