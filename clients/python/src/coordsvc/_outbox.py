"""The way of checkpoints to the service."""

import json
import math
from collections.abc import Callable, Container
from functools import partial

from ._checkpoint import AT_ONCE, GATHERED, ROUTINE, Checkpoint
from ._member import Answer, Member
from ._service import Json
from ._step_record import FirstSteps
from ._threads import clock

# How much of a request its checkpoints may take. The rest follows at once.
MAX_SENT = 256 << 10
# How long heartbeats carry all checkpoints after a call for results has failed. They have the retries.
CALL_PAUSE = 10.0
# When a call also takes a plain save. On a slow store, the calls leave no turn for heartbeats.
OVERLOOKED_AFTER = 5.0


class Outbox:
    """Sends the checkpoints of a worker's grants until the service has answered them, on the worker's thread."""

    def __init__(self, running: Container[str], member: Member) -> None:
        self.receipt_at = -math.inf
        self.follows = 0  # the revision of the worker's list
        self.firsts = FirstSteps()
        self._running, self._member = running, member
        self._by_name: dict[str, Checkpoint] = {}
        self._changed: set[str] = set()  # those that may be unsettled, so that a save need not look at all
        # The last values of grants that have ended without a stop order. A restored store may lack them.
        self._lost: dict[str, Json] = {}
        # The next request leaves _pace after _sent_at, but not before _not_before, which the service sets.
        self._pace = math.inf
        self._sent_at = self._not_before = self._gather_until = clock() - GATHERED
        self._calling = False
        self._failed_at: float | None = None

    def of(self, name: str, token: int) -> Checkpoint | None:
        found = self._by_name.get(name)
        return found if found and found.token == token else None

    def follow(self, grants: list[Json], stops: dict[str, Json]) -> None:
        """Take the checkpoints of new grants, and drop those that neither a handler nor the service needs."""
        listed = {grant["subscription"]: grant["fencing_token"] for grant in grants}
        for name, known in list(self._by_name.items()):
            if not known.unlisted and listed.get(name) != known.token:
                self._note_end(name, known, stops.get(name, {}))
            if name not in listed and name not in self._running and not known.unsettled:
                del self._by_name[name]
        for grant in grants:
            # Under a known token, this process has the newest value.
            taken = self.of(grant["subscription"], grant["fencing_token"]) or self._adopt(grant)
            if taken and "extra_step" in grant:
                taken.step.ask_for_extra(grant["extra_step"])

    def _note_end(self, name: str, known: Checkpoint, order: Json) -> None:
        known.unlist()
        if order.get("fencing_token") != known.token and known.text != "null":
            self._lost[name] = {"subscription": name, "fencing_token": known.token, "sequence": 0, "json": known.text}

    def _adopt(self, grant: Json) -> Checkpoint | None:
        if (given := grant.get("checkpoint")) is None:
            return None
        name = grant["subscription"]
        taken = Checkpoint(grant["fencing_token"], given.get("json", "null"), partial(self._hurry, name))
        if "step_age_seconds" in given:
            taken.stepped_at = clock() - given["step_age_seconds"]
        if "step" in given:
            taken.step.inherit(given["step"])
        if (own := self.of(name, given.get("continues", 0))) and own.text != taken.text:
            taken.go_on_from(own)
        if self._lost.get(name, {}).get("json") == taken.text:
            del self._lost[name]
        self._by_name[name] = taken
        return taken

    def _unsettled(self) -> list[str]:
        names = []
        for name in self._changed.copy():
            self._changed.discard(name)  # before the look, because a handler may save meanwhile
            if (known := self._by_name.get(name)) and known.unsettled:
                names.append(name)
        self._changed.update(names)
        return sorted(names)

    def holding(self) -> list[str]:
        """The stopped subscriptions whose next owners must wait for their last checkpoints."""
        return [name for name in self._unsettled() if name not in self._running]

    def _waiting(self, wanted: Callable[[Checkpoint], bool]) -> list[str]:
        """Unsettled checkpoints of running handlers, first those that have waited longest."""
        names = [name for name in self._unsettled() if name in self._running and wanted(self._by_name[name])]
        return sorted(names, key=lambda name: self._by_name[name].sent_at)

    def _urgent(self) -> list[str]:
        return self._waiting(lambda known: known.urgent)

    def _uses_call(self) -> bool:
        return self._failed_at is None

    def describe(self) -> Json:
        """A heartbeat takes the checkpoints of stopped handlers, and those that no call for results will take."""
        names = self.holding()
        for name in names:
            self._by_name[name].make_urgent()
        if clock() >= self._not_before:
            names += self._waiting(lambda known: not (self._uses_call() and known.urgent))
        saves = self._pack(names)
        return {"checkpoints": saves, "flush": any(self._by_name[name].urgent for name in names)} if saves else {}

    def _pack(self, names: list[str]) -> list[Json]:
        """Return the saves that fit into one request, and make the others urgent."""
        saves, room, now = [], MAX_SENT, clock()
        for name in names:
            known = self._by_name[name]
            message = known.message(name)
            room -= len(json.dumps(message)) + 2
            if room < 0:
                known.make_urgent()
            else:
                known.sent_at = now
                saves.append(message)
        for message in self._lost.values():
            room -= len(json.dumps(message)) + 2
            if room < 0:
                break
            saves.append(message)
        return saves

    def settle(self, reply: Json) -> None:
        """Apply the answer to a request that had checkpoints."""
        if self._failed_at is not None and clock() >= self._failed_at + CALL_PAUSE:
            self._failed_at = None
        for receipt in reply.get("saved", []):
            self.receipt_at = clock()
            if receipt["sequence"] == 0:
                self._lost.pop(receipt["subscription"], None)
            elif known := self.of(receipt["subscription"], receipt["fencing_token"]):
                known.settle(receipt)
        if wait := reply.get("checkpoint_wait_seconds"):
            self._not_before = clock() + wait
        # Without a newer request to send, those that are left did not fit, or the store did not take them.
        if self._pace == math.inf and not self._calling and (wait or self._uses_call()) and self._urgent():
            self._pace = AT_ONCE

    def _hurry(self, name: str, pace: float) -> None:
        """Any thread may call it, after it has changed a checkpoint. The pace is infinite unless that is urgent."""
        self._changed.add(name)

        def quicken() -> None:
            self._pace = min(self._pace, pace)

        if pace < self._pace:
            self._member.post(quicken)

    def advance(self, now: float) -> float:
        """Send the urgent checkpoints if that is due, and return the next deadline."""
        if self._calling or self._pace == math.inf:
            return math.inf
        due = max(self._sent_at + min(self._pace, GATHERED), self._not_before)
        if self._pace == ROUTINE:
            due = max(due, self._gather_until)
        if now < due:
            return due
        self._pace = math.inf
        if names := self._urgent():
            self._sent_at = now
            self._send(names)
        return math.inf

    def _send(self, names: list[str]) -> None:
        member = self._member
        if not self._uses_call():
            member.hurry()
            return
        body: Json = {key: member.who[key] for key in ("group", "instance_id")}
        body["follows"] = self.follows
        overlooked = self._waiting(lambda known: not known.urgent and clock() > known.sent_at + OVERLOOKED_AFTER)
        body["checkpoints"] = self._pack(names + overlooked)
        self._calling = True
        member.send(lambda: member.service.call("/v1/results", body), self._answered)

    def _answered(self, answer: Answer) -> None:
        self._calling = False
        if answer.exception():
            self._failed_at, self._pace = clock(), AT_ONCE
            return
        self._gather_until = clock() + min(answer.result().get("gather_seconds", 0), ROUTINE)
        holding = self.holding()
        self.settle(answer.result())
        if holding and holding != self.holding():  # its handler has stopped meanwhile, and the next owner waits
            self._member.hurry()
