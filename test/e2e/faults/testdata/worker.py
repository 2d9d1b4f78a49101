"""The Python worker under faults. Its arguments are a group, an instance id and a version."""

import asyncio
import contextlib
import logging
import os
import signal
import sys
import time

import coordsvc

group, instance_id, version = sys.argv[1:]
logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")


def say(what: str, share: coordsvc.Share) -> None:
    print(what, share.subscription, share.token, time.time_ns() // 1000, os.getpid(), flush=True)


async def work(share: coordsvc.Share) -> None:
    say("start", share)
    try:
        await asyncio.Event().wait()
    finally:
        await asyncio.sleep(0.2)
        say("stop", share)


async def staged(share: coordsvc.Share) -> None:
    await asyncio.sleep(0.1)
    await share.own()
    share.ready()
    share.load(1)
    await work(share)


async def count(share: coordsvc.Share) -> int:
    last: int = share.checkpoint or 0
    print("step", share.subscription, share.token, time.time_ns() // 1000, last, flush=True)
    return last + 1


async def stand() -> None:
    candidacy = asyncio.create_task(coordsvc.Elector("chief", group=group, instance_id=instance_id).run(work))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, candidacy.cancel)
    with contextlib.suppress(asyncio.CancelledError):
        await candidacy


if group == "election":
    asyncio.run(stand())
elif group == "steps":
    step = coordsvc.step(count, every=1)
    coordsvc.run(step, "s-{..}", group=group, instance_id=instance_id, labels={"version": version})
else:
    coordsvc.run(staged, "s-{..}", group=group, instance_id=instance_id, labels={"version": version}, staged=True)
