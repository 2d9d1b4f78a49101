"""Subscriptions that come and go at run time."""

import contextlib
import json
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypedDict, Unpack
from urllib.parse import quote, urlencode

from ._errors import Refused
from ._service import Json, RateLimited, Service

# One replica has this long for one request. This many names keep a request below the service's limit of 1 MiB.
EDIT_TIMEOUT, EDITED_AT_ONCE = 10.0, 200

# How often one request waits for the rate limit.
MOST_WAITS = 10

# The statuses with which the service refuses a request for one of its rows.
INVALID = (400, 413, 422)

OPEN = "{..}"


class Where(TypedDict, total=False):
    """As for `run`. To edit members, the token needs the scope operator."""

    group: str
    url: str | Sequence[str] | None
    token: str | None
    token_file: str | None
    ca_file: str | None


class Changes(NamedTuple):
    """How many members a call has added, given another config, and removed."""

    added: int
    changed: int
    removed: int


def add(name: str, config: object = None, **where: Unpack[Where]) -> Changes:
    """Add a member, or replace its config: any JSON value of up to 1 KiB. Workers offer it with "tenant-{..}".

    It blocks until the change is stored. It raises Refused or Unreachable, and may be repeated.
    """
    with _connect(where) as (service, path):
        return _Edits(service, path).patch([_member(name, config)], [])


def remove(*names: str, **where: Unpack[Where]) -> Changes:
    """Remove members, which stops their handlers. A name that is no member is ignored."""
    with _connect(where) as (service, path):
        return _Edits(service, path).remove(sorted(set(names)))


def sync(pattern: str, table: Mapping[str, object], *, force: bool = False, **where: Unpack[Where]) -> Changes:
    """Make the members of an open range such as "tenant-{..}" equal to a table of names and configs.

    A failed query often gives an empty table. So without `force`, it raises ValueError instead of removing more than
    half of the members.

    An invalid row, such as one with a config of over 1 KiB, stays as it was. So does a member whose name differs from
    that row's only in case, or in white space at the ends. The other rows take effect, and then `sync` raises Refused
    with the names; TypeError if a config is not JSON; ValueError if a name is outside the range.
    If all names are outside it, nothing changes.
    """
    if not pattern.endswith(OPEN):
        raise ValueError(f"{pattern!r} is not an open range such as 'tenant-{OPEN}'")
    if not isinstance(table, Mapping):
        raise TypeError("table is not a dict of names and configs; for plain names, use dict.fromkeys(names)")
    prefix = pattern.removesuffix(OPEN)
    invalid: dict[str, Exception] = {
        name: ValueError(f"the name {name!r} is outside {pattern}")
        for name in table
        if not str(name).startswith(prefix)
    }
    if table and len(invalid) == len(table):  # the pattern is wrong
        raise next(iter(invalid.values()))
    put = []
    for name in [name for name in table if name not in invalid]:
        try:
            put.append(_member(name, table[name]))
        except TypeError as error:
            invalid[name] = error
    with _connect(where) as (service, path):
        had = set(_names(service, path, prefix))
        gone = _unlike(sorted(had.difference(table)), invalid)
        if 2 * len(gone) > len(had) and not force:
            raise ValueError(f"this would remove {len(gone)} of {len(had)} members; pass force=True if that is meant")
        edits, spare = _Edits(service, path), _unlike(gone, table)
        doubtful = sorted(set(gone).difference(spare))
        for at in range(0, len(put), EDITED_AT_ONCE):
            invalid |= edits.put_valid(put[at : at + EDITED_AT_ONCE], had, spare)
        changes = edits.remove(spare + _unlike(doubtful, invalid))
    if not invalid:
        return changes
    first = next(iter(invalid.values()))
    summary = f"sync has applied all rows but {', '.join(map(repr, invalid))}"
    if isinstance(first, Refused):
        raise Refused(first.status, first.type, f"{summary}: {first.detail}")
    raise type(first)(f"{summary}: {first}")


def connect(where: Where) -> tuple[Service, str]:
    """Return the service, and the path of the group's workload."""
    if unknown := where.keys() - Where.__annotations__.keys():
        raise TypeError(f"unexpected keyword argument {min(unknown)!r}")
    service = Service(where.get("url"), where.get("token"), where.get("ca_file"), where.get("token_file"))
    return service, "/v1/workloads/" + quote(where.get("group", "default"), safe="")


@contextlib.contextmanager
def _connect(where: Where) -> Iterator[tuple[Service, str]]:
    service, path = connect(where)
    try:
        yield service, path
    finally:
        service.close()


def _member(name: str, config: object) -> Json:
    try:
        json.dumps(config, allow_nan=False)
    except (TypeError, ValueError) as error:
        raise TypeError(f"the config of {name!r} is not JSON: {error}") from None
    return {"subscription": name, "config": config}


def _patiently(service: Service, path: str, edit: Json | None = None) -> Json:
    """Wait out the rate limit, or a large sync would never end."""
    for _ in range(MOST_WAITS):
        with contextlib.suppress(RateLimited):
            return service.call(path, edit, method="PATCH", timeout=EDIT_TIMEOUT)
        time.sleep(1)
    return service.call(path, edit, method="PATCH", timeout=EDIT_TIMEOUT)


def _names(service: Service, path: str, prefix: str) -> Iterator[str]:
    query = {"prefix": prefix, "limit": "1000"}
    while True:
        page = _patiently(service, f"{path}/members?{urlencode(query)}")
        yield from (member["subscription"] for member in page["items"])
        if not page["next_cursor"]:
            return
        query["cursor"] = page["next_cursor"]


def _unlike(names: Iterable[str], rows: Iterable[str]) -> list[str]:
    """Return the names that no row has, apart from case and white space at the ends."""

    def fold(name: str) -> str:
        return str(name).replace("\ufeff", " ").strip().lower()

    folded = set(map(fold, rows))
    return [name for name in names if fold(name) not in folded]


class _Edits:
    """The requests of one call, and the sum of their changes."""

    def __init__(self, service: Service, path: str) -> None:
        self._service, self._path = service, f"{path}/subscriptions"
        self._total = Changes(0, 0, 0)

    def patch(self, put: Sequence[Json], gone: Sequence[str]) -> Changes:
        answer = _patiently(self._service, self._path, {"put": put, "remove": gone})
        self._total = Changes(*(count + answer[kind] for kind, count in self._total._asdict().items()))
        return self._total

    def remove(self, names: Sequence[str]) -> Changes:
        for at in range(0, len(names), EDITED_AT_ONCE):
            self.patch([], names[at : at + EDITED_AT_ONCE])
        return self._total

    def put_valid(self, rows: Sequence[Json], had: set[str], spare: list[str]) -> dict[str, Exception]:
        """Apply the valid rows, and return the others.

        With each new name it removes one of `spare`. So a full group has room, and a refused request removes nothing.
        """
        new = sum(row["subscription"] not in had for row in rows)
        try:
            self.patch(rows, spare[:new])
        except Refused as refused:
            if refused.status not in INVALID:
                raise
            if len(rows) == 1:
                return {rows[0]["subscription"]: refused}
            half = len(rows) // 2
            return self.put_valid(rows[:half], had, spare) | self.put_valid(rows[half:], had, spare)
        del spare[:new]
        return {}
