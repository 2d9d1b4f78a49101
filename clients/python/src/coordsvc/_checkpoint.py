"""What one owner of a subscription leaves for the next."""

import functools
import json
import math
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from ._errors import Lost
from ._member import log
from ._service import Json
from ._step_record import StepRecord
from ._threads import clock

MAX_BYTES = 1 << 10
# The least times between two requests for urgent checkpoints. So a lone result leaves at once, and many leave together.
GATHERED, AT_ONCE = 1.0, 0.02
# For an ordinary success. It is GATHERED, unless the service asks a busy worker for more.
ROUTINE = 3.0


def encode(value: Any) -> str:
    _check_types(value, "checkpoint")
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":"), allow_nan=False)
    if (size := len(text.encode())) > MAX_BYTES:
        raise ValueError(f"the checkpoint has {size} bytes of JSON; it may have {MAX_BYTES}")
    if isinstance(value, dict | list | tuple) and json.loads(text) != value:
        _warn_of_types()
    return text


def _check_types(value: Any, field: str) -> None:
    """Raise for a part that JSON lacks, or that the next step would misread."""
    if isinstance(value, dict):
        for key, item in value.items():
            if not isinstance(key, str):
                raise TypeError(f"{field} has the key {key!r}, which would come back as a string; write str(key)")
            _check_types(item, f"{field}[{key!r}]")
    elif isinstance(value, list | tuple):
        for index, item in enumerate(value):
            _check_types(item, f"{field}[{index}]")
    elif not isinstance(value, str | int | float | None):
        instead = "a string, a number, a list or a dict"
        if isinstance(value, set | frozenset):
            instead = "sorted(value)"
        elif hasattr(value, "isoformat"):
            instead = "value.isoformat()"
        raise TypeError(f"{field} is a {type(value).__name__}, which JSON lacks; write {instead}")


@functools.cache
def _warn_of_types() -> None:
    log.warning("a checkpoint will come back changed: JSON turns tuples into lists")


class Checkpoint:
    """That of one grant. Handlers change it on their threads, and the worker's thread sends it."""

    def __init__(self, token: int, text: str, hurry: Callable[[float], None] | None = None) -> None:
        self.token = token
        self.text = text
        self.stepped_at: float | None = None
        self.step = StepRecord()
        self.sent_at = -math.inf
        self.unlisted = False  # a list has come without this grant
        self._hurry = hurry  # None without a worker
        self._lock = threading.Lock()
        self._has_saved = self._has_stepped = False
        # The service has answered the saves up to _settled. Those up to _flushed are urgent.
        self._sequence = self._settled = self._flushed = 0
        self._refusal: str | None = None
        self._waiting: list[tuple[int, Future[None]]] = []

    @property
    def unsettled(self) -> bool:
        return self._sequence > self._settled

    @property
    def is_stored(self) -> bool:
        """Whether the service has taken a save of this grant."""
        return self._settled > 0 and not self._refusal

    @property
    def urgent(self) -> bool:
        return self._flushed > self._settled

    def _change(self) -> None:
        self._sequence += 1
        if self._hurry:
            self._hurry(math.inf)

    def save(self, text: str) -> None:
        with self._lock:
            self.text = text
            self._has_saved = True
            self._change()

    def unlist(self) -> None:
        """Give a value a last chance that a limit has refused, or that no step has sent yet."""
        self.unlisted = True
        with self._lock:
            if self._has_saved and (self._sequence == 0 or self._refusal):
                self._change()

    def go_on_from(self, own: Checkpoint) -> None:
        """Take the value of this process's run that was cut off."""
        self.text = own.text
        self._has_saved = True
        if not own.step.begun:  # a step sends it with its first report; an earlier save would delete the step's record
            self._change()

    def begin_period(self, at: float) -> None:
        with self._lock:
            self.stepped_at = at
            self._has_stepped = True

    def tell(self, pace: float = GATHERED) -> None:
        """Have the step's record sent."""
        with self._lock:
            self._change()
        self._send_soon(pace)

    def make_urgent(self) -> None:
        self._flushed = self._sequence

    def _send_soon(self, pace: float) -> None:
        self.make_urgent()
        if self._hurry and self.urgent:
            self._hurry(pace)

    def flush(self) -> Future[None]:
        stored: Future[None] = Future()
        stored.set_running_or_notify_cancel()
        with self._lock:
            self._waiting.append((self._sequence if self._hurry else 0, stored))
        self._send_soon(AT_ONCE)
        self._wake()
        return stored

    def message(self, name: str) -> Json:
        with self._lock:
            message: Json = {"subscription": name, "fencing_token": self.token, "sequence": self._sequence}
            if self._has_saved:
                message["json"] = self.text
            if self._has_stepped and self.stepped_at is not None:
                message["step_age_seconds"] = clock() - self.stepped_at
            if self.step.begun:
                message["step"] = self.step.report()
        return message

    def settle(self, receipt: Json) -> None:
        if receipt["sequence"] <= self._settled:
            return
        refusal = receipt.get("refused")
        if refusal and refusal != self._refusal:
            log.warning("the checkpoint of %s was not stored: %s", receipt["subscription"], refusal)
        with self._lock:
            self._settled, self._refusal = receipt["sequence"], refusal
        self._wake()

    def give_up(self, why: str) -> None:
        """End the flushes that wait."""
        with self._lock:
            waiting, self._waiting = self._waiting, []
        for _, stored in waiting:
            stored.set_exception(Lost(why))

    def _wake(self) -> None:
        with self._lock:
            answered = [stored for sequence, stored in self._waiting if sequence <= self._settled]
            self._waiting = [waits for waits in self._waiting if waits[0] > self._settled]
            refusal = self._refusal
        for stored in answered:
            if refusal:
                stored.set_exception(Lost(f"the checkpoint was not stored: {refusal}"))
            else:
                stored.set_result(None)
