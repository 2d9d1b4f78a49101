import contextlib
import sqlite3

import pytest
from conftest import PACKAGE, Service, eventually, timeout_of

import coordsvc

POLLER = PACKAGE / "../../deploy/examples/python/poller.py"


def test_sync_makes_a_range_equal_to_a_table(service):
    where = {"url": ["http://127.0.0.1:1", service.url], "group": "eu/pollers"}
    assert coordsvc.add("other", **where) == (1, 0, 0)
    table = {f"t &{i}": {"n": i} for i in range(1100)}
    assert coordsvc.sync("t &{..}", table, **where) == (1100, 0, 0)
    del table["t &999"]
    assert coordsvc.sync("t &{..}", table | {"t &1": None}, **where) == (0, 1, 1)
    with pytest.raises(ValueError, match="1099 of 1099"):
        coordsvc.sync("t &{..}", {}, **where)
    assert coordsvc.sync("t &{..}", {}, force=True, **where).removed == 1099
    assert coordsvc.remove("other", "other", "none", **where).removed == 1


def test_sync_applies_the_valid_rows_and_then_names_the_others(service):
    coordsvc.sync("t-{..}", {"t-1": 1, "t-2": 2, "t-gone": 3}, url=service.url)
    with pytest.raises(coordsvc.Refused, match=r"but 't-1', 't-\{1..2\}'.*1024"):
        coordsvc.sync("t-{..}", {"t-1": "x" * 2000, "t-2": 4, "t-{1..2}": 5, "t-new": 6}, url=service.url)
    with pytest.raises(TypeError, match="but 't-2'"):
        coordsvc.sync("t-{..}", {"t-1": 1, "t-2": float("nan"), "t-new": 7}, url=service.url)
    with pytest.raises(ValueError, match="but None, '', 'T-3'"):
        coordsvc.sync("t-{..}", {None: 1, "": 1, "T-3": 1, "t-1": 8, "t-2": 4, "t-new": 7}, url=service.url)
    members = service.call("/v1/workloads/default/members")["items"]
    assert {m["subscription"]: m["config"] for m in members} == {"t-1": 8, "t-2": 4, "t-new": 7}


def test_sync_spares_a_mistyped_member_and_replaces_one_of_a_full_group(closing, tmp_path):
    (tmp_path / "config.yaml").write_text("groups: {default: {max_names: 4}}")
    full = closing(Service(tmp_path / "data", "--config", str(tmp_path / "config.yaml")))
    coordsvc.sync("t-{..}", dict.fromkeys(["t-a", "t-b", "t-c", "t-old"]), url=full.url)
    with pytest.raises(ValueError, match="T-a"):
        coordsvc.sync("t-{..}", dict.fromkeys(["\ufeff T-a", "t-b\r", "t-c", "t-new"]), url=full.url)
    members = full.call("/v1/workloads/default/members")["items"]
    assert [m["subscription"] for m in members] == ["t-a", "t-b", "t-c", "t-new"]


def test_sync_waits_out_the_rate_limit(closing, tmp_path):
    limited = closing(Service(tmp_path / "data", "--rate-limit", "1"))
    assert coordsvc.sync("t-{..}", dict.fromkeys(f"t-{i}" for i in range(201)), url=limited.url).added == 201


def test_mistakes_are_named_before_anything_changes(service):
    for pattern, table, cause in [
        ("t-*", {}, "not an open range"),
        ("t-{..}", ["t-1"], "dict.fromkeys"),
        ("t-{..}", {"u-1": None}, "outside"),
        ("t-{..}", {"t-2": {1, 2}}, "'t-2' is not JSON"),
    ]:
        with pytest.raises((TypeError, ValueError), match=cause):
            coordsvc.sync(pattern, table, url=service.url)
    with pytest.raises(TypeError, match="grup"):
        coordsvc.add("t-1", url=service.url, grup="g")
    with pytest.raises(coordsvc.Refused, match="1024"):
        coordsvc.add("t-1", "x" * 2000, url=service.url)
    assert service.call("/v1/workloads/default/members")["total"] == 0


def test_the_example_polls_the_tenants_of_its_table(python, tmp_path):
    path = str(tmp_path / "db")

    def change(sql):
        with contextlib.closing(sqlite3.connect(path)) as db:
            db.executescript(sql)
        assert python(POLLER, "sync", DB=path).wait() == 0

    poller = python(POLLER)
    change("CREATE TABLE tenants (id, url); INSERT INTO tenants VALUES ('acme', 'one')")
    poller.expect("polling tenant-acme at one")
    change("UPDATE tenants SET url = 'two'")
    poller.expect("polling tenant-acme at two")


@timeout_of("3s")
def test_a_handler_has_its_config_after_it_was_cut_off(python, service, network):
    service.call("/v1/workloads/default", {"subscriptions": [], "when_cut_off": "stop"}, "PUT")
    coordsvc.add("t-1", {"n": 1}, url=service.url)
    script = """
        import coordsvc

        def work(share):
            print("start", share.config.pop("n"))
            share.lost.wait()
            print("stop")

        coordsvc.run(work, "t-{..}")
    """
    worker = python(script, COORDSVC_SERVER=network.url)
    worker.expect("start 1")
    eventually(lambda: service.placement("t-1")["phase"] == "serving")
    network.answers = False
    worker.expect("^stop")
    network.answers = True
    worker.expect("start 1")
