import asyncio
import concurrent.futures
import contextlib
import random
import secrets
import threading
import time
from collections.abc import Awaitable, Callable, Sequence
from urllib.parse import quote

from ._errors import Error, Lost, Refused, Unreachable
from ._member import log
from ._service import TIMEOUT, Json, Service, before_deadline, default_instance_id
from ._share import Handler, Share, start_handler
from ._threads import call_soon, clock, in_thread, outlast_cancellation

# Envoy ends a request after 15 s by default.
LONGEST_WAIT = 10.0

Callback = Callable[[bool], Awaitable[None]]


class _Term:
    """A term that has ended never resumes, whatever answer arrives late."""

    def __init__(self, epoch: int, deadline: float) -> None:
        self.epoch, self.deadline = epoch, deadline
        self.ended = threading.Event()
        self.on_end: Callable[[], object] = lambda: None

    def left(self) -> float:
        return 0.0 if self.ended.is_set() else max(0.0, self.deadline - clock())


class Elector:
    """One candidate in an election. It also implements the LeaderElector port of eventsource-py.

        await coordsvc.Elector("nightly-report", group="orders").run(nightly)

    A thread renews the lease, so a blocked event loop does not cost the leadership.

    ttl: the lease in seconds, 1 to 3600. After a crash there is no leader for so long.
    See `run` for the other options.
    """

    def __init__(
        self,
        name: str,
        *,
        group: str = "default",
        ttl: float = 15.0,
        url: str | Sequence[str] | None = None,
        instance_id: str | None = None,
        token: str | None = None,
        token_file: str | None = None,
        ca_file: str | None = None,
    ) -> None:
        if not name:
            raise ValueError("name is empty; name the election")
        if not 1 <= ttl <= 3600:
            raise ValueError(f"ttl is {ttl}; give 1 to 3600 seconds")
        self._name, self._ttl, self._service = name, ttl, Service(url, token, ca_file, token_file)
        self._path, self._query = f"/v1/elections/{quote(name, safe='')}", f"?group={quote(group, safe='')}"
        self._identity = f"{instance_id or default_instance_id()}/{secrets.token_hex(8)}"
        self._term = _Term(0, 0.0)
        self._given_up = 0  # the epoch of the last term that run() lost. It never leads under that epoch again.
        self._other: str | None = None
        self._version, self._running = "", False
        self._unanswered: concurrent.futures.Future[Json] | None = None  # an acquire that may have won
        self._asking = asyncio.Lock()
        self._callbacks: list[Callback] = []
        self._announced: _Term | None = None
        self._announcing: set[asyncio.Task[None]] = set()

    @property
    def identity(self) -> str:
        """The name of this candidate, new for each Elector."""
        return self._identity

    @property
    def is_leader(self) -> bool:
        """Whether it leads now. It turns false by this process's clock before another can lead."""
        return self._term.left() > 0 and not self._service.forked

    @property
    def current_leader(self) -> str | None:
        """The identity of the leader according to the newest answer."""
        return self._identity if self.is_leader else self._other

    @property
    def epoch(self) -> int:
        """The fencing token of its newest term; 0 before the first."""
        return self._term.epoch

    def on_leader_change(self, callback: Callback) -> None:
        """Have `await callback(is_leader)` called when a term begins or ends."""
        self._callbacks.append(callback)

    def remove_leader_change_callback(self, callback: Callback) -> bool:
        """Return whether the callback was registered."""
        if known := callback in self._callbacks:
            self._callbacks.remove(callback)
        return known

    async def try_acquire(self, timeout: float = 10.0) -> bool:
        """Try once to become the leader. Raises Unreachable, which is a ConnectionError, or Refused."""
        try:
            async with asyncio.timeout(timeout), self._asking:
                if not self.is_leader or not await self._acquire(starting=False):
                    await self._acquire(starting=True)
        except TimeoutError:
            raise Unreachable(f"coordsvc did not answer within {timeout:g} s") from None
        await self._announce()
        return self.is_leader

    async def renew(self) -> bool:
        """Renew the lease now, and return whether that succeeded. The Elector also does so by itself."""
        term, renewed = self._term, False
        if self.is_leader:
            with contextlib.suppress(Error):
                renewed = await asyncio.wrap_future(in_thread("renew", lambda: self._renew(term)))
        await self._announce()
        return renewed

    async def release(self) -> None:
        """Give the leadership up, after the callbacks have returned. Raises Unreachable; the lease then runs out."""
        if self._running:
            raise RuntimeError("run() is active; cancel it, so that the leader stops before the release")
        if self._service.forked:
            return
        async with self._asking:
            epoch, unanswered = self.epoch if self.is_leader else 0, self._unanswered
            self._term.ended.set()
            self._unanswered = None
        await self._announce()
        async with self._asking:
            if (epoch or unanswered) and not self.is_leader:  # unless a callback has acquired it again
                await asyncio.wrap_future(in_thread("release", lambda: self._release(epoch, unanswered)))

    async def run(self, lead: Handler) -> None:
        """Call `lead(term)` in each term of this candidate, until it returns or raises, or this is cancelled.

        `term` is a Share whose token is the epoch. A coroutine is cancelled before another candidate can lead, and a
        plain function must return when `term.lost` is set. After a lost term, the candidate stands again.
        Raises Refused if the service refuses the first attempt.
        """
        if self._running:
            raise RuntimeError("run() is active; create another Elector")
        self._running = True
        try:
            while True:
                await self._win()
                if await self._lead(lead, self._term):
                    return
                # If only the answers were lost, the renewals have kept the lease alive.
                self._given_up = self.epoch
                await self._release_lost_term()
        finally:
            self._running = False
            with contextlib.suppress(Unreachable, Refused):
                await self.release()

    async def _release_lost_term(self) -> None:
        with contextlib.suppress(Unreachable, Refused):
            await asyncio.wrap_future(in_thread("release", lambda: self._release(self._given_up, None)))

    async def _win(self) -> None:
        away = refused = False
        while True:
            try:
                won = await self.try_acquire()
                if away:
                    log.warning("coordsvc answers again")
                if won:
                    return
                away = refused = False
                await asyncio.wrap_future(in_thread("watch", self._watch))
            except (Unreachable, Refused) as error:
                if isinstance(error, Refused) and not self._version:  # a later one may pass, as with a new token
                    raise
                if not away or (isinstance(error, Refused) and not refused):  # a timeout must not hide a wrong token
                    log.warning("coordsvc does not answer the candidate for %s; retrying: %s", self._name, error)
                away, refused = True, refused or isinstance(error, Refused)
                await asyncio.sleep(random.uniform(0.25, 0.75))

    async def _lead(self, lead: Handler, term: _Term) -> bool:
        """Return whether `lead` ended by itself."""
        loop, share = asyncio.get_running_loop(), Share(self._name, term.epoch)
        share._checkpoint, share._why_no_checkpoint = None, "an election has no checkpoint; run it as a subscription"
        share._valid = lambda: term.left() > 0
        task, cancel = start_handler(lead, share)

        def stop() -> None:
            share.lost.set()
            call_soon(loop, cancel)

        term.on_end = stop
        if not term.left():
            stop()
        try:
            await outlast_cancellation(task, stop)
        except Lost:  # raised only after a cancellation
            raise asyncio.CancelledError from None
        lost = share.lost.is_set() or not term.left()  # is_leader turns false first
        if lost and (task.cancelled() or isinstance(task.exception(), Lost | None)):
            return False
        task.result()
        return True

    def _call(self, verb: str, body: Json) -> Json:
        path = f"{self._path}/{verb}{self._query}"
        timeout = self._service.farewell_timeout if verb == "release" else TIMEOUT
        return self._service.call(path, {"identity": self._identity, **body}, timeout=min(timeout, self._ttl / 3))

    async def _acquire(self, starting: bool) -> bool:
        """Return whether it leads afterwards."""
        sent, body = clock(), {"ttl_seconds": self._ttl, "starting": starting}
        self._unanswered = in_thread("acquire", lambda: self._call("acquire", body))
        answer = await asyncio.wrap_future(self._unanswered)
        self._unanswered, self._version = None, answer["version"]
        if answer["is_leader"] and answer["epoch"] == self._given_up:
            await self._release_lost_term()  # if it led again, a late release would admit a second leader
        else:
            self._adopt(answer, sent, starting)
        return self.is_leader

    def _watch(self) -> None:
        hold = min(self._ttl / 3, LONGEST_WAIT)
        held = f"&wait={hold:.3f}s&version={quote(self._version)}"
        began = clock()
        try:
            if self._service.wait_at_two(self._path + self._query + held, hold).get("version") == self._version:
                time.sleep(max(0.0, began + min(hold, 0.5) - clock()))  # an early answer must not cause a busy loop
        except Refused as refused:
            if refused.status != 404:
                raise

    def _lease_from(self, sent: float) -> float:
        return sent + self._ttl * 0.95  # the rest is for clocks of different rates

    def _adopt(self, answer: Json, sent: float, starting: bool) -> None:
        term, won = self._term, answer["is_leader"]
        self._other = None if won else answer["current_leader"]
        if won and term.left() > 0 and term.epoch == answer["epoch"]:
            term.deadline = max(term.deadline, self._lease_from(sent))
            return
        term.ended.set()
        if won and starting:  # after a restore, any other answer may have an epoch that was overtaken
            loop = asyncio.get_running_loop()
            self._term = term = _Term(answer["epoch"], self._lease_from(sent))
            in_thread("lease", lambda: self._keep(term, loop))

    def _renew(self, term: _Term) -> bool:
        sent = clock()
        try:
            self._call("renew", {"epoch": term.epoch})
        except Refused as refused:
            if refused.type != "not-holder":
                raise
            self._other = None if refused.holder == self._identity else refused.holder
            term.ended.set()
        if term.left() > 0:
            term.deadline = max(term.deadline, self._lease_from(sent))
        return term.left() > 0

    def _until_renewal(self, term: _Term, failing: bool) -> float:
        interval = min(self._ttl / 10, term.left())  # frequent renewals leave most of the lease for an outage
        return before_deadline(interval, term.left()) if failing else interval

    def _keep(self, term: _Term, loop: asyncio.AbstractEventLoop) -> None:
        failing = False
        while not term.ended.wait(self._until_renewal(term, failing)) and term.left() > 0:
            try:
                in_thread("renew", lambda: self._renew(term)).result(term.left())
                failing = False
            except Exception as error:  # whatever fails, the leader must stop with its lease
                if not failing:
                    log.warning("the lease of %s was not renewed; retrying: %r", self._name, error)
                failing = True
        term.ended.set()
        term.on_end()
        call_soon(loop, self._announce_soon)

    def _release(self, epoch: int, unanswered: concurrent.futures.Future[Json] | None) -> None:
        if unanswered:  # it must not arrive after the release; the epoch 0 means any term of this identity
            epoch = 0
            if isinstance(unanswered.exception(), Refused):
                return
        try:
            self._call("release", {"epoch": epoch})
        except Refused as refused:
            if refused.type not in ("not-holder", "not-found"):
                raise

    def _announce_soon(self) -> None:
        if self._announced and not self._announced.left():
            task = asyncio.create_task(self._announce())
            self._announcing.add(task)
            task.add_done_callback(self._announcing.discard)

    async def _announce(self) -> None:
        if self._announced and not self._announced.left():
            self._announced = None
            await self._call_back(False)
        if not self._announced and self.is_leader:
            self._announced = self._term
            await self._call_back(True)

    async def _call_back(self, leads: bool) -> None:
        log.info("leading %s with epoch %d" if leads else "no longer leading %s with epoch %d", self._name, self.epoch)
        for callback in list(self._callbacks):
            try:
                await callback(leads)
            except Exception:
                log.exception("a leader change callback of %s failed", self._name)
