"""A connection that stays open and unused. If the process dies, its kernel closes it, and the work moves after 1 s."""

import contextlib
import json
import logging
import math
import socket

from ._service import Json, Service
from ._threads import clock, in_thread

log = logging.getLogger("coordsvc")

# A lifeline that ends within BRIEF was refused, as behind a proxy. The pause after it grows fourfold.
BRIEF, LONGEST_PAUSE = 5.0, 600.0
# The kernel probes a silent connection after this time, and so notices that a replica's machine is gone.
PROBE_AFTER = 15


class Lifeline:
    """It belongs to one instance id."""

    def __init__(self, service: Service, who: Json) -> None:
        self._service = service
        self._who = dict(who)
        self._socket: socket.socket | None = None
        self._due = -math.inf
        self._pause = 0.0
        self._closed = False

    def keep(self) -> None:
        """Open it at the replica that has answered last, unless it is open."""
        if clock() >= self._due:
            self._due = math.inf
            with contextlib.suppress(RuntimeError):  # an interpreter that is exiting starts no threads
                in_thread("lifeline", self._attempt)

    def close(self) -> None:
        self._closed = True
        if self._socket:
            with contextlib.suppress(OSError):  # it has ended already
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)  # SSLSocket's own would first turn TLS off

    def _attempt(self) -> None:
        began = clock()
        try:
            self._hold()
        except (OSError, ValueError) as error:
            log.debug("the lifeline has ended: %s", error)
        refused = clock() - began <= BRIEF
        self._pause = min(max(4 * self._pause, BRIEF), LONGEST_PAUSE) if refused else 0.0
        self._due = clock() + self._pause

    def _hold(self) -> None:
        replica = self._service.answering
        with contextlib.closing(replica.connect(BRIEF)) as connection:
            line = self._socket = connection.sock
            line.settimeout(None)  # giving up would look like a crash
            line.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            if hasattr(socket, "TCP_KEEPIDLE"):
                line.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, PROBE_AFTER)
            ip, port = line.getsockname()[:2]
            body = json.dumps({**self._who, "local_ip": ip, "local_port": port}).encode()
            headers = {**self._service.headers(), "Connection": "close"}
            connection.request("POST", replica.base + "/v1/lifelines", body, headers)
            while not self._closed and line.recv(4096):  # with an unread answer, the kernel would send a reset instead
                pass
