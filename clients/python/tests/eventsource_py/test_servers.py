"""The package inside real uvicorn and gunicorn processes. They share the environment of eventsource-py."""

import asyncio
import collections
import http.server
import json
import re
import signal
import sys
import threading
import time
import urllib.parse

import asyncpg
import httpx
import pytest
from conftest import PACKAGE, Process, eventually, soon

ROOT = PACKAGE / "../.."
GUIDE = re.findall(r"```python\n(.*?)```", (ROOT / "docs/integrate/frameworks.md").read_text(), re.DOTALL)
POLL = """
import os, time
import coordsvc

def poll(share):
    os.write(1, f"step {(share.checkpoint or 0) + 1}\\n".encode())  # print would let a log line in between
    time.sleep(0.3)
    return (share.checkpoint or 0) + 1
"""


def start(closing, service, *args, **env):
    env = {"COORDSVC_SERVER": service.url, "PYTHONPATH": str(PACKAGE / "src"), **env}
    return closing(Process(sys.executable, "-u", "-m", *args, **env))


@pytest.mark.parametrize(
    ("framework", "command"),
    [
        ("FastAPI", "uvicorn app:app --port 0 --app-dir {}"),
        ("Flask", "gunicorn -c python:coordsvc.gunicorn app:app -w 2 -b 127.0.0.1:0 --chdir {}"),
        ("Flask", "gunicorn -c python:coordsvc.gunicorn app:app --preload -b 127.0.0.1:0 --chdir {}"),
    ],
)
def test_the_guides_servers_hand_over_without_repeating_a_step(closing, service, tmp_path, framework, command):
    (block,) = [block for block in GUIDE if f"import {framework}" in block]
    (tmp_path / "app.py").write_text(POLL + block.replace("every=30", "every=0.2"))
    service.call("/v1/workloads/pollers/subscriptions/tenant-1", {}, "PUT")
    lines = []
    for _ in range(2):
        server = start(closing, service, *command.format(tmp_path).split(), XDG_RUNTIME_DIR=str(tmp_path))
        server.expect(r"^step \d+")
        server.signal(signal.SIGTERM)
        server.wait()
        lines += server.lines
    steps = [int(found[1]) for line in lines if (found := re.match(r"step (\d+)", line))]
    assert steps == list(range(1, len(steps) + 1)), "\n".join(lines)
    assert {peer["status"] for peer in service.call("/v1/peers")["items"]} == {"terminated"}


class Tenants(http.server.ThreadingHTTPServer):
    """Each always has two more events, and takes 0.4 s to receive one."""

    def __init__(self):
        sent = self.sent = collections.Counter()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.answer([self.number() + 1, self.number() + 2])

            def do_POST(self):
                sent[urllib.parse.urlparse(self.path).path, self.number()] += 1
                time.sleep(0.4)
                self.answer({})

            def number(self):
                return int(self.path.rsplit("=")[1])

            def answer(self, body):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


async def test_the_relay_sends_each_event_once_through_two_rollouts(closing, service, server):
    tenants, url = closing(Tenants()), "postgresql" + server
    db = await asyncpg.connect(url)
    await db.execute(
        "CREATE TABLE applied (subscription TEXT, id BIGINT, PRIMARY KEY (subscription, id));"
        f"CREATE TABLE tenants AS SELECT id, 'http://127.0.0.1:{tenants.server_port}/' || id AS url"
        " FROM generate_series(1, 8) id"
    )
    command = ["uvicorn", "relay:app", "--port", "0", "--app-dir", str(ROOT / "deploy/examples/python")]
    old = None
    for version in "v1", "v2", "v3":
        new = start(closing, service, *command, DB=url, VERSION=version, PYTHONDONTWRITEBYTECODE="1")
        probe = (await asyncio.to_thread(new.expect, r"running on (\S+)"))[1] + "/ready"
        await soon(lambda probe=probe: httpx.get(probe, trust_env=False).is_success)
        if old:
            old.signal(signal.SIGTERM)
            await asyncio.to_thread(old.wait)
        old, before = new, len(tenants.sent)
        await asyncio.to_thread(eventually, lambda before=before: len(tenants.sent) > before + 16)
    old.signal(signal.SIGTERM)
    await asyncio.to_thread(old.wait)
    gaps = await db.fetch("SELECT subscription FROM applied GROUP BY 1 HAVING count(*) <> max(id)")
    assert (gaps, await db.fetchval("SELECT count(*) FROM applied")) == ([], len(tenants.sent))
    assert set(tenants.sent.values()) == {1}
    await db.close()
