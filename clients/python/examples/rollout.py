"""Starts the service and five workers, and replaces the workers one by one until Ctrl-C.

In a checkout, run `make build`, and then:

    PYTHONPATH=clients/python/src python3 clients/python/examples/rollout.py --coordsvc bin/coordsvc
"""

import argparse
import asyncio
import contextlib
import itertools
import json
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from typing import Any

import coordsvc

WORKERS, SUBSCRIPTIONS = 5, 10


def work(url: str, name: str, version: str) -> None:
    async def consume(share: coordsvc.Share) -> None:
        sys.stdout.write(f"{name} serves {share.subscription} with token {share.token}\n")
        while True:
            share.progress(behind=0)
            await asyncio.sleep(0.2)

    names = [f"orders-{{1..{SUBSCRIPTIONS}}}"]
    coordsvc.run(consume, names, url=url, group="python", instance_id=name, labels={"version": version}, drain=5)


def items(url: str) -> list[Any]:
    with urllib.request.urlopen(url) as answer:
        return list(json.load(answer)["items"])


def start(stack: contextlib.ExitStack, *args: str, **options: Any) -> subprocess.Popen[str]:
    process = stack.enter_context(subprocess.Popen(args, text=True, start_new_session=True, **options))
    stack.callback(process.terminate)
    return process


def start_service(stack: contextlib.ExitStack, binary: str, listen: str) -> str:
    flags = ["--listen", listen, "--data-dir", stack.enter_context(tempfile.TemporaryDirectory())]
    log = start(stack, binary, "serve", "--log-format", "text", *flags, stderr=subprocess.PIPE).stderr
    assert log
    line = ""
    for line in log:
        if found := re.search(r"\blisten=(\S+)", line):
            threading.Thread(target=log.read, daemon=True).start()
            return f"http://{found[1]}"
    sys.exit(line.strip())


def roll(stack: contextlib.ExitStack, url: str, rounds: int | None, pause: float) -> None:
    def join(version: int, *numbers: int) -> list[subprocess.Popen[str]]:
        names = [f"v{version}-{number}" for number in numbers]
        started = [start(stack, sys.executable, "-u", __file__, "--work", url, name, str(version)) for name in names]
        while not set(names) <= {peer["instance_id"] for peer in items(f"{url}/v1/peers?status=healthy")}:
            time.sleep(0.05)
        return started

    def settle() -> None:
        while len(items(f"{url}/v1/workloads/python/subscriptions?condition=served")) < SUBSCRIPTIONS:
            time.sleep(0.05)
        time.sleep(pause)

    workers = join(1, *range(WORKERS))
    settle()
    for version in itertools.islice(itertools.count(2), rounds):
        print(f"rolling out version {version}", flush=True)
        for number, old in enumerate(workers):
            [workers[number]] = join(version, number)
            old.terminate()
            old.wait()
            settle()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--coordsvc", default="coordsvc", help="the service's program")
    parser.add_argument("--listen", default="127.0.0.1:8080")
    parser.add_argument("--rounds", type=int, help="end after so many rollouts")
    parser.add_argument("--pause", type=float, default=2, help="seconds between two workers")
    parser.add_argument("--work", nargs=3, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.work:
        work(*args.work)
        return
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.suppress(KeyboardInterrupt), contextlib.ExitStack() as stack:
        url = start_service(stack, args.coordsvc, args.listen)
        print(f"dashboard: {url}", flush=True)
        roll(stack, url, args.rounds, args.pause)


if __name__ == "__main__":
    main()
