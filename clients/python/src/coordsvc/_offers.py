"""The names that a worker offers, each with its handler."""

import re
from collections.abc import Iterable, Mapping

from ._share import Handler

Work = Handler | Mapping[str, Handler]

_RANGE = re.compile(r"(.*)\{(\d+)\.\.(\d+)\}(.*)")
_OPEN = "{..}"


def list_of(names: Iterable[str]) -> list[str]:
    """A lone string is one name, not its letters."""
    return sorted({name.strip() for name in ([names] if isinstance(names, str) else names)} - {""})


class Offers:
    def __init__(self, work: Work, names: Iterable[str] | None) -> None:
        if isinstance(work, Mapping):
            if names is not None:
                raise TypeError("the keys of work are the names; leave out the second argument")
            self._handlers = {pattern.strip(): handler for pattern, handler in work.items() if pattern.strip()}
        else:
            self._handlers = dict.fromkeys(list_of(names or ()), work)
        for handler in self._handlers.values() if isinstance(work, Mapping) else [work]:
            if not callable(handler):
                raise TypeError(f"work is {handler!r}; give the function itself, without calling it")
        if not self._handlers:
            raise ValueError("names is empty; give the subscriptions that this process can serve")
        self.patterns = sorted(self._handlers)
        self._ranges = [found for pattern in self.patterns if (found := _RANGE.fullmatch(pattern))]

    def match(self, name: str) -> tuple[Handler, int | None]:
        """Return the handler and the index. The name wins over a range, and that over the longest open range."""
        closed, index = self._in_range(name)
        opened = (name[:end] + _OPEN for end in range(len(name), -1, -1))
        fitting = (pattern for pattern in (name, closed, *opened) if pattern in self._handlers)
        return self._handlers[next(fitting, self.patterns[0])], index

    def _in_range(self, name: str) -> tuple[str, int | None]:
        for pattern in self._ranges:
            prefix, first, last, suffix = pattern.groups()
            found = re.fullmatch(f"{re.escape(prefix)}([0-9]+){re.escape(suffix)}", name)
            if found and int(first) <= int(found[1]) <= int(last):
                return pattern[0], int(found[1])
        return "", None
