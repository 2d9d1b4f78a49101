import atexit
import concurrent.futures
import math
import sys
import threading
from collections.abc import Iterable, Mapping, Sequence
from types import TracebackType
from typing import Self

from ._member import Member, log
from ._offers import list_of
from ._reason import describe_failure
from ._service import Json, Service
from ._threads import clock

# How long a start waits for replicas that run, but have no leader.
LEADER_WITHIN = 10.0


class Reporting(Member):
    def __init__(self, service: Service, group: str, instance_id: str | None, labels: Json, drain: float) -> None:
        super().__init__(service, group, instance_id, labels, drain)
        self.serves: list[str] = []
        self.lost: frozenset[str] = frozenset()
        self.fixed: frozenset[str] = frozenset()  # the program cannot give these up one by one
        self._may_have_replacement = True
        self.draining = threading.Event()
        self.messages: Json = {}
        self._finished = False

    def describe(self) -> Json:
        return {"subscriptions": self.serves, "pending": self.serves if self.draining.is_set() else [], **self.messages}

    def apply(self, reply: Json) -> None:
        lost = {loss["subscription"]: loss["holder"] for loss in reply.get("lost") or []}
        for name in lost.keys() - self.lost:
            log.warning("%s has taken %s over; stop serving it", lost[name], name)
        self.lost = frozenset(lost)
        self._may_have_replacement = bool(reply.get("awaits_replacement"))
        if self.lost & self.fixed:
            self.leave()

    def await_replacements(self) -> None:
        """An outage of the service must not keep the work from starting, so each wait has an end."""
        lacks_leader = not math.isfinite(self.answered_at) and self.service.is_alive()
        give_up = clock() + (LEADER_WITHIN if lacks_leader else 0)
        logged = False
        while self._may_have_replacement and not self.draining.wait(0.05):
            if math.isfinite(self.answered_at) and self._may_have_replacement:
                give_up = self.answered_at + self.timeout + self.drain_seconds
                if not logged:
                    log.warning("waiting for a replacement to hand the work back")
                    logged = True
            if clock() >= give_up and self._may_have_replacement:
                log.warning("starting without a response from coordsvc; a replacement may still run the same work")
                return

    def can_raise(self) -> bool:
        return not self.first_answer.done()

    def idle(self) -> bool:
        return self._finished

    def leave(self, intent: str = "graceful") -> None:
        super().leave(intent)
        self.draining.set()

    def finish(self, failure: Json | None) -> None:
        self.abrupt = self.leaving_since is None
        self.leave()
        self._finished = True
        if failure is not None:
            self.intent, self.metadata = "health_failure", failure


class Worker:
    """Reports a program that chooses its work itself. `watch` passes one to its work, and suits most programs.

    Create one yourself if your program or its framework owns the signals:

        with coordsvc.Worker(group="orders", serves=["invoices"]):
            main()

    A thread sends the heartbeats. The end of the block reports that the work has stopped, and an exception
    reports a failure. It handles no signals: let your SIGTERM handler call `drain`. See `run` for the options.
    """

    def __init__(
        self,
        *,
        serves: Iterable[str] = (),
        group: str = "default",
        url: str | Sequence[str] | None = None,
        instance_id: str | None = None,
        labels: Mapping[str, str] | None = None,
        drain: float = 30.0,
        token: str | None = None,
        token_file: str | None = None,
        ca_file: str | None = None,
    ) -> None:
        service = Service(url, token, ca_file, token_file)
        self._member = Reporting(service, group, instance_id, dict(labels or {}), drain)
        self._member.serves = list_of(serves)
        self._left: concurrent.futures.Future[None] | None = None
        self._counting = threading.Lock()
        self._counts = {"succeeded": 0, "failed": 0}

    @property
    def serves(self) -> tuple[str, ...]:
        """What the program serves. Assign to it, and a heartbeat reports it at once."""
        return tuple(self._member.serves)

    @serves.setter
    def serves(self, names: Iterable[str]) -> None:
        self._member.serves = list_of(names)
        self._member.post(self._member.hurry)

    @property
    def lost(self) -> frozenset[str]:
        """Those of `serves` that another process has taken over. Stop them, and remove them from `serves`."""
        return self._member.lost

    @property
    def draining(self) -> threading.Event:
        """Set after `drain`, or when an operator asks for one. Finish the work and leave the block then."""
        return self._member.draining

    def count_message(self, *, failed: bool = False) -> None:
        """Count a message that has succeeded, or was given up. Don't count a retry. Any thread may call it."""
        with self._counting:
            self._counts["failed" if failed else "succeeded"] += 1
            self._member.messages = {"messages": dict(self._counts)}

    def start(self) -> Self:
        """Begin the heartbeats, and wait for the first. Raises Refused, but goes on if the service is unavailable."""
        if self._left or self._member.service.forked:
            raise RuntimeError("this Worker was started before, or created in another process; create a new one")
        self._left = self._member.start()
        concurrent.futures.wait([self._left, self._member.first_answer], return_when="FIRST_COMPLETED")
        if self._left.done():
            self._left.result()
        atexit.register(self._at_exit)
        return self

    def drain(self) -> None:
        """Announce that the program is leaving. It returns at once, and is safe in a signal handler."""
        self._member.post(self._member.leave)

    def close(self, *, failed: bool = False) -> None:
        """Report that the work has stopped. The interpreter's exit calls it too.

        In an outage it waits for a second, or until 8 s after `drain`.
        """
        self._end({} if failed else None)

    def _end(self, failure: Json | None) -> None:
        if self._left and not self._member.service.forked:
            atexit.unregister(self._at_exit)
            self._member.post(lambda: self._member.finish(failure))
            concurrent.futures.wait([self._left])

    def _at_exit(self) -> None:
        error = getattr(sys, "last_value", None)
        self._end(describe_failure(error) if isinstance(error, Exception) else None)

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self._end(describe_failure(error) if isinstance(error, Exception | SystemExit) else None)
