"""The Python package's worker for coordsvc worker-check. Its argument is one of the kinds at the end."""

import asyncio
import contextlib
import os
import signal
import sys
import time
from pathlib import Path

import coordsvc


async def work(share: coordsvc.Share) -> None:
    print("coordsvc-check: start", share.subscription, flush=True)
    try:
        await asyncio.Event().wait()
    finally:
        await asyncio.sleep(int(os.environ["COORDSVC_WORKER_STOP_SECONDS"]))
        print("coordsvc-check: stop", share.subscription, flush=True)


async def preparing(share: coordsvc.Share) -> None:
    await share.own()
    share.ready()
    await work(share)


async def staged(share: coordsvc.Share) -> None:
    """Obey the file that ORDERS names."""
    with contextlib.suppress(RuntimeError):
        print("early token", share.token, flush=True)
    print("token", await share.own(), flush=True)
    share.load(2.5)
    share.load(float("nan"))
    while (order := Path(os.environ["ORDERS"]).read_text()) != "fail":  # noqa: ASYNC240
        if order == "ready":
            share.ready()
        elif order == "report":
            share.progress(0, behind=0)
        await asyncio.sleep(0.1)


async def count(share: coordsvc.Share) -> int:
    """With COORDSVC_WORKER_STOP_SECONDS, a step lasts until it is asked to stop."""
    last: int = share.checkpoint or 0
    print("coordsvc-check: from", share.subscription, last, flush=True)
    print("coordsvc-check: start", share.subscription, flush=True)
    if slowly := int(os.environ["COORDSVC_WORKER_STOP_SECONDS"]):
        try:
            await share.sleep(600)
        finally:
            print("coordsvc-check: asked", share.subscription, share.stopping and share.stopping.reason, flush=True)
        await asyncio.sleep(slowly)
    print("coordsvc-check: stop", share.subscription, flush=True)
    return last + 1


def erring(share: coordsvc.Share) -> None:
    """Fails while the file that NEEDS names is missing."""
    print("try", share.token, flush=True)
    os.stat(os.environ["NEEDS"])
    print("done", share.token, flush=True)


async def daily(share: coordsvc.Share) -> int:
    """As daily.sh."""
    last: int = share.checkpoint or 0
    print("from", last, flush=True)
    if last in (10, 11):
        share.next_in((last - 10) * 3600)
    await asyncio.sleep(600 if last == 20 else 0)
    return last + 1


async def lasting(share: coordsvc.Share) -> None:
    """Lasts until it is asked to stop. In a pause, it lasts until it is cut."""
    print("began", share.subscription, flush=True)
    await share.sleep(600)
    if stop := share.stopping:
        print(stop.reason, "with", int(stop.deadline - time.time()), flush=True)
        await asyncio.sleep(600 if stop.reason == "paused" else 0)
    share.next_in(0)


async def turn(_: coordsvc.Share) -> None:
    print("enter", flush=True)
    await asyncio.sleep(0.3)
    print("leave", flush=True)


async def load(share: coordsvc.Share) -> None:
    await turn(share)
    await share.own()
    share.ready()
    await share.sleep(600)


async def elected() -> None:
    candidacy = asyncio.create_task(coordsvc.Elector("chief").run(work))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, candidacy.cancel)
    with contextlib.suppress(asyncio.CancelledError):
        await candidacy


async def two_groups() -> None:
    await asyncio.gather(coordsvc.serve(work, "s"), coordsvc.serve(work, "s", group="other"))


def reporting() -> None:
    worker = coordsvc.Worker(serves=["s"])
    signal.signal(signal.SIGTERM, lambda *_: worker.drain())
    with worker:
        while not worker.draining.wait(0.1):
            if worker.lost:
                worker.serves = []


match sys.argv[1]:
    case "placed":
        coordsvc.run(work, ["s-{0..1}", "t-{..}"])
    case "two groups":
        asyncio.run(two_groups())
    case "preparing":
        coordsvc.run(preparing, "s", staged=True)
    case "stepping":
        coordsvc.run(coordsvc.step(count, every=3), "s")
    case "daily":
        coordsvc.run(coordsvc.step(daily, every=86400, timeout=3), "s")
    case "lasting":
        coordsvc.run(coordsvc.step(lasting, every=86400), "s-{0..1}", drain=120)
    case "copying":
        coordsvc.run(coordsvc.step(lambda share: [share.checkpoint], every=86400), "v-{..}")
    case "spinning":
        coordsvc.run(coordsvc.step(lambda _: None), "s")
    case "erring":
        coordsvc.run(coordsvc.step(erring, every=0.2), "s")
    case "limited steps":
        coordsvc.run(coordsvc.step(turn, at_once=2), "s-{0..5}")
    case "limited loads":
        coordsvc.run(load, "s-{0..5}", staged=True, at_once=2)
    case "elected":
        asyncio.run(elected())
    case "reporting":
        reporting()
    case "staged":
        coordsvc.run(staged, "s", staged=True, on_ready=lambda ready: print("ready", str(ready).lower(), flush=True))
