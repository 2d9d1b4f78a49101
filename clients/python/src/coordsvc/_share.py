"""What a handler gets, and how it is started and stopped."""

import asyncio
import inspect
import threading
from collections.abc import Awaitable, Callable

from ._errors import Lost
from ._threads import in_thread, outlast_cancellation


class Share:
    """A subscription that this process owns, or a term of leadership.

    subscription: its name, or the election's.
    token: the fencing token. Store it before you read the subscription's position, and send it with each write.
    index: its number in a range, such as 3 for invoices-3 of "invoices-{0..15}"; None for a plain name.
    lost: a threading.Event that is set when the handler must stop.

    Tests of a handler can create one: Share("invoices", 1).
    """

    def __init__(self, subscription: str, token: int, index: int | None = None) -> None:
        self.subscription, self.token, self.index = subscription, token, index
        self.lost = threading.Event()
        self._position = 0
        self._behind: float | None = None
        self._valid: Callable[[], bool] = lambda: True

    def __repr__(self) -> str:
        return f"Share({self.subscription!r}, token={self.token})"

    def check(self) -> None:
        """Raise Lost if the handler must stop."""
        if self.lost.is_set() or not self._valid():
            self.lost.set()
            raise Lost(f"{self.subscription} has ended for this process (token {self.token})")

    def progress(self, n: int = 1, *, behind: float | None = None) -> None:
        """Count handled messages. `behind` is the age in seconds of the oldest one that is not handled, 0 for none.

        The next heartbeat carries both, so call it as often as you like. The service raises an alarm for a
        subscription that is behind and makes no progress.
        """
        self._position = min(max(0, self._position + int(n)), 2**53 - 1)
        if behind is not None:
            self._behind = min(max(0.0, float(behind)), 1e9)


Handler = Callable[[Share], Awaitable[object] | None]


def start_handler(handler: Handler, share: Share) -> tuple[asyncio.Task[None], Callable[[], None]]:
    """Return the handler's task, and a function that cancels it once: a second time would cut its cleanup."""
    task = asyncio.create_task(_call(handler, share), name=f"coordsvc-{share.subscription}")
    # The end of asyncio.run cancels every task, and this one shows it. The handler's own count includes its timeouts.
    witness = asyncio.create_task(asyncio.Event().wait())
    task.add_done_callback(lambda _: witness.cancel())

    def cancel() -> None:
        if not witness.cancelling():
            witness.cancel()
            task.cancel()

    return task, cancel


async def _call(handler: Handler, share: Share) -> None:
    """Run a coroutine here, or a plain function on its own thread. It has ended when this returns or raises."""
    share.check()
    result: Awaitable[object] | None
    if inspect.iscoroutinefunction(handler):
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
