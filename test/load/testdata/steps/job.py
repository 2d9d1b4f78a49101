"""The step of worker.py and table.py. Their first arguments are the period in seconds, and the value's bytes."""

import asyncio
import os
import sys
import time

EVERY, SIZE = int(sys.argv[1]), int(sys.argv[2])
WAITS = float(os.environ.get("STEP_WAITS", "0"))


async def job(name: str, last: object) -> str:
    print("step", name, time.time(), flush=True)
    if WAITS:
        await asyncio.sleep(WAITS)
    return os.urandom(SIZE // 2 - 1).hex()
