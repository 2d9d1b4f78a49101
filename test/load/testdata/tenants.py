"""A worker of the Python package for BenchmarkMembers. It prints when a handler starts or stops."""

import asyncio

import coordsvc


async def serve(share: coordsvc.Share) -> None:
    print("start", share.subscription, flush=True)
    try:
        await asyncio.Event().wait()
    finally:
        print("stop", share.subscription, flush=True)


coordsvc.run(serve, "t-{..}", group="g")
