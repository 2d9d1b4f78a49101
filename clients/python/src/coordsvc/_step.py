"""A handler whose loop the package owns."""

import inspect
import json
import math
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from ._share import Share
from ._step_loop import Slots, Step, StepLoop


def step(
    function: Callable[[Share], Any],
    *,
    every: float | timedelta | None = None,
    at_once: int | None = None,
    timeout: float | timedelta | None = None,
) -> Callable[[Share], Awaitable[None]]:
    """Return a handler that calls `function(share)` again and again. Its result is the next `share.checkpoint`.

    None keeps the last one. A planned stop waits for the running step, so only a crash repeats a step. A step that
    raises is retried here twice. From the third exception in a row on, the run fails, and the service starts it again
    from the last checkpoint. A plain function gets a thread for each call.

    every: seconds from the start of one step to the start of the next, also across owners. A first step runs at once,
        but many are spread over that time. Missed ones are not made up. Without it, the next step follows at once.
    at_once: the most of these steps that one worker runs at a time. Default: the worker's `at_once`.
    timeout: seconds after which a step is cancelled, and counts as failed. A plain function cannot be cancelled, but
        its `share.check` then raises TimeoutError.
    """
    if not callable(function):
        raise TypeError(f"the step is {function!r}; give the function itself, without calling it")
    period = _seconds("every", every, "between two steps")
    settings = Step(function, period, _seconds("timeout", timeout, "that a step may take"))
    check_at_once(at_once)

    async def handler(share: Share) -> None:
        limit, owner = (at_once, handler) if at_once else (share._at_once, None)
        slots = share._slots.setdefault(owner, Slots(limit))
        await share.own()
        await StepLoop(settings, share, share._own_checkpoint(), slots).run()

    return handler


def _seconds(name: str, given: float | timedelta | None, meaning: str) -> float:
    seconds = given.total_seconds() if isinstance(given, timedelta) else given or 0.0
    if not (isinstance(seconds, int | float) and 0 <= seconds < math.inf):
        raise ValueError(f"{name} is {given!r}; give the seconds {meaning}")
    return seconds


def check_at_once(at_once: int | None) -> None:
    if at_once is not None and not (isinstance(at_once, int) and at_once >= 0):
        raise ValueError(f"at_once is {at_once!r}; give a whole number")


@dataclass(frozen=True)
class StepResult:
    """What one step leaves for the next. `next_in` is None unless the step has called `share.next_in`."""

    checkpoint: Any
    next_in: float | None


async def try_step(
    function: Callable[[Share], Any],
    *,
    checkpoint: Any = None,
    config: Any = None,
    subscription: str = "test",
    index: int | None = None,
) -> StepResult:
    """Run one step in a test, without a service. All values pass through JSON, as they do between owners."""
    share = Share(subscription, 1, index, json.loads(json.dumps(config)), checkpoint=checkpoint)
    share._begin_step()
    result = function(share)
    if inspect.isawaitable(result):
        result = await result
    if result is not None:
        share.save(result)
    return StepResult(json.loads(share._own_checkpoint().text), share._next_in)
