"""Subscriptions that come and go at run time."""

import contextlib
import json
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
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
        return _edit(service, path, [_member(name, config)], [])


def remove(*names: str, **where: Unpack[Where]) -> Changes:
    """Remove members, which stops their handlers. A name that is no member is ignored."""
    with _connect(where) as (service, path):
        return _edit(service, path, [], sorted(set(names)))


def sync(pattern: str, table: Mapping[str, object], *, force: bool = False, **where: Unpack[Where]) -> Changes:
    """Make the members of an open range such as "tenant-{..}" equal to a table of names and configs.

    A failed query often gives an empty table. So without `force`, it raises ValueError instead of removing more than
    half of the members.

    An invalid row, such as one with a config of over 1 KiB, stays as it was. The other rows take effect, and then
    `sync` raises Refused with the names; TypeError if a config is not JSON; ValueError if a name is outside the range.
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
        had = list(_names(service, path, prefix))
        gone = [name for name in had if name not in table]
        if 2 * len(gone) > len(had) and not force:
            raise ValueError(f"this would remove {len(gone)} of {len(had)} members; pass force=True if that is meant")
        changes = _edit(service, path, put, gone, invalid)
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


def _edit(
    service: Service, path: str, put: Sequence[Json], gone: Sequence[str], invalid: dict[str, Exception] | None = None
) -> Changes:
    """Remove last. So if the service has no room for a new name, the one that it replaces keeps running.

    If `invalid` is given, it collects the rows that the service refuses, and the others are applied.
    """
    total: Counter[str] = Counter()

    def patch(body: Json) -> None:
        answer = _patiently(service, f"{path}/subscriptions", body)
        total.update({count: answer[count] for count in Changes._fields})

    def put_valid(rows: Sequence[Json]) -> None:
        try:
            patch({"put": rows})
        except Refused as refused:
            if invalid is None or refused.status not in INVALID:
                raise
            if len(rows) == 1:
                invalid[rows[0]["subscription"]] = refused
            else:
                put_valid(rows[: len(rows) // 2])
                put_valid(rows[len(rows) // 2 :])

    for at in range(0, len(put), EDITED_AT_ONCE):
        put_valid(put[at : at + EDITED_AT_ONCE])
    for at in range(0, len(gone), EDITED_AT_ONCE):
        patch({"remove": gone[at : at + EDITED_AT_ONCE]})
    return Changes(total["added"], total["changed"], total["removed"])
