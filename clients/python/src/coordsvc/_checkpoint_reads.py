"""What the reads of `share.checkpoint` return within one step.

Some steps read it twice to get an old and a new value, and others change it in place and return another read. To make
both right, a read returns a new copy until the step has changed one. From then on, it returns the value with all
changes.
"""

import functools
import json
from copy import deepcopy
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
        self._as_read: list[dict[str, Any]] = []  # the entries that each copy began with
        self._merged: Any = None  # the changes of all copies in _changed
        self._last_merged: list[Any] = []  # each copy in _changed but the first, as it was when it was last merged
        self._before_save: CheckpointReads | None = None

    def read(self, text: str) -> Any:
        self._collect_changes()
        if self._changed:
            _warn_of_ambiguity()
            return self._merged
        if not self._unchanged:
            self._saved = json.loads(text)
        if len(self._unchanged) == 2 * KEPT_AT_EACH_END:
            del self._unchanged[KEPT_AT_EACH_END], self._as_read[KEPT_AT_EACH_END]
        copy = json.loads(text)
        self._unchanged.append(copy)
        self._as_read.append(dict(copy) if isinstance(copy, dict) else {})
        return copy

    def to_save(self, value: Any) -> Any:
        """Return what the step means by saving `value`. One of its copies stands for the changes of all."""
        self._collect_changes()
        if not self._has(value):
            if self._changed and self._unchanged and _same(value, self._saved):
                _warn_of_ambiguity()  # it may be built from a read that the step expects to have the change
            value = self._with_changed_parts(value)
            return self._before_save.to_save(value) if self._before_save else value
        if all(value is copy for copy in self._changed):
            return value
        _warn_of_ambiguity()
        return self._merged

    def after_save(self, value: Any) -> CheckpointReads:
        """Return the reads that follow a save. The step may go on changing the saved copy, and save it again."""
        following = CheckpointReads()
        following._before_save = self if self._has(value) else self._before_save
        self._before_save = None
        return following

    def _with_changed_parts(self, value: Any) -> Any:
        """Give a shallow copy, such as dict(state), the lists and dicts that were changed through another read."""
        if not (isinstance(value, dict) and isinstance(self._merged, dict)):
            return value
        changed = {
            key: part
            for key, part in self._merged.items()
            if self._was_read(key, part) and self._was_read(key, value.get(key)) and not _same(part, value[key])
        }
        if not changed:
            return value
        _warn_of_ambiguity()
        return value | changed

    def _was_read(self, key: str, part: Any) -> bool:
        return isinstance(part, (dict, list)) and any(part is entries.get(key) for entries in self._as_read)

    def _has(self, value: Any) -> bool:
        return any(value is copy for copy in self._unchanged + self._changed)

    def _collect_changes(self) -> None:
        copies, self._unchanged = self._unchanged, []
        for copy in copies:
            if _same(copy, self._saved):
                self._unchanged.append(copy)
                continue
            if self._changed:
                self._last_merged.append(self._saved)
            else:
                self._merged = copy
            self._changed.append(copy)
        for i, copy in enumerate(self._changed[1:]):
            self._merged = _merge(self._last_merged[i], self._merged, copy)
            self._last_merged[i] = deepcopy(copy)


def _same(one: Any, other: Any) -> bool:
    """Unlike ==, it notices that a step has replaced a dict by an equal Counter, or has reordered its keys."""
    return repr(one) == repr(other)


def _merge(saved: Any, ours: Any, theirs: Any) -> Any:
    """Add the changes from `saved` to `theirs` to `ours`. In a conflict, `theirs` wins.

    One statement can change two copies: share.checkpoint["done"].append(share.checkpoint["todo"].pop()).
    """
    if ours is theirs or _same(theirs, saved):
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
            ours[:size] = map(_merge, saved, ours, theirs, strict=False)
        ours.extend(theirs[size:])
        return ours
    return theirs


@functools.cache
def _warn_of_ambiguity() -> None:
    log.warning(
        "a step changed its checkpoint through one read and then used another, so it may skip or repeat work. To be "
        "unambiguous, read before you change, and return the changed read, or None to discard the change: "
        'old, new = share.checkpoint, share.checkpoint; new["n"] += 1; return new'
    )
