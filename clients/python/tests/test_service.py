import concurrent.futures
import contextlib
import http.server
import threading

import pytest

from coordsvc import Unreachable
from coordsvc._service import Service
from coordsvc._threads import clock


def test_call_gives_up_all_silent_connections_after_one_timeout():
    together, ended = threading.Barrier(3), threading.Event()

    class Handler(http.server.BaseHTTPRequestHandler):
        """The connections that were opened together answer nothing more."""

        protocol_version, silent = "HTTP/1.1", False

        def do_GET(self):
            if self.silent:
                ended.wait()
                return
            if self.path == "/together":
                together.wait()
                self.silent = True
            self.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Length: 11\r\n\r\n{"epoch":1}')

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server, contextlib.ExitStack() as stack:
        threading.Thread(target=server.serve_forever).start()
        service = Service(f"http://127.0.0.1:{server.server_port}", None, None)
        for end in server.shutdown, ended.set, service.close:
            stack.callback(end)
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            list(pool.map(lambda _: service.call("/together", timeout=30), range(3)))
        with pytest.raises(Unreachable):
            service.call("/", timeout=0.1)
        assert service.call("/", timeout=10) == {"epoch": 1}


def test_call_asks_no_further_replica_after_until(service):
    with contextlib.closing(Service(["http://127.0.0.1:1", service.url], None, None)) as both:
        with pytest.raises(Unreachable):
            both.call("/v1/peers", until=clock())
        assert both.call("/v1/peers", until=clock() + 60, timeout=30)["items"] == []
