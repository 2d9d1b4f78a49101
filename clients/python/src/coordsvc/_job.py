"""One run of a job that a scheduler starts, such as cron."""

import concurrent.futures
import contextlib
import functools
import inspect
import signal
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from types import TracebackType
from typing import Any

from ._member import BRIEF_OUTAGE, FAREWELL
from ._reason import describe_failure
from ._service import Json, Service
from ._signals import in_main_thread, noticing_sigterm
from ._worker import Reporting

# The service's limit for the time until the next run.
LONGEST_PERIOD = 40 * 86_400


class _Run(Reporting):
    owns_process = False

    def can_raise(self) -> bool:
        return False  # the job runs even if its reports are refused

    def leave(self, intent: str = "graceful") -> None:
        is_operators_request = intent == "maintenance" and self.leaving_since is None
        super().leave(intent)
        if is_operators_request and self.owns_process:
            # Only a signal to that thread ends its blocking call.
            signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)

    def interrupt(self) -> None:
        self.interrupted = True
        self.post(self.leave)

    def begin(self) -> None:
        self.owns_process = in_main_thread()
        self._left = self.start()

    def end(self, failure: Json | None = None) -> None:
        if not self.service.forked:
            # The result of a very short run must not overtake its first heartbeat.
            concurrent.futures.wait([self.first_answer], timeout=FAREWELL)
            self.post(lambda: self.finish({"interrupted": True} if self.interrupted else failure))
            # A signal may have stopped this thread while it holds a lock that the log needs.
            concurrent.futures.wait([self._left], timeout=BRIEF_OUTAGE + FAREWELL if self.interrupted else None)


@contextlib.contextmanager
def _reported(run: _Run) -> Iterator[None]:
    run.begin()
    failure = None
    try:
        with noticing_sigterm(run):
            yield
    except KeyboardInterrupt:
        run.interrupt()
        raise
    except BaseException as error:
        failure = describe_failure(error)
        raise
    finally:
        run.end(failure)


class Job:
    """Reports a `with` block, or each call of a function that it decorates, as one run."""

    def __init__(self, new_run: Callable[[], _Run]) -> None:
        self._new_run = new_run

    def __enter__(self) -> None:
        self._block = _reported(self._new_run())
        self._block.__enter__()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self._block.__exit__(kind, error, traceback)

    def __call__[**P, T](self, work: Callable[P, T]) -> Callable[P, T]:
        async def awaiting(*args: P.args, **kwargs: P.kwargs) -> Any:
            with _reported(self._new_run()):
                running: Any = work(*args, **kwargs)
                return await running

        def calling(*args: P.args, **kwargs: P.kwargs) -> T:
            with _reported(self._new_run()):
                result = work(*args, **kwargs)
                if inspect.iscoroutine(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
                    raise TypeError("the job has returned before its work has run; use `with coordsvc.job(...)` in it")
                return result

        wrapper: Any = awaiting if inspect.iscoroutinefunction(work) else calling
        return functools.wraps(work)(wrapper)


def job(
    name: str,
    *,
    next_run_within: float,
    group: str = "default",
    url: str | Sequence[str] | None = None,
    instance_id: str | None = None,
    labels: Mapping[str, str] | None = None,
    token: str | None = None,
    token_file: str | None = None,
    ca_file: str | None = None,
) -> Job:
    """Reports the block as one run of a job, whose next run must begin within `next_run_within` seconds.

        with coordsvc.job("backup", next_run_within=25 * 3600, group="jobs"):
            back_up()

    The run fails if the block raises anything but an exit with 0. In the main thread, SIGTERM, Ctrl-C and an operator's
    drain interrupt it, and the signal then takes its usual effect. The block starts at once, whatever the service does.
    In an outage, its end waits for two minutes, or for a quarter of `next_run_within`. See `run` for the options.
    """
    if not 0 < next_run_within <= LONGEST_PERIOD:
        raise ValueError(f"next_run_within is {next_run_within}; give seconds, up to 40 days")
    if not name.strip():
        raise ValueError("the job has no name")

    def new_run() -> _Run:
        run = _Run(Service(url, token, ca_file, token_file), group, instance_id, dict(labels or {}), drain=30)
        run.serves, run.next_run_within = [name.strip()], next_run_within
        return run

    return Job(new_run)
