import threading

import pytest
from conftest import eventually

import coordsvc


def condition(service):
    return service.call("/v1/groups/default")["health"]["reason"]


@pytest.mark.parametrize(
    ("work", "result"),
    [
        ("pass", "idle"),
        ("raise SystemExit(0)", "idle"),
        ("raise SystemExit(3)", "in trouble"),
        ("raise KeyboardInterrupt", "in trouble"),
        ("1 / 0", "in trouble"),
    ],
)
def test_job_succeeds_only_if_its_block_does(service, python, work, result):
    python(f"import coordsvc\nwith coordsvc.job('backup', next_run_within=3600): {work}").wait()
    assert result in condition(service)


def test_job_repeats_its_result_through_an_outage(service, network):
    with coordsvc.job("backup", next_run_within=3600, url=network.url):
        eventually(lambda: service.call("/v1/groups")["total"] == 1)
        network.requests = False
        threading.Timer(1.5, setattr, (network, "requests", True)).start()
    assert "idle" in condition(service)


def test_job_runs_and_ends_although_its_reports_are_refused(service, caplog):
    with coordsvc.job("x" * 300, next_run_within=3600, url=service.url):
        eventually(lambda: "does not take heartbeats" in caplog.text)
    assert "refused the run's result" in caplog.text


@pytest.mark.parametrize("period", [0, -1, float("nan"), 41 * 86_400])
def test_job_names_a_wrong_period(period):
    with pytest.raises(ValueError, match="next_run_within"), coordsvc.job("backup", next_run_within=period):
        pass
