"""Run each subscription in exactly one of your processes.

    async def poll(share):  # one step: a batch, a page, a job
        return await handle_events(after=share.checkpoint)  # the next checkpoint

    coordsvc.run(coordsvc.step(poll, every=30), ["invoices", "stock"], group="orders")

`run` and `serve` let the service place the work. `lifespan` and `gunicorn` do so inside a web server.
`add`, `remove` and `sync` change its names at run time.
`watch_owners` and `shard_of` find the owner of a key.
`watch` reports work that the program chose itself, and `job` one run of a scheduled job.
`Elector` elects one leader. `webhooks.verify` checks a delivery,
and `coordsvc.eventsource` runs projections of eventsource-py.
"""

from . import gunicorn, webhooks
from ._elector import Elector
from ._errors import Error, Lost, Refused, Unreachable
from ._hosted import Hosted, lifespan
from ._job import job
from ._members import Changes, add, remove, sync
from ._owners import Owners, shard_of, watch_owners
from ._run import run, serve
from ._share import Share
from ._step import StepResult, step, try_step
from ._stop import Stop
from ._watch import watch
from ._worker import Worker

__all__ = [
    "Changes",
    "Elector",
    "Error",
    "Hosted",
    "Lost",
    "Owners",
    "Refused",
    "Share",
    "StepResult",
    "Stop",
    "Unreachable",
    "Worker",
    "add",
    "gunicorn",
    "job",
    "lifespan",
    "remove",
    "run",
    "serve",
    "shard_of",
    "step",
    "sync",
    "try_step",
    "watch",
    "watch_owners",
    "webhooks",
]

for _name in set(__all__) - {"gunicorn", "webhooks"}:
    globals()[_name].__module__ = __name__  # for tracebacks and help()
