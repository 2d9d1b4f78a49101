"""As main.go, for the Python package."""

from job import EVERY, job

import coordsvc


async def step(share: coordsvc.Share) -> str:
    return await job(share.subscription, share.checkpoint)


coordsvc.run(coordsvc.step(step, every=EVERY), "t-{..}", group="g")
