"""The Python package's worker for coordsvc worker-check. Its argument is placed, elected or reporting."""

import asyncio
import contextlib
import os
import signal
import sys

import coordsvc


async def work(share: coordsvc.Share) -> None:
    print("coordsvc-check: start", share.subscription, flush=True)
    try:
        await asyncio.Event().wait()
    finally:
        await asyncio.sleep(int(os.environ["COORDSVC_WORKER_STOP_SECONDS"]))
        print("coordsvc-check: stop", share.subscription, flush=True)


async def elected() -> None:
    candidacy = asyncio.create_task(coordsvc.Elector("chief").run(work))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, candidacy.cancel)
    with contextlib.suppress(asyncio.CancelledError):
        await candidacy


def reporting() -> None:
    worker = coordsvc.Worker(serves=["s"])
    signal.signal(signal.SIGTERM, lambda *_: worker.drain())
    with worker:
        while not worker.draining.wait(0.1):
            if worker.lost:
                worker.serves = []


match sys.argv[1]:
    case "placed":
        coordsvc.run(work, "s-{0..1}")
    case "elected":
        asyncio.run(elected())
    case "reporting":
        reporting()
