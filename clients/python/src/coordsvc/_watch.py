"""A program that chooses its work itself, and leaves its signals and its end to the package."""

import asyncio
import contextlib
import inspect
import signal
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from signal import SIGINT, SIGTERM

from ._signals import handling
from ._threads import call_soon, in_thread
from ._worker import Worker


def watch(
    work: Callable[[Worker], object],
    names: Iterable[str] = (),
    *,
    group: str = "default",
    url: str | Sequence[str] | None = None,
    instance_id: str | None = None,
    labels: Mapping[str, str] | None = None,
    drain: float = 30.0,
    token: str | None = None,
    token_file: str | None = None,
    ca_file: str | None = None,
    signals: Sequence[signal.Signals] = (SIGTERM, SIGINT),
) -> None:
    """Call `work(worker)`, and report that this process runs `names` until it has ended.

    The work starts once no replacement runs those names. It must stop after SIGTERM or SIGINT, when an operator drains
    the worker, or when another process has taken one of them over. A plain function must then return, because
    `worker.draining` is set. A coroutine function is cancelled. A second signal ends the process.

    An exception is reported as a crash, and raised again. Raises Refused without calling `work` if the service refuses
    the first heartbeat. See `run` for the options.
    """
    with contextlib.suppress(RuntimeError):
        asyncio.get_running_loop()
        raise TypeError("an event loop is running; use `with coordsvc.Worker(...)`")
    worker = Worker(
        serves=names,
        group=group,
        url=url,
        instance_id=instance_id,
        labels=labels,
        drain=drain,
        token=token,
        token_file=token_file,
        ca_file=ca_file,
    )
    member = worker._member
    member.fixed = frozenset(member.serves)
    with handling(signals, member.service, worker.drain, at_most=1), worker:
        member.await_replacements()
        if not worker.draining.is_set() and inspect.isawaitable(running := work(worker)):
            asyncio.run(_until_drain(running, worker))


async def _until_drain(running: Awaitable[object], worker: Worker) -> None:
    task = asyncio.ensure_future(running)
    drained = in_thread("drain", worker.draining.wait)
    drained.add_done_callback(lambda _: call_soon(task.get_loop(), task.cancel))
    while not task.done():
        await asyncio.wait([task], timeout=0.5)  # lets the main thread run a handler whose signal another one received
    if not (task.cancelled() and worker.draining.is_set()):
        task.result()
