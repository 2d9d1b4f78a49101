"""The signals that ask a worker or a job to stop."""

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator, Sequence
from signal import SIGTERM
from types import FrameType

from . import _fork
from ._service import Service


def in_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


def _die_of(number: int) -> None:
    signal.signal(number, signal.SIG_DFL)
    os.kill(os.getpid(), number)


@contextlib.contextmanager
def handling(
    signals: Sequence[signal.Signals], service: Service, leave: Callable[[], None], at_most: int
) -> Iterator[None]:
    """Call `leave` for the first signals. Any further one ends the process."""
    if signals and not in_main_thread():
        raise ValueError("only the main thread can handle signals; pass signals=()")
    received = 0

    def handle(number: int, _: FrameType | None) -> None:
        nonlocal received
        received += 1
        if service.forked or received > at_most:
            _die_of(number)
        else:
            leave()

    _fork.handlers.update(dict.fromkeys(signals, handle))
    before = {number: signal.signal(number, handle) for number in signals}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)
            _fork.handlers.pop(number, None)


@contextlib.contextmanager
def noticing_sigterm(notice: Callable[[], None], before_death: Callable[[], None]) -> Iterator[None]:
    """Call `notice` for a SIGTERM, which then has its usual effect. If that ends the process, call both."""
    before = signal.getsignal(SIGTERM)
    if not in_main_thread() or before in (signal.SIG_IGN, None):
        yield
        return

    def handle(number: int, frame: FrameType | None) -> None:
        notice()
        if callable(before):
            before(number, frame)
        else:
            before_death()
            _die_of(number)

    signal.signal(SIGTERM, handle)
    if not callable(before):
        _fork.handlers[SIGTERM] = handle
    try:
        with _recording(notice):
            yield
    finally:
        if signal.getsignal(SIGTERM) is handle:
            signal.signal(SIGTERM, before)
        if not callable(before):
            _fork.handlers.pop(SIGTERM, None)


@contextlib.contextmanager
def _recording(notice: Callable[[], None]) -> Iterator[None]:
    """The work may replace our handler with its own. Python still writes the number of each signal to a pipe."""
    reading, writing = os.pipe()
    os.set_blocking(reading, False)
    os.set_blocking(writing, False)
    _fork.wakeup_fds.add(writing)
    if (of_event_loop := signal.set_wakeup_fd(writing, warn_on_full_buffer=False)) != -1:
        signal.set_wakeup_fd(of_event_loop)
    try:
        yield
    finally:
        _fork.stop_wakeups({writing})
        _fork.wakeup_fds.discard(writing)
        with contextlib.suppress(BlockingIOError):
            if SIGTERM in os.read(reading, 1 << 16):
                notice()
        os.close(reading)
        os.close(writing)
