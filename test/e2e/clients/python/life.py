"""A whole life of two workers of the guide: beat, drain, claim, assignment, election. The first argument is the service."""

import datetime
import sys
import threading
import time

from coordsvc_client.api.assignments_api import AssignmentsApi
from coordsvc_client.api.claims_api import ClaimsApi
from coordsvc_client.api.elections_api import ElectionsApi
from coordsvc_client.api.peers_api import PeersApi
from coordsvc_client.api.workers_api import WorkersApi
from coordsvc_client.exceptions import ApiException
from coordsvc_client.models.acquire_request import AcquireRequest
from coordsvc_client.models.assignment_request import AssignmentRequest
from coordsvc_client.models.claim_request import ClaimRequest
from coordsvc_client.models.heartbeat_request import HeartbeatRequest
from coordsvc_client.models.shutdown_request import ShutdownRequest
from coordsvc_client.models.term_request import TermRequest
from worker import Replicas, Worker

servers = ["http://127.0.0.1:1", sys.argv[1]]  # the first one is down, the second is asked
api = Replicas(servers)


def eventually(what, holds):
    end = time.monotonic() + 20
    while time.monotonic() < end:
        if holds():
            return
        time.sleep(0.05)
    raise AssertionError(what)


def status(name):
    try:
        return api.call(PeersApi, "get_peer", name, group="py").status
    except ApiException:
        return None


begun, given = [], []
old = Worker(servers, "py", "old", ["invoices"])
new = Worker(servers, "py", "new", ["shipping"], begin=begun.append, take=given.append)
old.start()
new.start()


eventually("both are healthy", lambda: status("old") == status("new") == "healthy")

won = api.call(ElectionsApi, "acquire_election", "report", AcquireRequest(identity="old", ttl_seconds=30.0))
assert won.is_leader
lost = api.call(ElectionsApi, "acquire_election", "report", AcquireRequest(identity="new", ttl_seconds=30.0))
assert not lost.is_leader and lost.current_leader == "old"
term = TermRequest(identity="old", epoch=won.epoch)
assert api.call(ElectionsApi, "renew_election", "report", term).epoch == won.epoch
api.call(ElectionsApi, "release_election", "report", term)

finish = threading.Event()
leaving = threading.Thread(target=old.drain, args=(20.0, finish.wait))
leaving.start()
eventually("it drains", lambda: status("old") == "draining")
claim = new.claim("invoices")
assert not claim.ready
try:
    api.call(ClaimsApi, "create_claim", ClaimRequest(group="py", instance_id="old", subscription="invoices"))
    raise AssertionError("a peer that leaves has claimed")
except ApiException as refused:
    assert refused.status == 409
assert not begun
finish.set()
leaving.join()
eventually("it begins", lambda: len(begun) == 1)
assert begun[0].fencing_token == claim.fencing_token


def done():
    record = api.call(ClaimsApi, "get_claim", claim.id)
    return getattr(record.state, "value", record.state) == "done"


eventually("it is taken over", done)

made = api.call(AssignmentsApi, "create_assignment", AssignmentRequest(group="py", target_instance_id="new", subscriptions=["returns"]))


def taken():
    record = api.call(AssignmentsApi, "get_assignment", made.id)
    return len(given) == 1 and getattr(record.state, "value", record.state) in ("acknowledged", "covered")


eventually("it is taken and acknowledged", taken)
assert list(given[0].subscriptions) == ["returns"]
new.drain(5.0, lambda: None)
assert status("old") == status("new") == "terminated"

# The generated models send every default of the contract. None may refuse or end a drain.
busy = {"group": "py", "instance_id": "busy"}
api.call(WorkersApi, "post_heartbeat", HeartbeatRequest(subscriptions=["stock"], **busy))
end = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(minutes=5)
api.call(WorkersApi, "post_shutdown", ShutdownRequest(intent="graceful", expected_completion_at=end, **busy))
assert api.call(WorkersApi, "post_heartbeat", HeartbeatRequest(subscriptions=[], **busy)).status == "draining"
print("a whole life")
