"""Keeps a forked child from inheriting our signal handlers.

Python forgets a signal that reaches a child just after the fork if it has a Python handler. A multiprocessing.Pool
then waits for ever for the child that it has terminated. So the signals stay blocked until the child has reset them.
"""

import os
import signal
import threading
from collections.abc import Callable
from types import FrameType

# The handlers that we have installed. The user may have replaced one since.
handlers: dict[signal.Signals, Callable[[int, FrameType | None], None]] = {}
# The two ends of the pipe in which jobs record their signals, if any. A child's signals are none of theirs.
wakeup_pipe: list[int] = []


class _Forking(threading.local):
    blocked: frozenset[signal.Signals] = frozenset()


_forking = _Forking()


def _ours() -> frozenset[signal.Signals]:
    return frozenset(number for number, handler in handlers.copy().items() if signal.getsignal(number) is handler)


def _block() -> None:
    if ours := _ours():
        _forking.blocked = ours.difference(signal.pthread_sigmask(signal.SIG_BLOCK, ours))


def _unblock() -> None:
    if blocked := _forking.blocked:
        _forking.blocked = frozenset()
        signal.pthread_sigmask(signal.SIG_UNBLOCK, blocked)


def stop_wakeups() -> None:
    """An event loop may have taken the wakeups over, and keeps them."""
    if wakeup_pipe and (current := signal.set_wakeup_fd(-1)) not in wakeup_pipe:
        signal.set_wakeup_fd(current)
    wakeup_pipe.clear()


def _reset() -> None:
    stop_wakeups()
    for number in _ours():
        signal.signal(number, signal.SIG_DFL)
    _unblock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_reset)
