import asyncio
import contextlib
import signal
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from signal import SIGINT, SIGTERM

from ._offers import Offers, Work
from ._placed import Placed, Settings
from ._service import Service
from ._signals import handling
from ._threads import in_thread, outlast_cancellation


def run(
    work: Work,
    names: Iterable[str] | None = None,
    *,
    group: str = "default",
    url: str | Sequence[str] | None = None,
    instance_id: str | None = None,
    labels: Mapping[str, str] | None = None,
    capacity: int | None = None,
    drain: float = 30.0,
    token: str | None = None,
    token_file: str | None = None,
    ca_file: str | None = None,
    signals: Sequence[signal.Signals] = (SIGTERM, SIGINT),
    stop: threading.Event | None = None,
    staged: bool = False,
    on_ready: Callable[[bool], object] | None = None,
    grace: float | None = None,
    at_once: int | None = None,
) -> None:
    """Call `work(share)` for each subscription that the service gives to this process, until SIGTERM or SIGINT.

    Start the program as often as you like: each name has one owner at a time. A coroutine function is cancelled when
    it must stop. A plain function gets its own thread, and must return when `share.lost` is set. The next owner waits
    until it has ended. If it returns or raises earlier, the service tries again after a growing wait.

    work: a handler, such as one from `step`. Or a handler for each name or range, in a dict and without `names`.
    names: what this process can serve: names, ranges such as "invoices-{0..15}", or open ranges such as "tenant-{..}".
        An open range offers the members that `add` and `sync` declare.
    group: the processes that share the work.
    url: one or several replicas. Default: COORDSVC_SERVER, else http://127.0.0.1:8080.
    instance_id: unique in the group. Default: the host's name and the process id, with a suffix if that is taken.
    labels: shown on the dashboard. Set "version" to something that changes with each rollout.
    capacity: the most subscriptions that this process takes. The service's --max-subscriptions limits it.
    drain: seconds from the signal until the work should have stopped. While the other processes have no room, the
        work goes on for half of them, or until a second signal. With 30 or less, handlers get at most 7 seconds,
        unless `grace` is longer.
    token: the bearer token. Default: COORDSVC_TOKEN.
    token_file: a file with the token. It is read for each request, so it may be replaced.
    ca_file: PEM certificates for https. Default: COORDSVC_TLS_CA_FILE, else the system's.
    signals: those that begin the drain. Pass () outside the main thread.
    stop: an event that begins the drain too, for a worker in another thread.
    staged: for handlers that are slow to start. Each loads its state, calls `share.own` for its token, and
        `share.ready` when it works. In a planned move, it loads while the previous owner still serves.
    on_ready: called on the event loop when the worker's readiness changes. It is ready once a heartbeat was answered,
        unless its version is failing. After ten minutes it stays ready. Serve that as the readiness probe.
    grace: seconds from `share.stopping` until a handler is cancelled. The drain cuts them short. Default: none, and 10
        for a step. Balancing gives a step more, and so does a `drain` above 30.
    at_once: the most steps that run at a time, and the most staged handlers that load.

    Raises Refused if the service refuses the first heartbeat. While the service is unavailable, it waits and retries.
    """
    with contextlib.suppress(RuntimeError):
        asyncio.get_running_loop()
        raise TypeError("an event loop is running; use `await coordsvc.serve(...)`")
    asyncio.run(
        serve(
            work,
            names,
            group=group,
            url=url,
            instance_id=instance_id,
            labels=labels,
            capacity=capacity,
            drain=drain,
            token=token,
            token_file=token_file,
            ca_file=ca_file,
            signals=signals,
            stop=stop,
            staged=staged,
            on_ready=on_ready,
            grace=grace,
            at_once=at_once,
        )
    )


async def serve(
    work: Work,
    names: Iterable[str] | None = None,
    *,
    group: str = "default",
    url: str | Sequence[str] | None = None,
    instance_id: str | None = None,
    labels: Mapping[str, str] | None = None,
    capacity: int | None = None,
    drain: float = 30.0,
    token: str | None = None,
    token_file: str | None = None,
    ca_file: str | None = None,
    signals: Sequence[signal.Signals] = (),
    stop: threading.Event | None = None,
    staged: bool = False,
    on_ready: Callable[[bool], object] | None = None,
    grace: float | None = None,
    at_once: int | None = None,
) -> None:
    """`run` inside a running event loop. It leaves signals alone by default.

    Cancel it to drain: the cancellation is raised when the work is handed over. It returns after a drain that an
    operator or one of `signals` began.
    """
    offers = Offers(work, names)
    settings = Settings(capacity, staged, grace, at_once, on_ready)
    service = Service(url, token, ca_file, token_file)
    worker = Placed(offers, settings, service, group, instance_id, dict(labels or {}), drain)

    def leave() -> None:
        worker.post(lambda: worker.leave() if worker.leaving_since is None else worker.stop_all())

    with handling(signals, service, leave, at_most=2):
        left = asyncio.wrap_future(worker.start())
        if stop is not None:
            in_thread("stop", lambda: _await_stop(stop, left, worker))
        try:
            await outlast_cancellation(left, leave)
        finally:
            await worker.abandon()
        left.result()


def _await_stop(stop: threading.Event, left: asyncio.Future[None], worker: Placed) -> None:
    while not left.done():
        if stop.wait(0.5):
            worker.post(worker.leave)
            return
