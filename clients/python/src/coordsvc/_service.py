"""HTTP calls to whichever replica answers."""

import contextlib
import http.client
import json
import os
import socket
import ssl
import threading
import weakref
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlsplit

from ._errors import Refused, Unreachable

Json = dict[str, Any]

TIMEOUT = 2.0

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


class _Replica:
    def __init__(self, url: str, ca_file: str | None) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"{url!r} is not a URL such as http://127.0.0.1:8080")
        self.url, self._host, self._base = url, parts.hostname, parts.path.rstrip("/")
        self._tls = ssl.create_default_context(cafile=ca_file) if parts.scheme == "https" else None
        self._port = parts.port or (443 if self._tls else 80)
        self._idle: list[http.client.HTTPConnection] = []
        self._closed = False

    def request(
        self, method: str, path: str, body: bytes | None, headers: dict[str, str], hold: float, timeout: float
    ) -> tuple[int, bytes]:
        try:
            connection, reused = self._idle.pop(), True
        except IndexError:
            connection, reused = self._connection(timeout), False
        try:
            if not reused:
                connection.connect()
                _sockets.add(connection.sock)
            connection.sock.settimeout(timeout + hold)
            connection.request(method, self._base + path, body, headers)
            with connection.getresponse() as response:
                answer = response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            if isinstance(error, TimeoutError):  # the idle ones may be as silent, and each would cost a timeout
                self._close_idle()
            elif reused:  # the server had closed the idle connection
                return self.request(method, path, body, headers, hold, timeout)
            raise
        if connection.sock is not None:
            self._idle.append(connection)
        if self._closed:
            self.close()
        return answer

    def _connection(self, timeout: float) -> http.client.HTTPConnection:
        if self._tls:
            return http.client.HTTPSConnection(self._host, self._port, timeout=timeout, context=self._tls)
        return http.client.HTTPConnection(self._host, self._port, timeout=timeout)

    def close(self) -> None:
        self._closed = True
        self._close_idle()

    def _close_idle(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop().close()


class Service:
    """Every call of a worker may be repeated, so each tries all replicas, the last one that answered first."""

    def __init__(self, url: str | Sequence[str] | None, token: str | None, ca_file: str | None) -> None:
        url = url or os.environ.get("COORDSVC_SERVER") or "http://127.0.0.1:8080"
        urls = [each.strip() for each in (url.split(",") if isinstance(url, str) else url) if each.strip()]
        ca_file = ca_file or os.environ.get("COORDSVC_TLS_CA_FILE") or None
        self._replicas = [_Replica(each, ca_file) for each in urls or [""]]
        self._headers = {"Content-Type": "application/json", "User-Agent": "coordsvc-python"}
        if token := (token or os.environ.get("COORDSVC_TOKEN", "")).strip():
            if not (token.isascii() and token.isprintable()):
                raise ValueError("the token has a line break or a character that is not ASCII")
            self._headers["Authorization"] = f"Bearer {token}"
        self._order = threading.Lock()
        self._pid = os.getpid()
        self.close = weakref.finalize(self, _close, list(self._replicas))

    @property
    def forked(self) -> bool:
        """A forked child must never speak in its parent's name."""
        return os.getpid() != self._pid

    def call(
        self, path: str, body: Json | None = None, *, hold: float = 0.0, held: str = "", timeout: float = TIMEOUT
    ) -> Json:
        """POST a body, or GET. Only the first replica is asked to wait: for `hold` seconds, by the query `held`."""
        if self.forked:
            raise RuntimeError("this process was forked; create its own Worker or Elector")
        method, data = ("GET", None) if body is None else ("POST", json.dumps(body).encode())
        failures = []
        for replica in self._replicas:
            try:
                status, text = replica.request(method, path + held, data, self._headers, hold, timeout)
            except (OSError, http.client.HTTPException) as error:
                failures.append(f"{replica.url}: {str(error) or type(error).__name__}")
            else:
                answer = _object(text)
                if status < 300 and answer:
                    self._prefer(replica)
                    return answer
                if 300 <= status < 500 and status not in (408, 429):
                    raise _refusal(status, answer)
                failures.append(f"{replica.url}: {status} {answer.get('detail', 'without an answer of coordsvc')}")
            hold, held = 0.0, ""
        raise Unreachable("; ".join(failures))

    def _prefer(self, replica: _Replica) -> None:
        with self._order:
            self._replicas = sorted(self._replicas, key=lambda other: other is not replica)


def _close(replicas: list[_Replica]) -> None:
    for replica in replicas:
        replica.close()


def _object(text: bytes) -> Json:
    try:
        value = json.loads(text)
    except ValueError:  # a proxy's error page
        return {}
    return value if isinstance(value, dict) else {}


def _refusal(status: int, problem: Json) -> Refused:
    kind = str(problem.get("type", "unknown")).rpartition(":")[2]
    detail = problem.get("detail") or problem.get("title") or "the answer is not from coordsvc; check the URL"
    return Refused(status, kind, detail, problem.get("holder"))
