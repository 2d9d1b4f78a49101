"""A loop that the package owns."""

import asyncio
import inspect
import math
import random
from collections.abc import Awaitable, Callable
from datetime import timedelta
from typing import Any

from ._checkpoint import Checkpoint
from ._errors import Lost
from ._member import log
from ._share import Share, call
from ._threads import clock

GRACE = 10.0


def step(
    function: Callable[[Share], Any], *, every: float | timedelta | None = None, at_once: int | None = None
) -> Callable[[Share], Awaitable[None]]:
    """Return a handler that calls `function(share)` again and again. Its result is the next `share.checkpoint`.

    None keeps the last one. A planned stop waits for the running step, for `grace` or 10 s, so only a crash repeats a
    step. After an exception, the run has failed, and the service starts it again from the last checkpoint.
    A plain function gets a thread for each call.

    every: seconds from the start of one step to the start of the next, also across owners. First steps are spread over
        that time, and missed ones are not made up. Without it, the next step follows at once.
    at_once: the most of these steps that one worker runs at a time. Default: the worker's `at_once`.
    """
    if not callable(function):
        raise TypeError(f"the step is {function!r}; give the function itself, without calling it")
    period = every.total_seconds() if isinstance(every, timedelta) else every or 0.0
    if not (isinstance(period, int | float) and 0 <= period < math.inf):
        raise ValueError(f"every is {every!r}; give the seconds between two steps")
    check_at_once(at_once)

    async def handler(share: Share) -> None:
        limit, owner = (at_once, handler) if at_once else (share._at_once, None)
        slots = share._slots.setdefault(owner, asyncio.Semaphore(limit or 2**31))
        await _Loop(function, period, share, slots).run()

    return handler


def check_at_once(at_once: int | None) -> None:
    if at_once is not None and not (isinstance(at_once, int) and at_once >= 0):
        raise ValueError(f"at_once is {at_once!r}; give a whole number")


class _Loop:
    def __init__(self, function: Callable[[Share], Any], every: float, share: Share, slots: asyncio.Semaphore) -> None:
        self._function, self._every, self._share, self._slots = function, every, share, slots

    async def run(self) -> None:
        share = self._share
        await share.own()
        checkpoint = await self._await_checkpoint()
        due = self._first_due(checkpoint)
        if share._grace is None:
            share._grace = GRACE
        share._unproved = due <= clock()
        share.ready()
        while await self._await_turn(due):
            try:
                due = clock() + self._every
                await call(self._once, share, on_loop=inspect.iscoroutinefunction(self._function))
            finally:
                self._slots.release()

    async def _await_checkpoint(self) -> Checkpoint:
        """Never start from nothing on an older service. Meanwhile the subscription does not count as served."""
        share = self._share
        if share._checkpoint is None:
            log.warning("the step of %s waits: %s", share.subscription, share._why_no_checkpoint)
            share._starting = True
            share._on_change()
        while share._checkpoint is None:
            if not await share.sleep(0.5):
                raise Lost(f"{share.subscription} has ended for this process")
        return share._checkpoint

    def _first_due(self, checkpoint: Checkpoint) -> float:
        """A subscription without a schedule gets a random one. That is stored, so that restarts cannot put it off."""
        if not self._every:
            return 0.0
        if (began := checkpoint.stepped_at) is None:
            began = clock() - random.uniform(0, self._every)
            checkpoint.note_step(began)
            log.info("the first step of %s is due in %.0f s", self._share.subscription, began + self._every - clock())
        return began + self._every

    async def _await_turn(self, due: float) -> bool:
        """Wait until a step is due, and take a slot for it. Return False if the handler must stop."""
        self._share._idle = True
        try:
            return await self._share.sleep(due - clock()) and await self._take_slot()
        finally:
            self._share._idle = False

    async def _take_slot(self) -> bool:
        share = self._share
        if not self._slots.locked():
            return await self._slots.acquire()
        taking = asyncio.create_task(self._slots.acquire())
        asked = asyncio.create_task(share._asked.wait_here())
        goes_on = False
        try:
            await asyncio.wait([taking, asked], return_when=asyncio.FIRST_COMPLETED)
            goes_on = not share.stopping
        finally:
            asked.cancel()
            if not goes_on and not taking.cancel():
                self._slots.release()
        return goes_on

    def _once(self, share: Share) -> Awaitable[None] | None:
        """A plain function's result is saved on its own thread, so that a late cancellation cannot drop it."""
        began = clock()
        result = self._function(share)
        if not inspect.isawaitable(result):
            self._finish(began, result)
            return None

        async def finish() -> None:
            self._finish(began, await result)

        return finish()

    def _finish(self, began: float, result: object) -> None:
        share = self._share
        if result is not None:
            share.save(result)
        if self._every and not share.lost.is_set():  # a step that was cut short has not used up its period
            share._own_checkpoint().note_step(began)
        share._unproved = False
        share._reports += 1
