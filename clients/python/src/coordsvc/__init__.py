"""Run each subscription in exactly one of your processes.

    async def consume(share):  # starts when it may, is cancelled when it must stop
        ...

    coordsvc.run(consume, ["invoices", "stock"], group="orders")

`run` and `serve` let the service place the work. `add`, `remove` and `sync` change its names at run time.
`watch_owners` and `shard_of` find the owner of a key.
`Worker` reports work that the program chose itself. `Elector` elects one leader. `webhooks.verify` checks a delivery,
and `coordsvc.eventsource` runs projections of eventsource-py.
"""

from . import webhooks
from ._elector import Elector
from ._errors import Error, Lost, Refused, Unreachable
from ._members import Changes, add, remove, sync
from ._owners import Owners, shard_of, watch_owners
from ._run import run, serve
from ._share import Share
from ._worker import Worker

__all__ = [
    "Changes",
    "Elector",
    "Error",
    "Lost",
    "Owners",
    "Refused",
    "Share",
    "Unreachable",
    "Worker",
    "add",
    "remove",
    "run",
    "serve",
    "shard_of",
    "sync",
    "watch_owners",
    "webhooks",
]

for _name in set(__all__) - {"webhooks"}:
    globals()[_name].__module__ = __name__  # for tracebacks and help()
