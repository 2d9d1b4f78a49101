"""The table that rejects the writes of a projection's former owners."""

from sqlalchemy import text
from sqlalchemy.exc import DBAPIError
from sqlalchemy.ext.asyncio import AsyncConnection, AsyncEngine

from ._member import log
from ._share import Share

# The library keys checkpoints by name alone, so the fences do too.
_TABLE = text("CREATE TABLE IF NOT EXISTS coordsvc_fences (subscription TEXT PRIMARY KEY, token BIGINT NOT NULL)")
_TAKE = text("""
    INSERT INTO coordsvc_fences (subscription, token) VALUES (:subscription, :token)
    ON CONFLICT (subscription) DO UPDATE SET token = excluded.token WHERE coordsvc_fences.token <= excluded.token
""")
# Unlike _TAKE, it locks nothing if it fails. So a former owner that wakes up and freezes again blocks no successor.
_HOLD = text("UPDATE coordsvc_fences SET token = :token WHERE subscription = :subscription AND token <= :token")

# A start that stays blocked fails, so that the service reports and retries it. One that freezes ends by itself.
_LIMITS = text("""
    SELECT set_config('lock_timeout', '2s', true), set_config('idle_in_transaction_session_timeout', '5s', true)
""")
# xmax is the transaction that has locked the row. A timeout for idle transactions would not do: it misses a process
# that freezes within a statement, and it would end the transactions of slow handlers.
_END_FORMER_OWNER = text("""
    SELECT pid, pg_terminate_backend(pid) FROM coordsvc_fences
    JOIN pg_stat_activity ON backend_xid = coordsvc_fences.xmax WHERE subscription = :subscription AND token < :token
""")


async def create_table(engine: AsyncEngine) -> None:
    try:
        async with engine.begin() as connection:
            await connection.execute(_TABLE)
    except DBAPIError:  # another process was faster, or an administrator had to create it
        async with engine.connect() as connection:
            await connection.execute(text("SELECT 1 FROM coordsvc_fences WHERE 1 = 0"))


async def take(engine: AsyncEngine, share: Share) -> bool:
    """Store a new owner's token. Return False if the table has a larger one."""
    async with engine.begin() as connection:
        if engine.dialect.name == "postgresql":
            await connection.execute(_LIMITS)
            for pid, _ in await connection.execute(_END_FORMER_OWNER, _values(share)):
                log.warning("ended the open transaction of the former owner of %s (pid %d)", share.subscription, pid)
        return bool((await connection.execute(_TAKE, _values(share))).rowcount)


async def hold(connection: AsyncConnection, share: Share) -> bool:
    """Keep other owners out until the transaction ends. Return False if the table has a larger token."""
    return bool((await connection.execute(_HOLD, _values(share))).rowcount)


def _values(share: Share) -> dict[str, object]:
    return {"subscription": share.subscription, "token": share.token}
