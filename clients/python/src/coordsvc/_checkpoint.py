"""Checkpoints, and their way to the service."""

import json
import math
import threading
from collections.abc import Callable, Container
from concurrent.futures import Future
from typing import Any

from ._errors import Lost
from ._member import log
from ._service import Json
from ._threads import clock

MAX_BYTES = 1 << 10
# How much of a heartbeat its checkpoints may take. The rest follows at once.
MAX_SENT = 256 << 10
TOO_OLD = "this version of coordsvc keeps no checkpoints; upgrade the service"


def encode(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":"), allow_nan=False)
    if (size := len(text.encode())) > MAX_BYTES:
        raise ValueError(f"the checkpoint has {size} bytes of JSON; it may have {MAX_BYTES}")
    return text


class Checkpoint:
    """That of one grant. Handlers change it on their threads, and the worker's thread sends it."""

    def __init__(self, token: int, text: str, hurry: Callable[[], None] | None = None) -> None:
        self.token = token
        self.text = text
        self.stepped_at: float | None = None
        self.sent_at = -math.inf
        self._hurry = hurry  # None without a worker
        self._lock = threading.Lock()
        self._has_saved = self._has_stepped = False
        # The service has answered the saves up to _settled. Those up to _flushed are urgent.
        self._sequence = self._settled = self._flushed = 0
        self._refusal: str | None = None
        self._waiting: list[tuple[int, Future[None]]] = []

    @property
    def unsettled(self) -> bool:
        return self._sequence > self._settled

    @property
    def urgent(self) -> bool:
        return self._flushed > self._settled

    def save(self, text: str) -> None:
        with self._lock:
            self.text = text
            self._has_saved = True
            self._sequence += 1

    def note_step(self, began: float) -> None:
        with self._lock:
            self.stepped_at = began
            self._has_stepped = True
            self._sequence += 1
        self.send_soon()

    def make_urgent(self) -> None:
        self._flushed = self._sequence

    def send_soon(self) -> None:
        self.make_urgent()
        if self._hurry and self.urgent:
            self._hurry()

    def flush(self) -> Future[None]:
        stored: Future[None] = Future()
        stored.set_running_or_notify_cancel()
        with self._lock:
            self._waiting.append((self._sequence if self._hurry else 0, stored))
        self.send_soon()
        self._wake()
        return stored

    def message(self, name: str) -> Json:
        with self._lock:
            message: Json = {"subscription": name, "fencing_token": self.token, "sequence": self._sequence}
            if self._has_saved:
                message["json"] = self.text
            if self._has_stepped and self.stepped_at is not None:
                message["step_age_seconds"] = clock() - self.stepped_at
        return message

    def settle(self, receipt: Json) -> None:
        if receipt["sequence"] <= self._settled:
            return
        refusal = receipt.get("refused")
        if refusal and refusal != self._refusal:
            log.warning("the checkpoint of %s was not stored: %s", receipt["subscription"], refusal)
        with self._lock:
            self._settled, self._refusal = receipt["sequence"], refusal
        self._wake()

    def give_up(self, why: str) -> None:
        """End the flushes that wait."""
        with self._lock:
            waiting, self._waiting = self._waiting, []
        for _, stored in waiting:
            stored.set_exception(Lost(why))

    def _wake(self) -> None:
        with self._lock:
            answered = [stored for sequence, stored in self._waiting if sequence <= self._settled]
            self._waiting = [waits for waits in self._waiting if waits[0] > self._settled]
            refusal = self._refusal
        for stored in answered:
            if refusal:
                stored.set_exception(Lost(f"the checkpoint was not stored: {refusal}"))
            else:
                stored.set_result(None)


class Outbox:
    """Sends the checkpoints of a worker's grants until the service has answered them, on the worker's thread."""

    def __init__(self, running: Container[str], post: Callable[[Callable[[], object]], None]) -> None:
        self._running = running
        self._post = post
        self._by_name: dict[str, Checkpoint] = {}
        self._not_before = -math.inf  # the end of the wait that the service has asked for
        self._ignored = False  # the service was rolled back to a version without checkpoints
        self._hurried = False

    def of(self, name: str, token: int) -> Checkpoint | None:
        found = self._by_name.get(name)
        return found if found and found.token == token else None

    def follow(self, grants: list[Json]) -> None:
        """Take the checkpoints of new grants, and drop those that neither a handler nor the service needs."""
        listed = {grant["subscription"] for grant in grants}
        for name, known in list(self._by_name.items()):
            if name not in listed and name not in self._running and (self._ignored or not known.unsettled):
                del self._by_name[name]
        for grant in grants:
            name, token, given = grant["subscription"], grant["fencing_token"], grant.get("checkpoint")
            if given is not None and not self.of(name, token):  # under a known token, this process has the newest
                self._by_name[name] = Checkpoint(token, given.get("json", "null"), lambda: self._post(self._hurry))
                if "step_age_seconds" in given:
                    self._by_name[name].stepped_at = clock() - given["step_age_seconds"]

    def holding(self) -> list[str]:
        """The stopped subscriptions whose next owners must wait for their last checkpoints."""
        if self._ignored:
            return []
        return [name for name, known in self._by_name.items() if known.unsettled and name not in self._running]

    def describe(self) -> Json:
        """Those of stopped handlers go first, then those that have waited longest."""
        now = clock()
        others = [name for name, known in self._by_name.items() if known.unsettled and name in self._running]
        others.sort(key=lambda name: self._by_name[name].sent_at)
        saves, flush, room = [], False, MAX_SENT
        for name in self.holding() + (others if now >= self._not_before else []):
            known = self._by_name[name]
            message = known.message(name)
            room -= len(json.dumps(message)) + 2
            if room < 0 or name not in self._running:
                known.make_urgent()
            flush = flush or known.urgent
            if room >= 0:
                known.sent_at = now
                saves.append(message)
        return {"checkpoints": saves, "flush": flush} if saves else {}

    def settle(self, reply: Json) -> None:
        """Apply the answer to a heartbeat that had checkpoints."""
        if "saved" not in reply and not self._ignored:
            log.warning(TOO_OLD)
        self._ignored = "saved" not in reply
        for receipt in reply.get("saved", []):
            if known := self.of(receipt["subscription"], receipt["fencing_token"]):
                known.settle(receipt)
        if wait := reply.get("checkpoint_wait_seconds"):
            self._not_before = clock() + wait
            self._hurried = any(known.urgent for known in self._by_name.values())

    def _hurry(self) -> None:
        self._hurried = True

    def advance(self, now: float, send: Callable[[], None]) -> float:
        """Ask for a heartbeat if a flush waits, and return the next deadline."""
        if self._hurried and now >= self._not_before:
            self._hurried = False
            send()
        return self._not_before if self._hurried else math.inf
