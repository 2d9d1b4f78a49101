"""How a handler learns that it must stop."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from ._threads import call_soon


@dataclass(frozen=True)
class Stop:
    """Why a handler must stop, and by when.

    reason: "moved", "drained", "paused", "removed", "restarted" or "failed"; more may be added. It is "lost" if another
        worker may run the subscription already.
    deadline: when the handler is cancelled, as from time.time().
    intent: why the worker leaves, such as "graceful". It is None unless the reason is "drained".
    """

    reason: str
    deadline: float = field(default_factory=time.time)
    intent: str | None = None


class Signal(threading.Event):
    """An event for threads and coroutines."""

    def __init__(self, then: Callable[[], None] = lambda: None) -> None:
        super().__init__()
        self._then = then
        self._by_loop: dict[asyncio.AbstractEventLoop, asyncio.Event] = {}

    def set(self) -> None:
        super().set()
        for loop, event in list(self._by_loop.items()):
            call_soon(loop, event.set)
        self._then()

    async def wait_here(self, timeout: float | None = None) -> None:
        event = self._by_loop.setdefault(asyncio.get_running_loop(), asyncio.Event())
        if not self.is_set():
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(timeout):
                    await event.wait()
