"""Handlers that follow the service's list."""

import asyncio
import copy
import json
import math
import time
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass

from ._errors import Lost
from ._member import Member, log
from ._offers import Offers
from ._outbox import Outbox
from ._reason import reason_of
from ._service import Json, Service
from ._share import Handler, Share, start_handler
from ._step import check_at_once
from ._step_loop import Slots
from ._stop import Stop
from ._threads import call_soon, clock, outlast_cancellation

# The service takes 16 KiB of refusals in a heartbeat. The rest follows when those are answered.
MAX_REFUSALS = 16 << 10

# A poison message that arrives long after a rollout must not take all workers out of service.
READY_FOR_GOOD = 600

# A leaving worker keeps time for its last messages before the SIGKILL that Docker sends after 10 s.
STOP_LIMIT = 7.0
# The least time for which the last checkpoints are tried.
LAST_SAVE = 2.0
# A step has STEP_GRACE. If the drain is longer than USUAL_DRAIN, it has all of that but AFTER_LAST_STEP.
STEP_GRACE, USUAL_DRAIN, AFTER_LAST_STEP = 10.0, 30.0, 5.0


@dataclass(frozen=True)
class Settings:
    """The options of `run` that are about handlers."""

    capacity: int | None
    staged: bool
    grace: float | None
    at_once: int | None
    on_ready: Callable[[bool], object] | None

    def __post_init__(self) -> None:
        if self.capacity is not None and not (isinstance(self.capacity, int) and self.capacity >= 0):
            raise ValueError(f"capacity is {self.capacity!r}; give a whole number")
        if self.grace is not None and not (isinstance(self.grace, int | float) and 0 <= self.grace < math.inf):
            raise ValueError(f"grace is {self.grace!r}; give the seconds that a handler needs to finish")
        check_at_once(self.at_once)


class _Running:
    """One call of the handler. The task belongs to the event loop, `stopping` to the worker's thread."""

    def __init__(self, share: Share) -> None:
        self.share, self.stopping = share, False
        self.config = json.dumps(share.config)  # a handler may change its own
        self.task: asyncio.Task[None] | None = None
        self.cancel: Callable[[], None] = lambda: None
        self.cancel_at = math.inf
        self.limited_by = ""  # the setting that has chosen cancel_at
        self.cancelled = False

    def serves(self) -> bool:
        return not self.stopping and not self.share._starting

    def is_prepared(self) -> bool:
        return not self.stopping and self.share._awaited and not self.share._token

    def loads(self) -> bool:
        return not self.stopping and self.share._starting and not self.is_prepared()


class Placed(Member):
    def __init__(
        self,
        offers: Offers,
        settings: Settings,
        service: Service,
        group: str,
        instance_id: str | None,
        labels: Json,
        drain: float,
    ) -> None:
        super().__init__(service, group, instance_id, labels, drain)
        self._offers, self._settings = offers, settings
        self._event_loop = asyncio.get_running_loop()
        self._listed: dict[str, int] = {}  # the token is 0 for a subscription that is only to be prepared
        self._grants: dict[str, Json] = {}  # each with its config, which the service leaves out once it runs
        self._running: dict[str, _Running] = {}
        self._failed: dict[str, tuple[int, str]] = {}  # until the service takes the name off the list
        self._stops: dict[str, Json] = {}  # the orders of the same list
        self._outbox = Outbox(self._running, self)
        self._slots: dict[object, Slots] = {}
        self._last_ended = -math.inf
        self._follow_at = -math.inf  # when the handlers must next be compared with the list
        self._impatient = False  # a second signal has come
        self._ready_since: float | None = None
        self._stop_when_cut_off = self._closed = self._warned = False

    def describe(self) -> Json:
        serving = {name: run.share for name, run in self._running.items() if run.serves()}
        # In pending, a subscription without a token would count as a second owner.
        granted = {name for name, run in self._running.items() if run.share._token}
        prepared = [name for name, run in self._running.items() if run.is_prepared()]
        cannot, room = {}, MAX_REFUSALS
        for name, (_, reason) in self._failed.items():
            if (room := room - len(name.encode()) - len(reason.encode())) >= 0:
                cannot[name] = reason
        return {
            "can_serve": self._offers.patterns,
            "capacity": self._settings.capacity,
            "follows": self._outbox.follows,
            "subscriptions": sorted(serving),
            "pending": sorted([*(granted - serving.keys()), *self._outbox.holding()]),
            "prepared": sorted(prepared) if self._settings.staged else None,
            "cannot": cannot,
            "work": {name: work for name, share in serving.items() if (work := share._work())},
            "unproved": sorted(name for name, share in serving.items() if share._unproved) or None,
            **self._outbox.describe(),
        }

    def hurry(self) -> None:
        self._follow_at = -math.inf
        super().hurry()

    def settle(self, reply: Json) -> None:
        self._outbox.settle(reply)

    def apply(self, reply: Json) -> None:
        self._note_readiness(version_failing=bool(reply.get("version_failing")))
        if reply.get("serve") is None:  # a revision is then that of the unchanged list
            self._outbox.follows = max(self._outbox.follows, reply.get("revision") or 0)
            return
        if reply["revision"] < self._outbox.follows:  # answers may overtake one another
            return
        self._outbox.follows, self._stop_when_cut_off = reply["revision"], reply.get("when_cut_off") == "stop"
        grants = [grant | {"fencing_token": 0} for grant in reply.get("prepare", [])] + reply["serve"]
        self._listed = {grant["subscription"]: grant["fencing_token"] for grant in grants}
        self._grants = {grant["subscription"]: self._with_config(grant) for grant in grants}
        self._stops = {order["subscription"]: order for order in reply.get("stop", [])}
        self._follow_at = -math.inf
        self._outbox.follow(reply["serve"], self._stops)
        self._failed = {name: why for name, why in self._failed.items() if self._listed.get(name) == why[0]}

    def _with_config(self, grant: Json) -> Json:
        known = self._grants.get(grant["subscription"])
        same_run = known is not None and known["fencing_token"] == grant["fencing_token"] != 0
        return known if known and same_run and "config" not in grant else grant

    def _note_readiness(self, version_failing: bool) -> None:
        if self._ready_since is None and not version_failing:
            self._ready_since = clock()
        elif self._ready_since is not None and version_failing and clock() < self._ready_since + READY_FOR_GOOD:
            self._ready_since = None
            log.warning("this version is failing, so the worker is not ready")
        else:
            return
        if on_ready := self._settings.on_ready:
            call_soon(self._event_loop, lambda: on_ready(not version_failing))

    def idle(self) -> bool:
        """The next owners start as soon as the last notification arrives, so it waits for the last checkpoints."""
        return not self._running and (not self._outbox.holding() or clock() >= self._saves_until())

    def _saves_until(self) -> float:
        since = clock() if self.leaving_since is None else self.leaving_since
        patience = USUAL_DRAIN if self._has_long_drain() else STOP_LIMIT
        silent = max(since, self._outbox.receipt_at) + patience  # a busy service needs many requests
        return max(self._last_ended + LAST_SAVE, min(since + self.drain_seconds, silent))

    def vacated(self) -> bool:
        return not self._running and not self._outbox.holding()

    def stop_all(self) -> None:
        self.leave()
        self._closed = self._impatient = True

    async def abandon(self) -> None:
        """Stop the handlers that are left after the worker's thread has failed."""
        for run in self._running.values():
            self._cancel(run)
        if tasks := [run.task for run in self._running.values() if run.task]:
            await outlast_cancellation(asyncio.create_task(asyncio.wait(tasks)), lambda: None)

    def advance(self, now: float) -> float:
        deadlines = [self._outbox.advance(now)]
        if self._stop_when_cut_off and (self._listed or self._stops):
            if self._connected():
                deadlines.append(self.answered_at + self.timeout)
            else:
                log.warning("no heartbeat was answered for %g s; stopping all subscriptions", self.timeout)
                self._listed, self._stops = {}, {}
                self._follow_at = now
        if self.leaving_since is not None and not self._closed:
            # The service takes each name off the list when another worker has room.
            until = self.leaving_since + self._wait_for_successors()
            self._closed = now >= until or self.failures > 1 or self.announcement_failed
            deadlines.append(until)
            unexpected = self._listed and not self._settings.staged  # a staged successor is loading
            if now >= self.leaving_since + 1 and unexpected and not self._warned:
                log.warning("no other worker has room; serving for at most %.0f s more", until - now)
                self._warned = True
        if now >= self._follow_at or self.leaving_since is not None:
            self._follow(now)
            graces = (run.cancel_at for run in self._running.values() if not run.cancelled)
            self._follow_at = min(graces, default=math.inf)
        return min(*deadlines, self._follow_at)

    def _connected(self) -> bool:
        return clock() < self.answered_at + self.timeout

    def _follow(self, now: float) -> None:
        for run in self._running.values():
            if run.stopping or self._closed or not self._goes_on(run):
                self._ask_to_stop(run, now)
        new = self._listed.keys() - self._running.keys() - self._failed.keys()
        if self.leaving_since is not None or not new:
            return
        room = len(new)
        if self._settings.staged and self._settings.at_once:
            room = max(0, self._settings.at_once - sum(run.loads() for run in self._running.values()))
        for name in sorted(new, key=lambda name: (not self._listed[name], name))[:room]:  # preparations can wait
            handler, index = self._offers.match(name)
            config = copy.deepcopy(self._grants[name].get("config"))  # a handler may change its own
            self._start(handler, Share(name, self._listed[name], index, config))

    def _goes_on(self, run: _Running) -> bool:
        """Give a preparing handler its token, or return False if the handler must stop."""
        share = run.share
        token = self._listed.get(share.subscription)
        if share._token or token is None:
            return token == share._token
        if json.dumps(self._grants[share.subscription].get("config")) != run.config:
            return False
        if token:
            share._token = token
            share._checkpoint = self._outbox.of(share.subscription, token)
            share._decide()
            self.hurry()
        return True

    def _start(self, handler: Handler, share: Share) -> None:
        if share._token:
            log.info("starting %s with token %d", share.subscription, share._token)
        else:
            log.info("preparing %s", share.subscription)
            share._decided = Future()
        run = self._running[share.subscription] = _Running(share)
        share._owned = not self._settings.staged
        share._starting = self._settings.staged
        share._outbox = self._outbox
        share._at_once = self._settings.at_once
        share._slots = self._slots
        share._checkpoint = self._outbox.of(share.subscription, share._token)
        share._on_change = lambda: self.post(self.hurry)
        share._valid = lambda: not self._stop_when_cut_off or self._connected()

        def begin() -> None:
            run.task, run.cancel = start_handler(handler, share)
            run.task.add_done_callback(ended)

        def ended(task: asyncio.Task[None]) -> None:
            error = asyncio.CancelledError() if task.cancelled() else task.exception()
            self.post(lambda: self._returned(run, error))

        call_soon(self._event_loop, begin)
        self.hurry()

    def _order_for(self, share: Share) -> Json:
        order = self._stops.get(share.subscription)
        if order and order["fencing_token"] == share._token:
            return order
        still_owned = share._token and self._listed.get(share.subscription) == share._token
        return {"reason": "drained" if still_owned else "lost"}

    def _has_long_drain(self) -> bool:
        return self.drain_seconds > USUAL_DRAIN

    def _wait_for_successors(self) -> float:
        return min(self.drain_seconds / 2, math.inf if self._has_long_drain() else STOP_LIMIT)

    def _end_of_grace(self, share: Share, order: Json, now: float) -> tuple[float, str]:
        """Return until when a handler may go on, and which setting says so."""
        if self._settings.grace is not None or not share._loop:
            grace = self._settings.grace or 0
            return now + grace, f"its grace of {grace:g} s"
        end = now + STEP_GRACE, f"the default grace of {STEP_GRACE:g} s"
        if self._has_long_drain() and (self.leaving_since is not None or order["reason"] == "moved"):
            last = (self.leaving_since or now) + self.drain_seconds - AFTER_LAST_STEP
            end = last, f"the drain of {self.drain_seconds:g} s"
        if self.leaving_since is None and (patience := order.get("patience_seconds")):
            return max(end, (now + patience, f"balancing's limit of {patience:.0f} s"))
        return end

    def _deadline(self, share: Share, order: Json, now: float) -> tuple[float, str]:
        """Limit that grace by the drain."""
        if order["reason"] == "lost" or not share._owned:
            return now, ""
        if self._impatient:
            return now, "a second signal"
        ends = [self._end_of_grace(share, order, now)]
        if self.leaving_since is not None:
            ends.append((self.leaving_since + self.drain_seconds, f"the drain of {self.drain_seconds:g} s"))
            if not self._has_long_drain() and (self._settings.grace or 0) <= STOP_LIMIT:
                ends.append((self.leaving_since + STOP_LIMIT, f"the stop limit of {STOP_LIMIT:g} s"))
        return min(ends)

    def _ask_to_stop(self, run: _Running, now: float) -> None:
        """Tell a handler to stop, or bring its deadline forward."""
        if run.cancelled:
            return
        share, order = run.share, self._order_for(run.share)
        lost = order["reason"] == "lost"
        deadline, setting = self._deadline(share, order, now)
        if deadline < run.cancel_at:
            reason = share._stop.reason if share._stop and not lost else order["reason"]
            run.stopping, run.cancel_at, run.limited_by = True, deadline, setting
            share._ask(Stop(reason, time.time() + deadline - now, self.intent if reason == "drained" else None))
            if share._loop and setting:
                share._loop.note_stop(deadline)
            self.hurry()
        if now >= run.cancel_at:
            if share._loop and run.limited_by:
                share._loop.note_cut(run.limited_by)
            self._cancel(run)

    def _cancel(self, run: _Running) -> None:
        run.stopping = run.cancelled = True
        run.share.lost.set()
        run.share._decide()
        call_soon(self._event_loop, lambda: run.cancel())

    def _returned(self, run: _Running, error: BaseException | None) -> None:
        name, expected = run.share.subscription, isinstance(error, asyncio.CancelledError | Lost | None)
        del self._running[name]
        self._last_ended = clock()
        run.share.lost.set()
        if not run.stopping and self.leaving_since is None:
            reason = "the handler returned before it was stopped" if error is None else reason_of(error)
            log.error("the handler of %s failed: %s", name, reason, exc_info=None if expected else error)
            self._failed[name] = run.share._token, reason
        elif expected:
            log.info("stopped %s", name)
        else:
            log.warning("the handler of %s stopped with an error", name, exc_info=error)
        self.hurry()
