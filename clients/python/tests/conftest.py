"""A real service, a network that can fail, and worker processes."""

import asyncio
import contextlib
import importlib.util
import json
import os
import queue
import re
import socket
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import urllib.request
from pathlib import Path

import pytest

PACKAGE = Path(__file__).parent.parent
BINARY = os.environ.get("COORDSVC_BINARY", str(PACKAGE / "../../bin/coordsvc"))
SERVICES = (PACKAGE / "../../scripts/services").resolve()
PATIENCE = 60

collect_ignore = [] if importlib.util.find_spec("eventsource") else ["eventsource_py"]


def pytest_terminal_summary(terminalreporter, config):
    if collect_ignore and "tests/eventsource_py" not in (config.getoption("ignore") or []):
        terminalreporter.write_line("left out: eventsource-py is not installed")


def eventually(condition):
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.01)
    return value


def within(limit, took):
    """A real duration counts only under `make timed`, which runs the tests with the mark timed."""
    print(f"took {took:.2f} s, at most {limit} s")
    assert took < limit or os.environ.get("TIMED") != "yes"


async def soon(condition):
    return await asyncio.to_thread(eventually, condition)


class Process:
    """Its lines are standard output and standard error together."""

    def __init__(self, *args, **env):
        clean = {name: value for name, value in os.environ.items() if not name.startswith("COORDSVC_")}
        self.popen = subprocess.Popen(
            args, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=clean | env, start_new_session=True
        )
        self.lines, self._unread = [], queue.SimpleQueue()
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def _read(self):
        with self.popen.stdout as lines:
            for line in lines:
                self.lines.append(line.strip())
                self._unread.put(line.strip())
        self._unread.put(None)

    def expect(self, pattern):
        while (line := self._unread.get(timeout=PATIENCE)) is not None:
            if found := re.search(pattern, line):
                return found
        raise AssertionError(f"it ended without printing {pattern!r}: {self.lines}")

    def signal(self, number):
        self.popen.send_signal(number)

    def wait(self):
        code = self.popen.wait(PATIENCE)
        self._reader.join(PATIENCE)
        return code

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.popen.pid, 9)
        self.wait()


class Service(Process):
    def __init__(self, directory, *flags, binary=BINARY):
        super().__init__(
            binary, "serve", "--listen", "127.0.0.1:0", "--data-dir", str(directory), "--log-format", "text", *flags
        )
        self.port = int(self.expect(r"\blisten=127\.0\.0\.1:(\d+)")[1])
        self.url = f"http://127.0.0.1:{self.port}"

    def call(self, path, body=None, method=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.loads(response.read() or "null")

    def peer(self, instance_id):
        return next((peer for peer in self.call("/v1/peers")["items"] if peer["instance_id"] == instance_id), {})

    def placement(self, name):
        if not self.call("/v1/peers")["items"]:
            return {}
        items = self.call("/v1/workloads/default/subscriptions")["items"]
        return next((item for item in items if item["subscription"] == name), {})


class Network:
    """A TCP proxy. `requests` and `answers` say which directions pass; the rest vanishes."""

    def __init__(self, port):
        self.requests = self.answers = True
        self._port, self._sockets = port, []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                self._sockets.append(client := self._listener.accept()[0])
                self._sockets.append(server := socket.create_connection(("127.0.0.1", self._port)))
                for args in (client, server, "requests"), (server, client, "answers"):
                    threading.Thread(target=self._copy, args=args, daemon=True).start()

    def _copy(self, source, target, direction):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if getattr(self, direction):
                    target.sendall(data)
            if getattr(self, direction):
                target.shutdown(socket.SHUT_RDWR)

    def drop_connections(self):
        for each in list(self._sockets):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def close(self):
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.drop_connections()
        for each in self._sockets:
            each.close()


@pytest.fixture
def closing():
    with contextlib.ExitStack() as stack:
        yield lambda thing: stack.enter_context(contextlib.closing(thing))


@pytest.fixture
def service(closing, tmp_path, request):
    """Peers time out after an hour, unless a test is parametrized with another timeout."""
    return closing(Service(tmp_path / "data", "--heartbeat-timeout", getattr(request, "param", "1h")))


def timeout_of(duration):
    return pytest.mark.parametrize("service", [duration], indirect=True)


@pytest.fixture
def network(closing, service):
    return closing(Network(service.port))


@pytest.fixture
def python(closing, service):
    """Starts a script, or a file, in which every warning is an error."""

    def start(script, *args, **env):
        program = [str(script)] if isinstance(script, Path) else ["-c", textwrap.dedent(script)]
        env = {"COORDSVC_SERVER": service.url, "PYTHONPATH": str(PACKAGE / "src"), **env}
        return closing(Process(sys.executable, "-W", "error", "-u", *program, *args, **env))

    return start


@pytest.fixture
def disk_path():
    """A server's files are too large for tmp_path, which may be in memory."""
    with tempfile.TemporaryDirectory() as path:
        yield Path(path)


@pytest.fixture
def server(disk_path):
    """A server for each test: an open transaction holds up the library's feed in every database of its server."""

    def services(command):
        env = os.environ | {"SERVICES_DIR": str(disk_path / "services")}
        return subprocess.check_output([SERVICES, command, "postgres"], env=env, text=True)

    if subprocess.run([SERVICES, "installed", "postgres"]).returncode:
        pytest.skip("left out: postgres is not installed")
    try:
        services("up")
        yield re.search(r"SERVICES_POSTGRES_URL=.*?postgres(://[\w:@./]+)", services("env"))[1]
    finally:
        services("down")
