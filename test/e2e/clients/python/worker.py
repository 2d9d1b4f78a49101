"""A worker on the generated client: it drains, takes work over by claims, and stops what it lost."""

import datetime
import os
import random
import threading
import time
import uuid

import coordsvc_client
from coordsvc_client.api.assignments_api import AssignmentsApi
from coordsvc_client.api.claims_api import ClaimsApi
from coordsvc_client.api.orphans_api import OrphansApi
from coordsvc_client.api.workers_api import WorkersApi
from coordsvc_client.exceptions import ApiException
from coordsvc_client.models.claim_request import ClaimRequest
from coordsvc_client.models.heartbeat_request import HeartbeatRequest
from coordsvc_client.models.intent import Intent
from coordsvc_client.models.shutdown_request import ShutdownRequest


class Replicas:
    """The calls, at the replica that answered last, or the next one that does. Every call of a worker may be repeated."""

    def __init__(self, servers, token=os.environ.get("COORDSVC_TOKEN")):
        self.clients = []
        for server in servers:
            configuration = coordsvc_client.Configuration(host=server)
            configuration.retries = False  # the next replica is the better try
            configuration.access_token = token  # None: the service asks for none
            self.clients.append(coordsvc_client.ApiClient(configuration))

    def call(self, api, name, *args, **kwargs):
        last = None
        for client in list(self.clients):
            try:
                answer = getattr(api(client), name)(*args, _request_timeout=2.0 + int(kwargs.get("wait", 0)), **kwargs)
            except ApiException as refused:
                if refused.status and refused.status < 500 and refused.status != 429:
                    raise  # an answer: another replica has no other one
                last = refused
            except Exception as away:  # whatever the transport raises
                last = away
            else:
                self.clients.sort(key=lambda c: c is not client)  # first from now on
                return answer
        raise last


class Worker:
    """begin(claim): the old owner is done, hand claim.fencing_token to whatever is written to. take(assignment): somebody asked this
    worker to serve these. leave(): an operator asks it to go, call drain. lose(subscription): another worker has it now,
    stop it. These run on the heartbeat's thread: return soon. wants(subscription): whether to claim an orphan."""

    def __init__(self, servers, group, instance_id, subscriptions, begin=None, take=None, leave=None, lose=None, wants=None):
        self.replicas = Replicas(servers)
        self.who = {"group": group, "instance_id": instance_id}
        self.incarnation = str(uuid.uuid4())  # new for every start: it reveals a restart
        self.serves = list(subscriptions)
        self.begin, self.take, self.leave, self.lose, self.wants = begin, take, leave, lose, wants
        self.in_flight = None
        self.known = set()
        self.wake, self.leaving, self.stopped = threading.Event(), False, False
        self.thread = threading.Thread(target=self._beats, name="coordsvc", daemon=True)

    def start(self):
        self.thread.start()
        if self.wants:
            threading.Thread(target=self._take_over, daemon=True).start()

    def serve(self, *subscriptions):
        """Adds to what is served, and reports it at once."""
        self.serves = self.serves + [s for s in subscriptions if s not in self.serves]
        self.wake.set()

    def claim(self, subscription):
        """Asks for the exclusive right to take over; an ApiException with status 409 says that somebody else has it."""
        claim = self.replicas.call(ClaimsApi, "create_claim", ClaimRequest(subscription=subscription, **self.who))
        threading.Thread(target=self._await_ready, args=(subscription,), daemon=True).start()
        return claim

    def drain(self, seconds, finish):
        """Announces that the worker leaves, lets it finish, and says so. Call it on SIGTERM, not within the handler itself."""
        self.leaving = True
        self._announce(seconds)
        finish()  # heartbeats continue meanwhile
        self.stopped = True
        self.wake.set()
        self.thread.join()
        self._announce(0, finished=True)  # the next owners begin now

    def _announce(self, seconds, finished=False):
        try:
            self.replicas.call(WorkersApi, "post_shutdown", ShutdownRequest(
                intent=Intent("graceful"), drain_timeout_seconds=float(seconds), incarnation=self.incarnation,
                subscriptions=self.serves, finished=finished, **self.who))
        except Exception:
            pass  # the work is finished with or without the service

    def _wait_for(self, api, name, **query):
        return self.replicas.call(api, name, wait="30", **query)

    def _take_over(self):
        version = "0"
        while not self.leaving:
            try:
                page = self._wait_for(OrphansApi, "list_orphans", group=self.who["group"], claimable=True, version=version)
                for name in filter(self.wants, {orphan.subscription for orphan in page.items}):
                    try:
                        self.claim(name)
                    except ApiException as refused:
                        if refused.status != 409:  # 409: another worker was faster
                            raise
                version = page.version
            except Exception:
                time.sleep(1)

    def _await_ready(self, subscription):
        try:
            while any(claim.state == "active" and not claim.ready for claim in
                      self._wait_for(ClaimsApi, "list_claims", subscription=subscription, **self.who).items):
                time.sleep(0.1)
        except Exception:
            pass  # a regular heartbeat brings the same news, later
        self.wake.set()

    def _beats(self):
        failures = 0
        while not self.stopped:
            self.wake.clear()
            try:
                more = {} if self.in_flight is None else {"in_flight_count": self.in_flight}
                if self.leaving:
                    more["pending"] = self.serves  # still stopping, also past the deadline
                reply = self.replicas.call(WorkersApi, "post_heartbeat", HeartbeatRequest(
                    timestamp=datetime.datetime.now(datetime.timezone.utc), incarnation=self.incarnation,
                    subscriptions=self.serves, **self.who, **more))
                wait, failures = reply.next_heartbeat_seconds, 0
                self._follow(reply)
            except Exception:
                wait = min(5, 0.2 * 2 ** failures) * random.uniform(0.5, 1.5)  # with jitter: not all at once
                failures = min(failures + 1, 10)
            self.wake.wait(wait)

    def _follow(self, reply):
        for loss in (reply.lost or []) if self.lose else []:
            self.lose(loss.subscription)
            self.serves = [s for s in self.serves if s != loss.subscription]
            self.wake.set()
        if self.leaving:
            return
        for claim in reply.claims:
            if claim.ready and claim.id not in self.known and self.begin:
                self.known.add(claim.id)
                self.begin(claim)
                self.serve(claim.subscription)  # reported from now on: with that the claim is done
        for assignment in reply.assignments:
            if assignment.id not in self.known and self.take:
                self.take(assignment)
                self.serve(*assignment.subscriptions)
                self.replicas.call(AssignmentsApi, "acknowledge_assignment", assignment.id)
                self.known.add(assignment.id)
        if self.leave and any(d.type == "drain" for d in reply.directives):
            self.leave()
