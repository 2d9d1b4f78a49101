import asyncio
import json
import queue

import pytest
from conftest import PACKAGE

import coordsvc


def test_shard_of_agrees_with_the_other_packages():
    vectors = json.loads((PACKAGE / "../../client/testdata/shards.json").read_text())
    assert [coordsvc.shard_of(v["key"], v["pattern"]) for v in vectors] == [v["shard"] for v in vectors]
    with pytest.raises(ValueError, match="not a range"):
        coordsvc.shard_of("k", "shard-{..}")


def test_owners_reach_the_third_replica_wait_during_a_handover_and_outlast_an_outage(python, service):
    script = "import coordsvc, sys; coordsvc.run(lambda s: s.lost.wait(), 's', labels={'address': sys.argv[1]})"
    with coordsvc.watch_owners(url=["http://127.0.0.1:1", "http://127.0.0.1:2", service.url]) as owners:
        first = python(script, "one")
        assert asyncio.run(owners.of("s")) == "one"
        with pytest.raises(TimeoutError):
            asyncio.run(owners.of("s", other_than="one", within=0.05))
        python(script, "two")
        first.signal(15)
        assert owners.of_blocking("s", other_than="one") == "two"
        service.close()
        assert owners.of_blocking("s") == "two"
    with pytest.raises(coordsvc.Error, match="closed"):
        owners.of_blocking("s")


def test_owners_ignore_the_map_of_a_deposed_leader(monkeypatch):
    answers = queue.Queue()

    def wait_at_two(*_):
        version, address = answers.get()
        answers.task_done()
        return {"version": version, "owners": [{"instance_id": "w", "address": address, "subscriptions": ["s"]}]}

    monkeypatch.setattr("coordsvc._service.Service.wait_at_two", wait_at_two)
    with coordsvc.watch_owners(url="http://127.0.0.1:1") as owners:
        for answer in (5, "one"), (4, "older"), (3, "oldest"):
            answers.put(answer)
        answers.join()
        assert owners.of_blocking("s") == "one"
    answers.put((0, "the end"))


def test_owners_outlast_an_unexpected_failure(monkeypatch):
    answers = queue.Queue()
    answers.put({"version": 1, "owners": [{"instance_id": "w", "address": "one", "subscriptions": ["s"]}]})

    def cannot_start_a_thread(*_):
        monkeypatch.setattr("coordsvc._service.Service.wait_at_two", lambda *_: answers.get())
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr("coordsvc._service.Service.wait_at_two", cannot_start_a_thread)
    with coordsvc.watch_owners(url="http://127.0.0.1:1") as owners:
        assert owners.of_blocking("s") == "one"
    answers.put({"version": 0})
