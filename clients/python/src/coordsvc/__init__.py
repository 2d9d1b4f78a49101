"""Run each subscription in exactly one of your processes.

    async def consume(share):  # starts when it may, is cancelled when it must stop
        ...

    coordsvc.run(consume, ["invoices", "stock"], group="orders")

`run` and `serve` let the service place the work. `add`, `remove` and `sync` change its names at run time.
`Worker` reports work that the program chose itself. `Elector` elects one leader. `webhooks.verify` checks a delivery,
and `coordsvc.eventsource` runs projections of eventsource-py.
"""

from . import webhooks
from ._elector import Elector
from ._errors import Error, Lost, Refused, Unreachable
from ._members import Changes, add, remove, sync
from ._run import run, serve
from ._share import Share
from ._worker import Worker

__all__ = [
    "Changes",
    "Elector",
    "Error",
    "Lost",
    "Refused",
    "Share",
    "Unreachable",
    "Worker",
    "add",
    "remove",
    "run",
    "serve",
    "sync",
    "webhooks",
]

for _public in (Changes, Elector, Error, Lost, Refused, Share, Unreachable, Worker, add, remove, run, serve, sync):
    _public.__module__ = __name__  # for tracebacks and help()
