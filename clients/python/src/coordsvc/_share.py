"""What a handler gets, and how it is started and stopped."""

import asyncio
import inspect
import json
import math
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from datetime import timedelta
from typing import TYPE_CHECKING, Any

from ._checkpoint import Checkpoint, encode
from ._checkpoint_reads import CheckpointReads
from ._errors import Error, Lost
from ._member import log
from ._stop import Signal, Stop
from ._threads import in_thread, outlast_cancellation

if TYPE_CHECKING:
    from ._outbox import Outbox
    from ._step_loop import Slots, StepLoop

YEAR = 366 * 86400


class Share:
    """A subscription that this process owns, or a term of leadership.

    subscription: its name, or the election's.
    token: the fencing token. Store it before you read the subscription's position, and send it with each write.
        A staged share has none before `own`.
    index: its number in a range, such as 3 for invoices-3 of "invoices-{0..15}"; None for a plain name.
    config: the JSON value that was added with its member, or None. A new one restarts the handler.
    lost: a threading.Event that is set when the handler must stop at once. With `grace`, `stopping` comes first.

    Tests of a handler can create one: Share("invoices", 1, checkpoint=41).
    """

    def __init__(
        self, subscription: str, token: int, index: int | None = None, config: Any = None, *, checkpoint: Any = None
    ) -> None:
        self.subscription, self.index = subscription, index
        self.config = config
        self.lost: threading.Event = Signal(self._end)
        self._asked = Signal()
        self._stop: Stop | None = None
        self._outbox: Outbox | None = None  # None without a worker
        self._checkpoint: Checkpoint | None = Checkpoint(token, encode(checkpoint))
        self._why_no_checkpoint = "coordsvc granted the subscription without its checkpoint"
        # The worker's limit of steps, and the semaphores that its shares have in common.
        self._at_once: int | None = None
        self._slots: dict[object, Slots] = {}
        self._loop: StepLoop | None = None  # None unless the handler is a step
        self._next_in: float | None = None
        self._reads: CheckpointReads | None = None  # None unless the handler is a step
        self._unproved = False  # the step that was due at the start has not succeeded yet
        self._token = token
        self._owned = True
        self._starting = False
        self._awaited = False
        # A share that is being prepared has the token 0, and an open future. It is done once it has a token or is lost.
        self._decided: Future[None] = Future()
        self._decided.set_result(None)
        self._position: int | None = None
        self._reports = 0
        self._behind: float | None = None
        self._load: float | None = None
        self._valid: Callable[[], bool] = lambda: True
        self._on_change: Callable[[], None] = lambda: None

    def __repr__(self) -> str:
        return f"Share({self.subscription!r}, token={self._token if self._owned else None})"

    @property
    def token(self) -> int:
        """The fencing token. A staged share raises RuntimeError before `own`."""
        if not self._owned:
            raise RuntimeError("a staged share has no token yet; call `await share.own()` first")
        return self._token

    @token.setter
    def token(self, token: int) -> None:
        self._token = token

    async def own(self) -> int:
        """Say that the handler has loaded what it can, and return the token once the previous owner has stopped.

        That owner may have written meanwhile, so read the subscription's position only afterwards. Before `own`, a
        staged handler must not write. Raises Lost if the handler must stop.
        """
        self._announce()
        if not self._decided.done():
            await asyncio.shield(asyncio.wrap_future(self._decided))
        return self.own_blocking()

    def own_blocking(self) -> int:
        """`own` for a handler that is a plain function."""
        self._announce()
        self._decided.result()
        self.check()
        self._owned = True
        return self._token

    def _announce(self) -> None:
        if not self._awaited:
            self._awaited = True
            self._on_change()

    def _decide(self) -> None:
        if not self._decided.done():
            self._decided.set_result(None)

    def ready(self) -> None:
        """End the start of a staged handler: the subscription counts as served from now on."""
        if not self._owned:
            raise RuntimeError("this share is not owned yet; call `await share.own()` before `ready`")
        if self._starting:
            self._starting = False
            self._on_change()

    def check(self) -> None:
        """Raise Lost if the handler must stop, and TimeoutError in a step whose `timeout` has passed."""
        if self.lost.is_set() or not self._valid():
            self.lost.set()
            raise Lost(f"{self.subscription} has ended for this process (token {self._token})")
        if self._loop:
            self._loop.check_timeout()

    @property
    def stopping(self) -> Stop | None:
        """Why the handler must stop, and by when; or None. Until that deadline it may finish what it has begun."""
        if not self._valid():
            self.lost.set()
        return self._stop

    async def sleep(self, seconds: float) -> bool:
        """Wait, and return whether the handler may go on. It returns False as soon as `stopping` is set."""
        await (self._asked.wait_here(seconds) if seconds > 0 else asyncio.sleep(0))
        return not self.stopping

    def sleep_blocking(self, seconds: float) -> bool:
        """`sleep` for a handler that is a plain function. It also returns False at a step's timeout."""
        left = self._loop.time_left() if self._loop else math.inf
        self._asked.wait(max(min(seconds, left, threading.TIMEOUT_MAX), 0))
        return not self.stopping and seconds <= left

    def _ask(self, stop: Stop) -> None:
        self._stop = stop
        self._asked.set()
        if self._checkpoint:
            self._checkpoint.step.wake()

    def _end(self) -> None:
        self._ask(self._stop or Stop("lost"))
        if self._checkpoint:
            self._checkpoint.give_up(f"{self.subscription} has ended before its checkpoint was stored")

    @property
    def checkpoint(self) -> Any:
        """The JSON value that this or an earlier owner saved last, or None. A staged share has it after `own`.

        Each read returns a copy, which a step may change and return. Once a step has changed a copy, its further reads
        have that change too.
        """
        text, reads = self._own_checkpoint().text, self._reads
        return reads.read(text) if reads else json.loads(text)

    def _begin_step(self) -> None:
        """Forget what the last step has chosen, and what it has changed in place without saving it."""
        self._next_in = None
        self._reads = CheckpointReads()

    def save(self, value: Any) -> None:
        """Replace the checkpoint with up to 1 KiB of JSON, and return at once. Raises ValueError if it has more.

        The next heartbeat carries the newest value, and a stop waits for it. So only a crash makes the next owner
        repeat work.
        """
        checkpoint, reads = self._own_checkpoint(), self._reads
        checkpoint.save(encode(reads.to_save(value) if reads else value))
        if reads:
            self._reads = reads.after_save(value)
        if self._loop:
            self._count_report()

    def next_in(self, seconds: float | timedelta) -> None:
        """Choose when the next step begins, counted from the end of this one. Use 0 for a backlog.

        That holds also across owners, and if this step fails.
        """
        wait = seconds.total_seconds() if isinstance(seconds, timedelta) else float(seconds)
        if not math.isfinite(wait):
            raise ValueError(f"next_in is {seconds!r}; give the seconds until the next step")
        if wait > YEAR:
            log.warning("the next step of %s is over a year away; next_in takes a delay, not a time", self.subscription)
        self._next_in = max(wait, 0.0)

    async def flush(self) -> None:
        """Return when the service has stored what was saved. It waits through an outage. Raises Lost."""
        await asyncio.wrap_future(self._flush())

    def flush_blocking(self) -> None:
        """`flush` for a handler that is a plain function."""
        self._flush().result()

    def _flush(self) -> Future[None]:
        stored = self._own_checkpoint().flush()
        if self.lost.is_set():
            self._end()
        return stored

    def _own_checkpoint(self) -> Checkpoint:
        if not self._owned:
            raise RuntimeError("a staged share has no checkpoint yet; call `await share.own()` first")
        if self._checkpoint is None:
            raise Error(self._why_no_checkpoint)
        return self._checkpoint

    def progress(self, n: int = 1, *, behind: float | None = None) -> None:
        """Count handled messages. `behind` is the age in seconds of the oldest one that is not handled, 0 for none.

        The next heartbeat carries both, so call it as often as you like. The service raises an alarm for a
        subscription that is behind and makes no progress. After `own`, it implies `ready`.
        """
        self._position = min(max(0, (self._position or 0) + int(n)), 2**53 - 1)
        if behind is not None:
            self._behind = min(max(0.0, float(behind)), 1e9)
        self._count_report()
        if self._owned:
            self.ready()

    def load(self, load: float) -> None:
        """Say what the subscription costs now, such as its events a second, in a unit that the whole group shares.

        The service then balances the workers' loads instead of their counts. The value holds until the next call.
        NaN and infinities are ignored.
        """
        if math.isfinite(load):
            self._load = min(max(0.0, float(load)), 1e15)

    def _count_report(self) -> None:
        self._reports += 1
        if self._loop:
            self._loop.note_progress()

    def _work(self) -> dict[str, float | None]:
        """The service finds a stall by a count of reports that stands still. A known step that waits needs none."""
        work: dict[str, float | None] = {} if self._load is None else {"load": self._load}
        if self._position is not None:
            work |= {"position": self._position, "behind_seconds": self._behind}
        if self._loop and self._loop.waits_in_order():
            self._reports += 1
            if self._loop.is_known() and self._position is None:
                return work
        return work | {"reports": self._reports} if self._reports else work


Handler = Callable[[Share], Awaitable[object] | None]


def start_handler(handler: Handler, share: Share) -> tuple[asyncio.Task[None], Callable[[], None]]:
    """Return the handler's task, and a function that cancels it once: a second time would cut its cleanup."""
    on_loop = inspect.iscoroutinefunction(handler)
    task = asyncio.create_task(call(handler, share, on_loop), name=f"coordsvc-{share.subscription}")
    # The end of asyncio.run cancels every task, and this one shows it. The handler's own count includes its timeouts.
    witness = asyncio.create_task(asyncio.Event().wait())
    task.add_done_callback(lambda _: witness.cancel())

    def cancel() -> None:
        if not witness.cancelling():
            witness.cancel()
            task.cancel()

    return task, cancel


async def call(handler: Handler, share: Share, on_loop: bool) -> None:
    """Run a coroutine here, or a plain function on its own thread. It has ended when this returns or raises."""
    share.check()
    result: Awaitable[object] | None
    if on_loop:
        result = handler(share)
    else:
        thread = asyncio.wrap_future(in_thread(share.subscription, lambda: _contained(handler, share)))
        await outlast_cancellation(thread, share.lost.set)
        result = thread.result()
    if inspect.isawaitable(result):  # also from a lambda that calls a coroutine function
        await result


def _contained(handler: Handler, share: Share) -> Awaitable[object] | None:
    try:
        return handler(share)
    except StopIteration as error:  # an asyncio future cannot carry it, and would never end
        raise RuntimeError("the handler raised StopIteration") from error
