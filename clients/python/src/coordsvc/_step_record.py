"""The schedule and the results of one grant's steps."""

import math
import random
import threading
from collections.abc import Callable

from ._service import Json
from ._threads import clock

# A worker runs FIRSTS_AT_ONCE first steps at once, and then one in each FIRSTS_EVERY.
FIRSTS_AT_ONCE, FIRSTS_EVERY = 10, 60.0


class FirstSteps:
    """Lets a new subscription start at once, and keeps thousands from doing so."""

    def __init__(self) -> None:
        self._spent_until = -math.inf

    def delay(self, every: float, stepped_at: float | None) -> float:
        """It never passes the time that a subscription had before its checkpoint was replaced."""
        now = clock()
        spent = max(self._spent_until - now, 0) + FIRSTS_EVERY
        if spent > FIRSTS_AT_ONCE * FIRSTS_EVERY:
            return random.uniform(0, every if stepped_at is None else max(stepped_at + every - now, 0))
        self._spent_until = now + spent
        return 0.0


class StepRecord:
    """It travels with the checkpoint. The worker's thread reads it, so changes that belong together take `lock`."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self._inherited = self.begun = False
        self.every = self.timeout = 0.0
        # `due` moves on only with a success, or with `next_in`. `place` is the next due time by the period alone.
        self.due: float | None = None
        self.place = 0.0
        self.succeeded = self.failed = 0
        self.errors = 0  # those in a row, also of earlier owners
        self.succeeded_at = self.took = self.error_at = 0.0
        self.error = ""
        # An operator waits for a step while extra_asked is above extra_done.
        self.extra_asked = self.extra_done = 0
        self.wake: Callable[[], None] = lambda: None
        # When a stop will cut the running step, and the setting, once it has.
        self.stop_by: float | None = None
        self.cut_by = ""

    def inherit(self, granted: Json) -> None:
        self._inherited = True
        self.every, self.errors = granted["every_seconds"], granted["errors"]
        if "due_in_seconds" in granted:
            self.due = clock() + granted["due_in_seconds"]

    def ask_for_extra(self, number: int) -> None:
        if number > self.extra_asked:
            self.extra_asked = number
            self.wake()

    def take_over(self, every: float, timeout: float, stepped_at: float | None) -> None:
        """Continue the schedule of earlier owners. It leaves `due` None if a periodic step is a first one."""
        same_period = math.isclose(self.every, every, abs_tol=0.001)
        if not ((self._inherited or self.begun) and (same_period or self.due is None)):
            self.due = stepped_at + every if every and stepped_at is not None else None
        self.every, self.timeout, self.stop_by = every, timeout, None
        self.begun = True

    def next_place(self, began: float) -> float | None:
        """Move a place that a step has used to the one nearest to a period after its start, and return it."""
        if self.every and began >= self.place:
            self.place += (round((began - self.place) / self.every) + 1) * self.every
        return self.place if self.every else None

    def report(self) -> Json:
        now = clock()
        with self.lock:
            report: Json = {
                "every_seconds": self.every,
                "timeout_seconds": self.timeout,
                "errors": self.errors,
                "extra_step": self.extra_done,
                "cut_by": self.cut_by,
            }
            report = {key: value for key, value in report.items() if value}
            if self.due is not None:
                report["due_in_seconds"] = self.due - now
            if self.stop_by is not None:
                report["stop_in_seconds"] = self.stop_by - now
            if self.succeeded:
                age = now - self.succeeded_at
                report |= {"succeeded": self.succeeded, "success_age_seconds": age, "duration_seconds": self.took}
            if self.failed:
                report |= {"failed": self.failed, "error": self.error, "error_age_seconds": now - self.error_at}
        return report
