"""A worker inside a web server, which owns the process and its signals."""

import asyncio
import contextlib
import inspect
import os
import signal
from collections.abc import AsyncIterator, Iterable
from typing import Any, Self

from ._member import log
from ._offers import Offers, Work
from ._run import serve
from ._threads import outlast_cancellation

# How long the server's start waits for the service's first answer, which may be a refusal.
FIRST_ANSWER = 2.0


class Hosted:
    """A worker that runs while its server does. Serve `ready` as the readiness probe."""

    def __init__(self, work: Work, names: Iterable[str] | None, options: dict[str, Any]) -> None:
        self._exits = options.pop("exit_after_drain", True)
        inspect.signature(serve).bind(work, names, **options)
        self.ready = False
        self._work = work
        self._names = None if names is None else Offers(work, names).patterns
        self._options = options
        self._task: asyncio.Task[None] | None = None

    async def __aenter__(self) -> Self:
        answered = asyncio.Event()

        def on_ready(ready: bool) -> None:
            self.ready = ready
            answered.set()
            if tell := self._options.get("on_ready"):
                tell(ready)

        def ended(task: asyncio.Task[None]) -> None:
            self.ready = False
            if answered.is_set() and not task.cancelled():
                log.warning("the worker has left before its server", exc_info=task.exception())
                if self._exits:
                    os.kill(os.getpid(), signal.SIGTERM)
            answered.set()

        options: dict[str, Any] = {**self._options, "on_ready": on_ready}
        self._task = asyncio.create_task(serve(self._work, self._names, **options))
        self._task.add_done_callback(ended)
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(answered.wait(), FIRST_ANSWER)
        answered.set()
        if self._task.done():
            self._task.result()
        return self

    async def __aexit__(self, *_: object) -> None:
        if self._task and self._task.cancel():
            await outlast_cancellation(self._task, lambda: None)

    @contextlib.asynccontextmanager
    async def __call__(self, app: object) -> AsyncIterator[None]:
        async with self:
            yield


def lifespan(work: Work, names: Iterable[str] | None = None, **options: Any) -> Hosted:
    """Return a worker for FastAPI or Starlette. It takes the arguments of `serve`.

        worker = coordsvc.lifespan({"tenant-{..}": coordsvc.step(poll, every=30)}, group="pollers")
        app = FastAPI(lifespan=worker)

    In a lifespan of your own, put `async with worker:` inside of what the handlers need. The server's shutdown waits
    until the work is handed over. After an operator's drain, or a late refusal, the process sends itself SIGTERM,
    unless you pass exit_after_drain=False.
    """
    return Hosted(work, names, options)
