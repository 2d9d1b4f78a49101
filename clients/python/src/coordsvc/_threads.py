"""Threads and time that do not depend on the program's event loop or executor."""

import asyncio
import concurrent.futures
import contextlib
import threading
import time
from collections.abc import Callable
from typing import Any


def clock() -> float:
    """Monotonic seconds. On Linux they include the time that the machine sleeps."""
    if hasattr(time, "CLOCK_BOOTTIME"):
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    return time.monotonic()


def in_thread[T](name: str, function: Callable[[], T]) -> concurrent.futures.Future[T]:
    """Call a function on a new daemon thread. asyncio.to_thread would queue behind the program's own jobs."""
    future: concurrent.futures.Future[T] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()

    def body() -> None:
        try:
            future.set_result(function())
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=body, name=f"coordsvc-{name}", daemon=True).start()
    return future


def call_soon(loop: asyncio.AbstractEventLoop, function: Callable[[], object]) -> None:
    with contextlib.suppress(RuntimeError):  # the loop has closed, and its tasks have ended
        loop.call_soon_threadsafe(function)


async def outlast_cancellation(future: asyncio.Future[Any], on_cancel: Callable[[], object]) -> None:
    """Wait until a future is done. A cancellation calls on_cancel, and is raised only after that wait."""
    cancelled = None
    while not future.done():
        try:
            # The timeout lets the main thread run a signal handler that another thread received.
            await asyncio.wait([future], timeout=0.5)
        except asyncio.CancelledError as error:
            cancelled = error
            on_cancel()
    if cancelled:
        if not future.cancelled() and (failure := future.exception()):
            raise failure
        raise cancelled
