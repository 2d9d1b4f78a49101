import asyncio

import pytest
from conftest import PATIENCE, eventually, soon, timeout_of

import coordsvc


@timeout_of("7s")
async def test_elector_keeps_its_term_while_the_loop_is_blocked(service):
    elector = coordsvc.Elector("a/b ü?", group="g&h", url=service.url, ttl=6)
    assert await elector.try_acquire()
    service.call("/v1/heartbeats", {"instance_id": "silent"})
    eventually(lambda: service.peer("silent")["status"] == "stale")  # longer than the lease
    assert elector.is_leader
    assert not await coordsvc.Elector("a/b ü?", group="g&h", url=service.url).try_acquire()
    await elector.release()


async def test_is_leader_turns_false_by_the_own_clock_before_a_rival_leads(service, network):
    elector, seen = coordsvc.Elector("e", url=network.url, ttl=6), []

    async def record(leads):
        seen.append(leads)

    elector.on_leader_change(record)
    assert await elector.try_acquire()
    network.requests = False
    rival = {"identity": "rival", "ttl_seconds": 60}
    eventually(lambda: service.call("/v1/elections/e/acquire", rival)["is_leader"])  # with the loop blocked
    assert not elector.is_leader
    await soon(lambda: seen == [True, False])
    assert not await elector.renew()


async def test_release_ends_a_term_whose_answer_was_lost(service, network):
    elector, network.answers = coordsvc.Elector("e", url=network.url, ttl=3600), False
    with pytest.raises(ConnectionError):
        await elector.try_acquire()
    assert service.call("/v1/elections/e")["current_leader"] == elector.identity
    network.answers = True
    await elector.release()
    assert service.call("/v1/elections/e")["state"] == "released"


async def test_run_ends_with_its_function_and_the_next_leads_at_once(service):
    def fail(term):
        term.check()
        raise KeyError(term.subscription)

    async def job(_):
        ran.append(True)

    ran = []
    candidacies = [coordsvc.Elector("e", url=service.url, ttl=600).run(lead) for lead in (fail, job, job)]
    results = await asyncio.wait_for(asyncio.gather(*candidacies, return_exceptions=True), PATIENCE)
    assert ([repr(result) for result in results], ran) == (["KeyError('e')", "None", "None"], [True, True])


@pytest.mark.parametrize("ttl", [0.5, 3601, float("nan")])
def test_elector_refuses_a_lease_that_the_service_would(ttl):
    with pytest.raises(ValueError, match="give 1 to 3600"):
        coordsvc.Elector("e", ttl=ttl)


async def test_run_cancels_a_leader_that_is_handling_its_own_timeout(service):
    cleaning_up, elector = asyncio.Event(), coordsvc.Elector("e", url=service.url)

    async def lead(_):
        async with asyncio.timeout(0):
            try:
                await asyncio.Event().wait()
            finally:
                cleaning_up.set()
                await asyncio.Event().wait()

    running = asyncio.create_task(elector.run(lead))
    await cleaning_up.wait()
    with pytest.raises(RuntimeError, match="cancel it"):
        await elector.release()
    running.cancel()
    await asyncio.wait([running], timeout=30)
    assert running.cancelled()


async def test_run_cancels_a_leader_whose_renewals_fail_unexpectedly(service, monkeypatch):
    def out_of_memory(*_, **__):
        raise MemoryError

    async def lead(_):
        monkeypatch.setattr("coordsvc._service.Service.call", out_of_memory)
        try:
            await asyncio.Event().wait()
        finally:
            monkeypatch.undo()
            stopped.append(True)

    stopped = []
    running = asyncio.create_task(coordsvc.Elector("e", url=service.url, ttl=1).run(lead))
    await soon(lambda: stopped)
    running.cancel()
    await asyncio.wait([running])


async def test_run_stands_again_after_a_leader_that_follows_is_leader(service, network):
    def lead(term):
        epochs.append(term.token)
        network.requests = len(epochs) > 1
        while elector.is_leader and not network.requests:
            pass
        network.requests = True

    epochs, elector = [], coordsvc.Elector("e", url=network.url, ttl=1)
    elector._until_renewal = lambda *_: 2  # its thread is late, so the leader is first to see the lease end
    await elector.run(lead)
    assert epochs[1] > epochs[0]
