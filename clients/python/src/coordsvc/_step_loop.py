"""The steps of one share: when each runs, and what its result changes."""

import asyncio
import inspect
import math
import random
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

from ._checkpoint import AT_ONCE, GATHERED, ROUTINE, Checkpoint
from ._member import log
from ._reason import reason_of
from ._share import Share, call
from ._threads import call_soon, clock

RETRIES_IN_PLACE = 2
LONGEST_RETRY_WAIT = 30.0
# How often a step without a period sends successes that have changed nothing.
QUIET_SUCCESSES = 60.0
# So many steps in a row, each without progress and shorter than SPIN_TIME, get a warning.
SPINS_TO_WARN, SPIN_TIME = 100, 0.05
LONG_WAIT = 5.0


def shared_wait(until: float) -> float:
    """End a long wait at the next tenth of a second. Waking the process costs more than most steps."""
    wait = until - clock()
    return wait if wait < LONG_WAIT else wait + -until % 0.1


@dataclass
class Step:
    """What the shares of one handler have in common."""

    function: Callable[[Share], Any]
    every: float
    timeout: float
    warned_of_spinning: bool = False


class Slots(asyncio.Semaphore):
    """Limits the steps that run at a time. `moves` counts their signs of progress."""

    def __init__(self, limit: int | None) -> None:
        super().__init__(limit or 2**31)
        self.moves = 0


class StepLoop:
    def __init__(self, step: Step, share: Share, checkpoint: Checkpoint, slots: Slots) -> None:
        self._step, self._share, self._checkpoint, self._slots = step, share, checkpoint, slots
        self._record = checkpoint.step
        # A step waits until _wake_at, is then queued for a slot, and is then stepping.
        self._wake_at = -math.inf
        self._queued = self._stepping = False
        self._woken = asyncio.Event()
        self._seen_moves = self._spins = 0
        self._told_at = -math.inf  # when a success was last put into the outbox
        # The state at the start of the newest step. _extra is the operator's request that it answers.
        self._began = 0.0
        self._extra = self._record.extra_done
        self._progress = checkpoint.text, share._position
        self._cancelled_by, self._has_result = "", False

    async def run(self) -> None:
        share = self._share
        self._take_over()
        share.ready()
        while await self._await_time() and await self._await_slot():
            try:
                await self._in_slot()
            except Exception as error:
                if not await self._retries(error):
                    raise
                log.warning("the step of %s failed; retrying: %r", share.subscription, error, exc_info=True)

    def _take_over(self) -> None:
        """The time of a first step is stored, so that restarts cannot put it off."""
        share, record, every = self._share, self._record, self._step.every
        loop = asyncio.get_running_loop()
        record.wake = lambda: call_soon(loop, self._woken.set)
        record.take_over(every, self._step.timeout, self._checkpoint.stepped_at)
        if every and record.due is None:
            delay = share._outbox.firsts.delay(every, self._checkpoint.stepped_at) if share._outbox else 0.0
            record.due = clock() + delay
            self._checkpoint.begin_period(record.due - every)
            log.info("the first step of %s is due in %.0f s", share.subscription, delay)
        if record.due is not None:
            record.place = self._wake_at = record.due
        share._loop = self
        share._unproved = record.errors > 0 or self._wake_at <= clock()
        share._count_report()
        self._checkpoint.tell()

    def _is_early(self) -> bool:
        return clock() < self._wake_at and self._record.extra_asked == self._extra

    async def _await_time(self) -> bool:
        """Wait until a step is due, or an operator asks for one. Return False if the handler must stop."""
        if not self._is_early():
            await asyncio.sleep(0)
        while self._is_early() and not self._share.stopping:
            self._woken.clear()
            timer = asyncio.get_running_loop().call_later(shared_wait(self._wake_at), self._woken.set)
            try:
                await self._woken.wait()
            finally:
                timer.cancel()
        self._wake_at = min(self._wake_at, clock())
        return not self._share.stopping

    async def _await_slot(self) -> bool:
        share = self._share
        if not self._slots.locked():
            return await self._slots.acquire()
        taking = asyncio.create_task(self._slots.acquire())
        asked = asyncio.create_task(share._asked.wait_here())
        goes_on = False
        self._queued = True
        try:
            await asyncio.wait([taking, asked], return_when=asyncio.FIRST_COMPLETED)
            goes_on = not share.stopping
        finally:
            self._queued = False
            asked.cancel()
            if not goes_on and not taking.cancel():
                self._slots.release()
        return goes_on

    def waits_in_order(self) -> bool:
        """Whether the step is not due, or stands in a queue that has moved since the last call.

        A queue excuses one period at most. The worker's thread asks, so a blocked event loop hides nothing.
        """
        if not self._queued:
            return self._is_early()
        before, self._seen_moves = self._seen_moves, self._slots.moves
        return self._seen_moves != before and (not self._step.every or clock() < self._wake_at + self._step.every)

    def is_known(self) -> bool:
        """Whether the service knows that the handler is a step."""
        return self._checkpoint.is_stored

    def note_progress(self) -> None:
        if self._stepping:
            self._slots.moves += 1

    def note_stop(self, deadline: float) -> None:
        if self._stepping:
            self._record.stop_by = deadline
            self._checkpoint.tell(AT_ONCE)

    def note_cut(self, setting: str) -> None:
        if self._stepping:
            self._cancelled_by = setting
            self.note_stop(clock())

    def _report_cut(self) -> None:
        """A step that ignores its cancellation may still return a new checkpoint, and is then not repeated."""
        if self._cancelled_by and not self._has_result:
            log.warning(
                "the step of %s was cut by %s, and will be repeated", self._share.subscription, self._cancelled_by
            )
            self._record.cut_by = self._cancelled_by
            self._checkpoint.tell(AT_ONCE)

    def time_left(self) -> float:
        return self._began + self._step.timeout - clock() if self._stepping and self._step.timeout else math.inf

    def check_timeout(self) -> None:
        if self.time_left() <= 0:
            raise self._timed_out()

    def _timed_out(self) -> TimeoutError:
        return TimeoutError(f"the step has timed out after {self._step.timeout:g} s")

    async def _in_slot(self) -> None:
        share = self._share
        self._began, self._extra = clock(), self._record.extra_asked
        self._progress = self._checkpoint.text, share._position
        self._stepping, self._has_result = True, False
        share._begin_step()
        share._count_report()
        try:
            if not share.stopping:  # a stop that came before _stepping was set has announced no deadline
                await call(self._once, share, on_loop=inspect.iscoroutinefunction(self._step.function))
        finally:
            self._stepping = False
            self._report_cut()
            self._slots.release()

    def _once(self, share: Share) -> Awaitable[None] | None:
        """A plain function's result is saved on its own thread, so that a late cancellation cannot drop it."""
        result = self._step.function(share)
        if inspect.isawaitable(result):
            return self._await_result(result)
        self._finish(result)
        return None

    async def _await_result(self, running: Awaitable[object]) -> None:
        try:
            async with asyncio.timeout(self._step.timeout or None) as limit:
                result = await running
        except TimeoutError as error:
            if limit.expired():
                raise self._timed_out() from error
            raise
        self._finish(result)

    def _finish(self, result: object) -> None:
        if result is not None:
            self._share.save(result)
        self._has_result = self._checkpoint.text != self._progress[0]
        if not self._share.lost.is_set():  # a step that was cut is no success, and has not used up its period
            self.check_timeout()
            self._stepping = False
            self._note_success()
            self._warn_of_spinning()

    def _note_success(self) -> None:
        record, chosen, now = self._record, self._share._next_in, clock()
        pressing = record.errors or self._extra > record.extra_done
        awaited = pressing or not record.succeeded or chosen is not None
        was_due = record.due is None or self._began >= record.due  # an operator's extra step leaves the schedule alone
        with record.lock:
            record.succeeded += 1
            record.succeeded_at, record.took = now, now - self._began
            record.errors, record.extra_done = 0, self._extra
            if was_due:
                record.due = record.next_place(self._began)
            if chosen is not None:
                record.due = now + chosen
        if was_due and record.every:
            self._checkpoint.begin_period(self._began)
        self._wake_at = now if record.due is None else record.due
        self._share._unproved = False
        if record.every or awaited or now >= self._told_at + QUIET_SUCCESSES:
            self._told_at = now
            self._checkpoint.tell(GATHERED if pressing else ROUTINE)

    def _warn_of_spinning(self) -> None:
        idle = self._progress == (self._checkpoint.text, self._share._position)
        self._spins = self._spins + 1 if idle and self._record.due is None and self._record.took < SPIN_TIME else 0
        if self._spins == SPINS_TO_WARN and not self._step.warned_of_spinning:
            self._step.warned_of_spinning = True
            advice = "set `every`, or call `share.next_in`"
            log.warning("the step of %s repeats without a pause or progress; %s", self._share.subscription, advice)

    async def _retries(self, error: Exception) -> bool:
        """Whether a failed step is tried again in place.

        Only the service can start another run, so a run fails only once the service has confirmed the count.
        """
        if self._share._outbox is None or self._share.lost.is_set():
            return False
        self._note_error(reason_of(error))
        if self._share.stopping:
            return False
        if self._record.errors <= RETRIES_IN_PLACE:
            return True
        pause = 0.02
        while self._checkpoint.unsettled and clock() < self._wake_at and await self._share.sleep(pause):
            pause = min(2 * pause, 0.5)
        return self._checkpoint.unsettled

    def _note_error(self, reason: str) -> None:
        record, chosen, now = self._record, self._share._next_in or 0.0, clock()
        wait = min(1 << min(record.errors, 5), LONGEST_RETRY_WAIT) * random.uniform(0.75, 1)
        with record.lock:
            record.failed += 1
            record.errors += 1
            record.error, record.error_at = reason, now
            if chosen > wait:
                record.due = now + chosen
        self._wake_at = now + max(wait, chosen)
        self._checkpoint.tell()
