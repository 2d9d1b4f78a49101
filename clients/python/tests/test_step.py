import asyncio
import contextlib
import datetime
import math
import threading

import pytest
from conftest import soon

import coordsvc

CHECKPOINT = "/v1/workloads/default/checkpoints/s"


@contextlib.asynccontextmanager
async def serving(service, *args, **options):
    worker = asyncio.create_task(coordsvc.serve(*args, url=service.url, drain=1, **options))
    try:
        yield
    finally:
        worker.cancel()
        await asyncio.wait([worker])


async def test_a_step_can_be_tested_without_a_service():
    results, seen = iter([42, None, "é" * 512]), []

    def count(share):
        seen.append(share.checkpoint)
        return next(results)

    with pytest.raises(ValueError, match="1026 bytes of JSON; it may have 1024"):
        await coordsvc.step(count)(coordsvc.Share("s", 1, checkpoint=41))
    assert seen == [41, 42, 42]


@pytest.mark.parametrize(
    "options", [{"every": -1}, {"every": math.inf}, {"every": "30s"}, {"at_once": 0.5}, {"timeout": -1}]
)
def test_a_wrong_option_of_a_step_is_named(options):
    with pytest.raises(ValueError, match=next(iter(options))):
        coordsvc.step(print, **options)


async def test_a_flush_returns_once_the_value_is_stored_and_raises_after_an_operator_has_replaced_it(service):
    seen = []

    def work(share):
        seen.append(share.checkpoint)
        if share.checkpoint is None:
            share.save({"page": 7})
            share.flush_blocking()
            seen.append(service.call(CHECKPOINT)["value"])
            service.call(CHECKPOINT, {"value": 1}, "PUT")
            share.save({"page": 8})
            with pytest.raises(coordsvc.Lost, match="an operator"):
                share.flush_blocking()
            seen.append("refused")
        share.sleep_blocking(math.inf)

    async with serving(service, work, "s", grace=60):
        await soon(lambda: len(seen) == 4)
    assert seen == [None, {"page": 7}, "refused", 1]


async def test_a_plain_step_that_outlasts_its_grace_still_saves_its_result(service):
    began = threading.Event()

    def slow(share):
        began.set()
        share.lost.wait()
        return "late"

    async with serving(service, coordsvc.step(slow), "s", grace=0):
        await soon(began.is_set)
    assert service.call(CHECKPOINT)["value"] == "late"


async def test_a_plain_step_wakes_at_its_timeout_and_has_failed():
    def hangs(share):
        while share.sleep_blocking(600):
            pass

    with pytest.raises(TimeoutError, match="the step has timed out"):
        await coordsvc.step(hangs, timeout=0.05)(coordsvc.Share("s", 1))


@pytest.mark.parametrize("service", ["15s"], indirect=True)
async def test_a_waiting_step_stalls_if_its_event_loop_is_blocked(service):
    service.call("/v1/workloads/default", {"subscriptions": ["s"], "report_within_seconds": 1}, "PUT")
    stepped = asyncio.Event()

    async def poll(_):
        stepped.set()

    def stalled():
        threading.Event().wait(0.1)
        return service.call("/v1/workloads/default/subscriptions/s")["stalled"]

    async with serving(service, coordsvc.step(poll, every=0.5), "s"):
        await stepped.wait()
        assert any(stalled() for _ in range(600))


async def test_each_pattern_has_its_own_handler(service):
    ran = {}

    def handler(pattern):
        async def work(share):
            ran[share.subscription] = pattern, share.index
            await share.sleep(600)

        return work

    members = [{"subscription": name} for name in ("t-x", "t-eu-x")]
    service.call("/v1/workloads/default/subscriptions", {"put": members}, "PATCH")
    async with serving(service, {pattern: handler(pattern) for pattern in ("t-{..}", "t-eu-{..}", "t-{1..1}", "t-a")}):
        await soon(lambda: len(ran) == 4)
    assert ran == {"t-x": ("t-{..}", None), "t-eu-x": ("t-eu-{..}", None), "t-1": ("t-{1..1}", 1), "t-a": ("t-a", None)}


async def test_a_step_may_change_its_checkpoint_in_place_but_a_failed_one_leaves_no_trace(service):
    seen = []

    async def count(share):
        seen.append(share.checkpoint["n"])
        share.checkpoint["n"] += 1
        if len(seen) == 2:
            raise OSError("the database is away")
        return share.checkpoint

    service.call("/v1/workloads/default/checkpoints/s", {"value": {"n": 0}}, "PUT")
    async with serving(service, coordsvc.step(count, every=0.05), "s"):
        await soon(lambda: len(seen) >= 4)
    assert seen[:4] == [0, 1, 1, 2]


def test_a_checkpoint_that_changes_its_type_gets_one_warning(python):
    script = """
        import logging, sys, coordsvc

        logging.basicConfig(stream=sys.stdout)
        for value in [{"a": [1.0, None]}, (1, 2), (3,)]:
            print(value, end=" ")
            coordsvc.Share("s", 1).save(value)
        print("end")
    """
    saver = python(script)
    saver.expect(r"None]} \(1, 2\) .*will come back changed")
    saver.expect(r"\(3,\) end")


@pytest.mark.parametrize(
    ("value", "error"),
    [
        ({"offsets": {0: 10}}, r"checkpoint\['offsets'\] has the key 0.*str\(key\)"),
        ({"rows": [1, {2}]}, r"checkpoint\['rows'\]\[1\] is a set.*sorted"),
        (datetime.date(2026, 1, 2), r"checkpoint is a date.*isoformat"),
    ],
)
async def test_a_step_fails_if_its_checkpoint_would_be_misread(value, error):
    with pytest.raises(TypeError, match=error):
        await coordsvc.try_step(lambda _: value)


@pytest.mark.parametrize(("seconds", "warns"), [(366 * 86400, False), (1_800_000_000, True)])
async def test_next_in_warns_of_a_timestamp(caplog, seconds, warns):
    await coordsvc.try_step(lambda share: share.next_in(seconds))
    assert ("over a year away" in caplog.text) == warns
