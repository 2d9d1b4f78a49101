import asyncio
import contextlib
import os
import shutil
import subprocess
import threading
import time

import pytest
from conftest import BINARY, Network, Service, eventually, soon, timeout_of, within

import coordsvc


def test_worker_leaves_no_thread_behind(service):
    with coordsvc.Worker(url=service.url, serves="invoices"):
        pass
    eventually(lambda: not any(thread.name.startswith("coordsvc") for thread in threading.enumerate()))


def test_worker_counts_its_messages(service):
    service.call("/v1/workloads/default", {"subscriptions": [], "alert_after_seconds": 1}, "PUT")
    with coordsvc.Worker(url=service.url, serves="invoices") as worker:
        for failed in [False] + [True] * 10:
            worker.count_message(failed=failed)
        eventually(lambda: "10 of 11 messages" in str(service.call("/v1/incidents")))


@pytest.mark.parametrize(
    ("ending", "intent"),
    [
        ("worker.start()", "graceful"),
        ("worker.start(); 1 / 0", "health_failure"),
        ("with worker: 1 / 0", "health_failure"),
        ("with worker: raise SystemExit(0)", "graceful"),
    ],
)
def test_worker_reports_the_end_of_the_interpreter(service, python, ending, intent):
    program = python(f"import coordsvc\nworker = coordsvc.Worker(instance_id='a', serves='s')\n{ending}")
    program.wait()
    assert service.peer("a")["status"] == "terminated"
    assert service.call("/v1/orphans")["items"][0]["intent"] == intent
    assert intent != "graceful" or program.lines == []


def test_watch_cancels_a_coroutine_in_the_drain(service, python):
    program = python("""
        import asyncio, coordsvc
        async def consume(worker):
            worker.drain()
            await asyncio.sleep(600)
        coordsvc.watch(consume, "s", instance_id="a")
    """)
    assert program.wait() == 0
    assert service.peer("a")["shutdown"]["intent"] == "graceful"


def test_worker_a_forked_child_says_nothing_in_its_parents_name(service, python):
    python("""
        import os, time, warnings, coordsvc
        warnings.filterwarnings("ignore", ".*fork")
        with coordsvc.Worker(instance_id="a"):
            if child := os.fork():
                print("child ended", os.waitpid(child, 0)[1])
                time.sleep(600)
    """).expect("child ended 0")
    assert service.peer("a")["status"] == "healthy"


@timeout_of("3s")
def test_worker_logs_an_outage_once(network, caplog):
    with coordsvc.Worker(url=network.url):
        network.requests = False
        eventually(lambda: "does not take heartbeats" in caplog.text)
        network.requests = True
        eventually(lambda: "answers again" in caplog.text)
    assert caplog.text.count("does not take heartbeats") == 1


def test_worker_reads_a_list_of_urls_as_people_type_it(service, caplog):
    with contextlib.closing(Network(service.port)) as down:
        pass
    with coordsvc.Worker(url=f"{down.url}, {service.url}/ ,", instance_id="a"):
        assert service.peer("a")["status"] == "healthy"
    assert caplog.text == ""


@pytest.mark.timed
def test_worker_ends_within_a_second_when_the_service_hangs(network):
    with coordsvc.Worker(url=network.url):
        network.answers = False
        began = time.monotonic()
    within(1.9, time.monotonic() - began)


@pytest.mark.skipif(not shutil.which("openssl"), reason="left out: openssl is not installed")
def test_worker_uses_tls_and_a_token_from_the_environment(closing, tmp_path, monkeypatch, caplog):
    def output(*args):
        return subprocess.run(args, check=True, capture_output=True, text=True).stdout

    certificate, key, tokens = (os.fspath(tmp_path / name) for name in ("tls.crt", "tls.key", "tokens.yaml"))
    subject = ["-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"]
    output("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, *subject)
    token = output(BINARY, "token", "new", "--auth-file", tokens, "--name", "w", "--scope", "worker").split()[-1]
    flags = ["--tls-cert-file", certificate, "--tls-key-file", key, "--auth-file", tokens]
    url = closing(Service(tmp_path / "data", *flags)).url.replace("http:", "https:")
    with pytest.raises(coordsvc.Refused, match="401 unauthenticated"):
        coordsvc.Worker(url=url, ca_file=certificate).start()
    monkeypatch.setenv("COORDSVC_TOKEN", token + "\r\n")
    with coordsvc.Worker(url=url, ca_file=certificate):
        pass
    assert caplog.text == ""
    with coordsvc.Worker(url=url):
        assert "CERTIFICATE_VERIFY_FAILED" in caplog.text
    (token_file := tmp_path / "token").write_text(f"\ufeff{token}\r\n")
    with coordsvc.Worker(url=url, ca_file=certificate, token_file=os.fspath(token_file)) as worker:
        token_file.write_text("replaced")
        worker.serves = "s"
        eventually(lambda: "401 unauthenticated" in caplog.text)

    async def stand_by():
        token_file.write_text(token)
        options = {"url": url, "ca_file": certificate, "token_file": os.fspath(token_file), "ttl": 1}
        leader, standby = coordsvc.Elector("e", **options), coordsvc.Elector("e", **options)
        assert await leader.try_acquire()
        standing = asyncio.create_task(standby.run(lambda _: None))
        await soon(lambda: standby.current_leader)
        token_file.write_text("")
        await soon(lambda: "candidate for e; retrying: 401" in caplog.text)
        token_file.write_text(token)
        await leader.release()
        await standing

    asyncio.run(stand_by())


def test_worker_logs_a_refusal_that_comes_after_the_start_and_retries(service, network, caplog):
    network.requests = False
    with coordsvc.Worker(url=network.url, serves="x" * 300) as worker:
        network.requests = True
        eventually(lambda: "subscriptions" in caplog.text)
        worker.serves = ["s"]
        eventually(lambda: service.call("/v1/peers")["total"] == 1)


def test_worker_has_its_own_id_beside_another_and_names_overdue_work(service, caplog):
    options = {"url": service.url, "group": "twins", "drain": 0}
    with coordsvc.Worker(serves="a", **options), coordsvc.Worker(serves="b", **options) as second:
        assert service.call("/v1/peers?group=twins")["total"] == 2
        second.drain()
        eventually(lambda: "still waiting for the work to stop: b" in caplog.text)
