import asyncio
import signal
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


def last_run(service):
    return service.call("/v1/groups/default/subscriptions/backup")["job"]["runs"][0]


@pytest.mark.parametrize(
    ("before", "inside", "exit_code"),
    [
        ("pass", "pass", -signal.SIGTERM),
        ("handle(lambda *_: sys.exit(0))", "pass", 0),
        ("pass", "handle(lambda *_: sys.exit(0))", 0),
        ("pass", "handle(lambda *_: None)", 0),
    ],
)
def test_job_is_interrupted_by_sigterm_which_keeps_its_effect(service, python, before, inside, exit_code):
    program = python(f"""
        import signal, sys, coordsvc
        handle = lambda handler: signal.signal(signal.SIGTERM, handler)
        {before}
        with coordsvc.job("backup", next_run_within=3600):
            {inside}
            signal.raise_signal(signal.SIGTERM)
    """)
    assert program.wait() == exit_code
    assert last_run(service)["result"] == "interrupted"


def test_job_that_sleeps_is_stopped_by_a_drain(service, python):
    program = python("""
        import time, coordsvc
        with coordsvc.job("backup", next_run_within=3600, instance_id="a"):
            time.sleep(600)
    """)
    eventually(lambda: service.call("/v1/groups")["total"] == 1)
    service.call("/v1/peers/a/directives", {"type": "drain"})
    assert program.wait() == -signal.SIGTERM
    assert last_run(service)["result"] == "interrupted"


def test_job_is_not_interrupted_by_the_signal_of_a_forked_child(service, python):
    python("""
        import os, signal, warnings, coordsvc
        warnings.filterwarnings("ignore", ".*fork")
        with coordsvc.job("backup", next_run_within=3600):
            signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
            if not (child := os.fork()):
                signal.raise_signal(signal.SIGTERM)
            os.waitpid(child, 0)
    """).wait()
    assert last_run(service)["result"] == "succeeded"


def test_jobs_that_overlap_leave_no_handler_behind(service):
    first, second = (coordsvc.job(name, next_run_within=3600, url=service.url) for name in "ab")
    before = signal.getsignal(signal.SIGTERM)
    first.__enter__()
    with second:
        first.__exit__(None, None, None)
    assert (signal.getsignal(signal.SIGTERM), signal.set_wakeup_fd(-1)) == (before, -1)


def test_job_awaits_the_coroutine_function_that_it_decorates(service):
    @coordsvc.job("backup", next_run_within=3600, url=service.url)
    async def back_up():
        await asyncio.sleep(0)
        raise ExceptionGroup("tasks", [OSError("disk\nfull")])

    with pytest.raises(ExceptionGroup):
        asyncio.run(back_up())
    assert last_run(service)["stderr"] == "OSError: disk full"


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
