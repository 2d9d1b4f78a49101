"""What the reads of `share.checkpoint` return within one step.

Version c0572bf returned a copy for each read, and version 523d3a9 one object for all reads. To serve the steps of both,
a read returns a new copy until the step has changed one. From then on, it returns the value with all changes.
"""

import functools
import json
from typing import Any

from ._member import log

# Each read compares the copies with the saved value, so a step that reads in a loop keeps only its first and last ones.
KEPT_AT_EACH_END = 8
_ABSENT = object()


class CheckpointReads:
    """The copies that a step has read since it began, or since it last saved."""

    def __init__(self) -> None:
        self._saved: Any = None
        self._unchanged: list[Any] = []
        self._changed: list[Any] = []
        self._merged: Any = None  # the changes of all copies in _changed

    def read(self, text: str) -> Any:
        self._collect_changes()
        if self._changed:
            _warn_of_ambiguity()
            return self._merged
        if not self._unchanged:
            self._saved = json.loads(text)
        if len(self._unchanged) == 2 * KEPT_AT_EACH_END:
            del self._unchanged[KEPT_AT_EACH_END]
        copy = json.loads(text)
        self._unchanged.append(copy)
        return copy

    def to_save(self, value: Any) -> Any:
        """Return what the step means by saving `value`. One of its copies stands for the changes of all."""
        if not any(value is copy for copy in self._unchanged + self._changed):
            return value
        self._collect_changes()
        if all(value is copy for copy in self._changed):
            return value
        _warn_of_ambiguity()
        return self._merged

    def _collect_changes(self) -> None:
        copies, self._unchanged = self._unchanged, []
        for copy in copies:
            if _same(copy, self._saved):
                self._unchanged.append(copy)
                continue
            self._merged = _merge(self._saved, self._merged, copy) if self._changed else copy
            self._changed.append(copy)


def _same(one: Any, other: Any) -> bool:
    """Unlike ==, it notices that a step has replaced a dict by an equal Counter, or has reordered its keys."""
    return repr(one) == repr(other)


def _merge(saved: Any, ours: Any, theirs: Any) -> Any:
    """Add the changes from `saved` to `theirs` to `ours`. In a conflict, `theirs` wins.

    One statement can change two copies: share.checkpoint["done"].append(share.checkpoint["todo"].pop()).
    """
    if _same(theirs, saved):
        return ours
    if _same(ours, saved):
        return theirs
    if all(isinstance(value, dict) for value in (saved, ours, theirs)):
        for key in saved | theirs:
            ours[key] = _merge(saved.get(key, _ABSENT), ours.get(key, _ABSENT), theirs.get(key, _ABSENT))
            if ours[key] is _ABSENT:
                del ours[key]
        return ours
    if all(isinstance(value, list) for value in (saved, ours, theirs)):
        size = len(saved)
        if len(theirs) < size:
            ours[:size] = theirs
        elif len(ours) >= size:
            ours[:size] = map(_merge, saved, ours, theirs)
        ours.extend(theirs[size:])
        return ours
    return theirs


@functools.cache
def _warn_of_ambiguity() -> None:
    log.warning(
        "a step changed its checkpoint through one read and then used another, which has the change too. To be "
        'unambiguous, read before you change: old, new = share.checkpoint, share.checkpoint; new["n"] += 1; return new'
    )
