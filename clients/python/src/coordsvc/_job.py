"""One run of a job that a scheduler starts, such as cron."""

import concurrent.futures
import contextlib
from collections.abc import Iterator, Mapping, Sequence

from ._member import FAREWELL
from ._service import Service
from ._worker import Reporting

# The service's limit for the time until the next run.
LONGEST_PERIOD = 40 * 86_400


class _Run(Reporting):
    def can_raise(self) -> bool:
        return False  # the job runs even if its reports are refused


@contextlib.contextmanager
def job(
    name: str,
    *,
    next_run_within: float,
    group: str = "default",
    url: str | Sequence[str] | None = None,
    instance_id: str | None = None,
    labels: Mapping[str, str] | None = None,
    token: str | None = None,
    token_file: str | None = None,
    ca_file: str | None = None,
) -> Iterator[None]:
    """Reports the block as one run of a job, whose next run must begin within `next_run_within` seconds.

        with coordsvc.job("backup", next_run_within=25 * 3600, group="jobs"):
            back_up()

    The run fails if the block raises anything but an exit with 0. The block starts at once, whatever the service does.
    In an outage, its end waits for two minutes, or for a quarter of `next_run_within`. See `run` for the options.
    """
    if not 0 < next_run_within <= LONGEST_PERIOD:
        raise ValueError(f"next_run_within is {next_run_within}; give seconds, up to 40 days")
    if not name.strip():
        raise ValueError("the job has no name")
    run = _Run(Service(url, token, ca_file, token_file), group, instance_id, dict(labels or {}), drain=30)
    run.serves, run.next_run_within = [name.strip()], next_run_within
    left = run.start()
    failed = True
    try:
        yield
        failed = False
    except SystemExit as ending:
        failed = bool(ending.code)
        raise
    finally:
        if not run.service.forked:
            # The result of a very short run must not overtake its first heartbeat.
            concurrent.futures.wait([run.first_answer], timeout=FAREWELL)
            run.post(lambda: run.finish(failed))
            concurrent.futures.wait([left])
