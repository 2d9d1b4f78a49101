"""Relays the events of each row of `tenants (id, url)`, and records them in `applied (subscription, id)`.

    DB=postgresql://... VERSION=v1 uvicorn relay:app --workers 2

It needs fastapi, uvicorn, asyncpg and httpx. A tenant's URL answers `GET ?after=7` with the next ids, and takes each
with `POST ?id=8`. A rollout sends no event twice. A crash may repeat a few, so `applied` has a primary key.
"""

import asyncio
import contextlib
import os
from collections.abc import AsyncIterator

import asyncpg
import httpx
from fastapi import FastAPI, Response

import coordsvc


async def relay(share: coordsvc.Share) -> None:
    url, http, db = share.config["url"], app.state.http, app.state.db
    for event in (await http.get(url, params={"after": share.checkpoint or 0})).raise_for_status().json():
        (await http.post(url, params={"id": event})).raise_for_status()
        await db.execute("INSERT INTO applied VALUES ($1, $2) ON CONFLICT DO NOTHING", share.subscription, event)
        share.save(event)
        if share.stopping:
            return


async def sync(_: coordsvc.Share) -> None:
    table = {f"tenant-{key}": {"url": url} for key, url in await app.state.db.fetch("SELECT id, url FROM tenants")}
    await asyncio.to_thread(coordsvc.sync, "tenant-{..}", table, group="relay")


steps = {"tenant-{..}": coordsvc.step(relay, every=2), "sync": coordsvc.step(sync, every=5)}
worker = coordsvc.lifespan(steps, group="relay", labels={"version": os.environ["VERSION"]})


@contextlib.asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    database = asyncpg.create_pool(os.environ["DB"], min_size=1, max_size=5)
    async with database as app.state.db, httpx.AsyncClient(trust_env=False) as app.state.http, worker:
        yield


app = FastAPI(lifespan=lifespan)


@app.get("/ready")
def ready() -> Response:
    return Response(status_code=200 if worker.ready else 503)
