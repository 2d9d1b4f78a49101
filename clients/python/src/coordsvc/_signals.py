"""The signals that ask a worker or a job to stop."""

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator, Sequence
from signal import SIGTERM
from types import FrameType
from typing import Protocol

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


class Interruptible(Protocol):
    def interrupt(self) -> None:
        """Take note of a SIGTERM."""

    def end(self) -> None:
        """Report the end, because the signal is about to end the process."""


# The runs that are under way in the main thread. Coroutines end theirs in any order, so all share one handler.
_runs: list[Interruptible] = []
_installed = contextlib.ExitStack()


@contextlib.contextmanager
def noticing_sigterm(run: Interruptible) -> Iterator[None]:
    """Tell a run of a SIGTERM, which then has its usual effect."""
    if not in_main_thread() or signal.getsignal(SIGTERM) in (signal.SIG_IGN, None):
        yield
        return
    if not _runs:
        _installed.enter_context(_chaining())
        _installed.enter_context(_recording())
    _runs.append(run)
    try:
        yield
    finally:
        with contextlib.suppress(BlockingIOError):
            if _fork.wakeup_pipe and SIGTERM in os.read(_fork.wakeup_pipe[0], 1 << 16):
                _interrupt_all()
        _runs.remove(run)
        if not _runs:
            _installed.close()


def _interrupt_all() -> None:
    for run in _runs:
        run.interrupt()


@contextlib.contextmanager
def _chaining() -> Iterator[None]:
    before = signal.getsignal(SIGTERM)

    def handle(number: int, frame: FrameType | None) -> None:
        _interrupt_all()
        if callable(before):
            before(number, frame)
            return
        for run in _runs:
            run.end()
        _die_of(number)

    signal.signal(SIGTERM, handle)
    if not callable(before):
        _fork.handlers[SIGTERM] = handle
    yield
    if signal.getsignal(SIGTERM) is handle:
        signal.signal(SIGTERM, before)
    if not callable(before):
        _fork.handlers.pop(SIGTERM, None)


@contextlib.contextmanager
def _recording() -> Iterator[None]:
    """The work may replace our handler with its own. Python still writes the number of each signal to a pipe."""
    reading, writing = os.pipe()
    os.set_blocking(reading, False)
    os.set_blocking(writing, False)
    _fork.wakeup_pipe[:] = reading, writing
    if (of_event_loop := signal.set_wakeup_fd(writing, warn_on_full_buffer=False)) != -1:
        signal.set_wakeup_fd(of_event_loop)
    yield
    _fork.stop_wakeups()
    os.close(reading)
    os.close(writing)
