"""Prints each change between two source directories of the package coordsvc that breaks a program."""

import ast
import sys
import textwrap
from collections.abc import Iterator

import griffe


def attributes(cls: griffe.Class) -> Iterator[str]:
    """Yields the names that a class assigns to self. griffe misses those in a tuple."""
    for node in ast.walk(ast.parse(textwrap.dedent(cls.source))):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self":
            yield node.attr


def facts(parent: griffe.Object | griffe.Alias) -> Iterator[str]:
    """Yields what programs rely on, and griffe does not compare."""
    for member in parent.members.values():
        if not member.is_public:
            continue
        if member.is_function:
            yield f"{member.path} is {'async' if 'async' in member.labels else 'not async'}"
        elif member.is_attribute:
            yield f"{member.path} can be read"
            if "writable" in member.labels:
                yield f"{member.path} has a setter"
        else:
            yield from facts(member)
        if member.is_class:
            yield from (f"{member.path}.{name} can be read" for name in attributes(member) if name[0] != "_")


released, current = (griffe.load("coordsvc", search_paths=[path], allow_inspection=False) for path in sys.argv[1:])
for breakage in griffe.find_breaking_changes(released, current):
    parameter = breakage.old_value.name if isinstance(breakage.old_value, griffe.Parameter) else ""
    print(f"{breakage.obj.path}({parameter}): {breakage.kind.value}")
for fact in sorted(set(facts(released)) - set(facts(current))):
    print("no longer true:", fact)
