"""Run a worker in each of gunicorn's processes.

    worker = coordsvc.gunicorn.register({"tenant-{..}": coordsvc.step(poll, every=30)}, group="pollers")

Start the server with `gunicorn -c python:coordsvc.gunicorn app:app`. If you have a configuration file, put
`from coordsvc.gunicorn import post_worker_init, worker_exit` into it instead.
"""

import asyncio
import threading
from collections.abc import Iterable
from concurrent.futures import Future, wait
from typing import Any

from ._hosted import Hosted
from ._offers import Work
from ._stop import Signal
from ._threads import in_thread

_registered: list[Hosted] = []
# It stays empty in the master, which calls worker_exit too.
_running: list[Future[None]] = []
_leave = Signal()


def register(work: Work, names: Iterable[str] | None = None, **options: Any) -> Hosted:
    """Declare a worker, when your application is imported. It takes the arguments of `coordsvc.lifespan`."""
    _registered.append(Hosted(work, names, options))
    return _registered[-1]


def post_worker_init(worker: Any) -> None:
    """gunicorn's hook. It starts the registered workers, and raises Refused as `coordsvc.run` does."""
    if not _registered:
        worker.log.warning("coordsvc runs nothing: the application has not called coordsvc.gunicorn.register")
    for hosted in _registered:
        _start(hosted)


def _start(hosted: Hosted) -> None:
    started = threading.Event()

    async def host() -> None:
        async with hosted:
            started.set()
            await _leave.wait_here()

    ended = in_thread("gunicorn", lambda: asyncio.run(host()))
    ended.add_done_callback(lambda _: started.set())
    _running.append(ended)
    started.wait()
    if ended.done():
        ended.result()


def worker_exit(server: Any, worker: Any) -> None:
    """gunicorn's hook. It returns when the work is handed over."""
    if not _running:
        return
    _leave.set()
    wait(_running)
