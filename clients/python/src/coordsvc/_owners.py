"""Who serves a subscription, and at what address."""

import asyncio
import concurrent.futures
import contextlib
import hashlib
import re
import threading
from concurrent.futures import Future
from typing import Self, Unpack

from ._errors import Error, Refused
from ._member import log
from ._members import Where, connect
from ._service import Json
from ._threads import clock, in_thread

HOLD, RETRY = 30, 0.5


def shard_of(key: str, pattern: str) -> str:
    """Return the subscription of a range such as "shard-{0..23}" to which a key belongs. All packages agree on it."""
    found = re.fullmatch(r"(.*)\{([0-9]+)\.\.([0-9]+)\}(.*)", pattern)
    if not found or int(found[2]) > int(found[3]):
        raise ValueError(f"{pattern!r} is not a range such as 'shard-{{0..23}}'")
    prefix, first, last, suffix = found.groups()
    hashed = int.from_bytes(hashlib.sha256(key.encode()).digest()[:4])
    padded = any(len(end) > 1 and end.startswith("0") for end in (first, last))
    number = int(first) + hashed % (int(last) - int(first) + 1)
    return prefix + str(number).zfill(max(len(first), len(last)) if padded else 1) + suffix


def watch_owners(**where: Unpack[Where]) -> Owners:
    """Follow a group's owners in the background, until `close`. Its workers must set the label "address"."""
    return Owners(where)


class Owners:
    """The addresses of a group's subscriptions. While the service is unavailable, the last map stays in use.

    It is a hint: the receiver of a request must check that it still has the subscription.
    """

    def __init__(self, where: Where) -> None:
        self._service, self._path = connect(where)
        self._version = 0
        self._by_name: dict[str, Json] = {}
        self._failure: Exception | None = None
        self._changed: Future[None] = Future()
        self._changing = threading.Lock()
        self._closed = threading.Event()
        in_thread("owners", self._watch)

    async def of(self, subscription: str, *, other_than: str | None = None, within: float = 30) -> str:
        """Return the owner's address, from memory. During a handover it waits, and raises TimeoutError after `within`.

        After an owner has refused a request, pass its address as `other_than`, to wait for another one.
        """
        deadline = clock() + within
        while True:
            changed = self._changed
            if address := self._find(subscription, other_than, deadline):
                return address
            await asyncio.wait([asyncio.wrap_future(changed)], timeout=deadline - clock())

    def of_blocking(self, subscription: str, *, other_than: str | None = None, within: float = 30) -> str:
        """`of` for a thread."""
        deadline = clock() + within
        while True:
            changed = self._changed
            if address := self._find(subscription, other_than, deadline):
                return address
            concurrent.futures.wait([changed], deadline - clock())

    def close(self) -> None:
        """End the watch. Calls of `of` then raise Error."""
        self._closed.set()
        self._service.close()
        self._notify()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _find(self, subscription: str, other_than: str | None, deadline: float) -> str | None:
        owner, failure = self._by_name.get(subscription), self._failure
        if self._closed.is_set() or self._service.forked:
            raise Error("the watch of the owners is closed, or belongs to the parent of this forked process")
        if owner and not owner["address"]:
            raise Error(f"{owner['instance_id']} serves {subscription}, but has no label address")
        if owner and owner["address"] != other_than:
            return str(owner["address"])
        if isinstance(failure, Refused):
            raise Refused(failure.status, failure.type, failure.detail)
        if clock() >= deadline:
            raise TimeoutError(f"no owner of {subscription} was found") from failure
        return None

    def _watch(self) -> None:
        seen = 0
        while not self._closed.is_set():
            try:
                answer = self._service.wait_at_two(f"{self._path}/owners?version={seen}&wait={HOLD}", HOLD)
            except Exception as failure:  # whatever fails, the map must not stay old for ever
                if self._failure is None and not self._closed.is_set():
                    log.warning("owners not read; using the last map: %r", failure)
                self._failure = failure
                self._notify()
                self._closed.wait(RETRY)
                continue
            seen = answer["version"]
            self._failure = None
            if seen >= self._version:  # a replica that no longer leads may answer late
                self._version = seen
                self._by_name = {name: owner for owner in answer["owners"] for name in owner["subscriptions"]}
            self._notify()

    def _notify(self) -> None:
        with self._changing:
            changed, self._changed = self._changed, Future()
        with contextlib.suppress(concurrent.futures.InvalidStateError):  # a closing event loop may have cancelled it
            changed.set_result(None)
