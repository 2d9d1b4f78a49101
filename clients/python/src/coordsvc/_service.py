"""HTTP calls to whichever replica answers."""

import contextlib
import http.client
import json
import math
import os
import random
import socket
import threading
import weakref
from collections.abc import Sequence
from concurrent.futures import as_completed
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ._errors import Refused, Unreachable
from ._threads import clock, in_thread
from ._trust import Trust

Json = dict[str, Any]

TIMEOUT = 2.0
PROBLEM_PREFIX = "urn:coordsvc:problem:"

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def _detach_sockets() -> None:
    # A forked child would keep the connections open, and so hide the parent's crash from the service.
    nowhere = os.open(os.devnull, os.O_RDWR)
    for inherited in list(_sockets):
        if inherited.fileno() >= 0:
            os.dup2(nowhere, inherited.fileno(), inheritable=False)
    os.close(nowhere)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_detach_sockets)


def default_instance_id() -> str:
    return f"{socket.gethostname()}-{os.getpid()}"


def before_deadline(wait: float, left: float) -> float:
    """Shorten a wait to at most a third of the time that is left until a deadline, unless that has passed.

    So an outage that ends shortly before the deadline is still followed by an attempt.
    """
    return wait if left <= 0 else min(wait, max(left * random.uniform(1 / 4, 1 / 3), 0.1))


class RateLimited(Unreachable):
    """The request may pass in a second."""


class _Replica:
    def __init__(self, url: str, ca_file: str | None) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"{url!r} is not a URL such as http://127.0.0.1:8080")
        self.url, self._host, self.base = url, parts.hostname, parts.path.rstrip("/")
        self._tls = Trust(ca_file) if parts.scheme == "https" else None
        self._port = parts.port or (443 if self._tls else 80)
        self._idle: list[http.client.HTTPConnection] = []
        self._closed = False

    def request(
        self, method: str, path: str, body: bytes | None, headers: dict[str, str], hold: float, timeout: float
    ) -> tuple[int, str | None, bytes]:
        """Return the status, the header Retry-After, and the body."""
        try:
            connection, reused = self._idle.pop(), True
        except IndexError:
            connection, reused = self.connect(timeout), False
        try:
            connection.sock.settimeout(timeout + hold)
            connection.request(method, self.base + path, body, headers)
            with connection.getresponse() as response:
                answer = response.status, response.getheader("Retry-After"), response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            if isinstance(error, TimeoutError):  # the idle ones may be as silent, and each would cost a timeout
                self.close_idle()
            elif reused and not hold:  # the server had closed the idle connection. A broken hold must not be hidden.
                return self.request(method, path, body, headers, hold, timeout)
            raise
        if connection.sock is not None:
            self._idle.append(connection)
        if self._closed:
            self.close()
        return answer

    def connect(self, timeout: float) -> http.client.HTTPConnection:
        connection = (
            http.client.HTTPSConnection(self._host, self._port, timeout=timeout, context=self._tls.context())
            if self._tls
            else http.client.HTTPConnection(self._host, self._port, timeout=timeout)
        )
        try:
            connection.connect()
        except OSError:
            connection.close()
            raise
        _sockets.add(connection.sock)
        return connection

    def close(self) -> None:
        self._closed = True
        self.close_idle()

    def close_idle(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop().close()


class Service:
    """Every call of a worker may be repeated, so each tries all replicas, the last one that answered first."""

    def __init__(
        self, url: str | Sequence[str] | None, token: str | None, ca_file: str | None, token_file: str | None = None
    ) -> None:
        url = url or os.environ.get("COORDSVC_SERVER") or "http://127.0.0.1:8080"
        urls = [each.strip() for each in (url.split(",") if isinstance(url, str) else url) if each.strip()]
        ca_file = ca_file or os.environ.get("COORDSVC_TLS_CA_FILE") or None
        self._replicas = [_Replica(each, ca_file) for each in urls or [""]]
        if token and token_file:
            raise ValueError("token and token_file are both set; give one of them")
        self._token = token or os.environ.get("COORDSVC_TOKEN", "")
        self._token_file = token_file
        self.headers()  # a wrong token or file is reported at once
        self._order = threading.Lock()
        self._pid = os.getpid()
        self.close = weakref.finalize(self, _close, list(self._replicas))

    @property
    def forked(self) -> bool:
        """A forked child must never speak in its parent's name."""
        return os.getpid() != self._pid

    @property
    def answering(self) -> _Replica:
        """The replica that has answered last."""
        return self._replicas[0]

    def call(
        self,
        path: str,
        body: Json | None = None,
        *,
        method: str = "POST",
        hold: float = 0.0,
        held: str = "",
        timeout: float = TIMEOUT,
        until: float = math.inf,
    ) -> Json:
        """Send a body, or GET. Only the first replica is asked to wait: for `hold` seconds, by the query `held`.

        After the time `until`, no further replica is asked.
        """
        failures = []
        for replica in self._replicas:
            try:
                return self._ask(replica, path + held, body, hold, timeout, method)
            except RateLimited:  # the leader counts for all replicas
                raise
            except Unreachable as outage:
                failures.append(str(outage))
            if clock() > until:
                break
            hold, held = 0.0, ""
        raise Unreachable("; ".join(failures))

    def wait_at_two(self, path: str, hold: float) -> Json:
        """GET a long poll from two replicas, and return the first answer. So one that begins to hang delays nothing."""
        polls = [in_thread("watch", partial(self._ask, each, path, None, hold, TIMEOUT)) for each in self._replicas[:2]]
        failures = []
        for poll in as_completed(polls):
            try:
                return poll.result()
            except Unreachable as outage:
                failures.append(str(outage))
        self.pass_over()  # or a third replica would never be asked
        raise Unreachable("; ".join(failures))

    def _ask(
        self, replica: _Replica, path: str, body: Json | None, hold: float, timeout: float, method: str = "POST"
    ) -> Json:
        if self.forked:
            raise RuntimeError("this process was forked; create its own Worker or Elector")
        method, data = ("GET", None) if body is None else (method, json.dumps(body, separators=(",", ":")).encode())
        try:
            status, retry_after, text = replica.request(method, path, data, self.headers(), hold, timeout)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise Unreachable(f"{replica.url}: {str(error) or type(error).__name__}") from None
        answer = _object(text)
        # A proxy's page may have any status. Every answer that this package needs has one of these keys.
        if status < 300 and answer.keys() & {"outcome", "epoch", "added", "items", "owners", "saved"}:
            self._prefer(replica)
            return answer
        outage = _outage(status, answer)
        if status == 429 and retry_after == "1":  # other limits ask for longer waits
            raise RateLimited(f"{replica.url}: {outage}")
        replica.close_idle()  # the name may lead to another address by now
        raise Unreachable(f"{replica.url}: {outage}")

    def is_alive(self) -> bool:
        """Whether any replica runs, with or without a leader."""
        for replica in self._replicas:
            with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
                if replica.request("GET", "/livez", None, self.headers(), 0, timeout=1)[0] == 200:
                    return True
        return False

    @property
    def farewell_timeout(self) -> float:
        """How long one replica has for a last message. If one hangs, time must be left for the next."""
        return 0.5 if len(self._replicas) > 1 else TIMEOUT

    def pass_over(self) -> None:
        """Make the next call begin at the next replica, because the current one has not answered in time."""
        with self._order:
            self._replicas = self._replicas[1:] + self._replicas[:1]

    def _prefer(self, replica: _Replica) -> None:
        with self._order:
            self._replicas = sorted(self._replicas, key=lambda other: other is not replica)

    def headers(self) -> dict[str, str]:
        headers = {"Content-Type": "application/json", "User-Agent": "coordsvc-python", "Coordsvc-Keep-Alive": "true"}
        headers["Prefer"] = "return=minimal"
        token = Path(self._token_file).read_text("utf-8-sig") if self._token_file else self._token
        token = token.strip()
        if not (token.isascii() and token.isprintable()):
            raise ValueError("the token has a line break or a character that is not ASCII")
        if token:
            headers["Authorization"] = f"Bearer {token}"
        return headers


def _close(replicas: list[_Replica]) -> None:
    for replica in replicas:
        replica.close()


def _object(text: bytes) -> Json:
    try:
        value = json.loads(text)
    except ValueError:  # a proxy's error page
        return {}
    return value if isinstance(value, dict) else {}


def _outage(status: int, problem: Json) -> str:
    """Describe an answer after which another replica is asked. Raises Refused for the service's own refusal."""
    kind = str(problem.get("type"))
    if not kind.startswith(PROBLEM_PREFIX):
        return f"the answer {status} is not from coordsvc; check the URL and the proxy"
    detail = problem.get("detail") or problem.get("title", "")
    if status < 500 and status not in (408, 429):
        raise Refused(status, kind.removeprefix(PROBLEM_PREFIX), detail, problem.get("holder"))
    return f"{status} {detail}"
