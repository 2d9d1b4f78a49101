"""Prints each change between two source directories of the package coordsvc that breaks a program."""

import sys
from collections.abc import Iterator

import griffe


def coroutines(parent: griffe.Object | griffe.Alias) -> Iterator[tuple[str, bool]]:
    """Yields each public function, and whether callers must await it. griffe does not compare that."""
    for member in parent.members.values():
        if not member.is_public:
            continue
        if member.is_function:
            yield member.path, "async" in member.labels
        elif member.is_module or member.is_class:
            yield from coroutines(member)


released, current = (griffe.load("coordsvc", search_paths=[path], allow_inspection=False) for path in sys.argv[1:])
for breakage in griffe.find_breaking_changes(released, current):
    parameter = breakage.old_value.name if isinstance(breakage.old_value, griffe.Parameter) else ""
    print(f"{breakage.obj.path}({parameter}): {breakage.kind.value}")
awaited = dict(coroutines(current))
for path, was_awaited in coroutines(released):
    if awaited.get(path, was_awaited) != was_awaited:
        print(path, "changed between def and async def")
