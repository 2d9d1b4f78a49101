"""Serves the names p0 to p3, or stands in the election e, with the released package."""

import asyncio
import os
import signal
import sys

import coordsvc


async def work(share: coordsvc.Share) -> None:
    os.write(1, f"begin {share.subscription} {share.token}\n".encode())
    try:
        await asyncio.Future()
    finally:
        os.write(1, f"stop {share.subscription}\n".encode())


async def elect() -> None:
    leading = asyncio.create_task(coordsvc.Elector("e", ttl=20).run(work))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, leading.cancel)
    await asyncio.wait([leading])


if sys.argv[1] == "elect":
    asyncio.run(elect())
else:
    coordsvc.run(work, ["p{0..3}"])
