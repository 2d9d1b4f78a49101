"""What the service is told about a handler's exception."""

import os
import subprocess
import sysconfig
import traceback
from pathlib import Path

MAX_REASON = 200
MAX_NOTE = 90


def reason_of(error: BaseException) -> str:
    """Returns the type, the message, the place and the last note. The message is shortened first."""
    while isinstance(error, BaseExceptionGroup):  # its own message has only a count
        error = error.exceptions[0]
    end = _place(error)
    described = traceback.TracebackException.from_exception(_without_arguments(error), limit=0)
    if notes := getattr(error, "__notes__", None):
        end += " " + _cut(str(notes[-1]), MAX_NOTE)
    described.__notes__ = None
    text = "".join(described.format_exception_only()).strip()
    return _cut(text, MAX_REASON - len(end.encode())) + end


def describe_failure(error: BaseException | None) -> dict[str, object] | None:
    """Returns the metadata of a program's last notification, or None if it has ended in order."""
    if error is None or (isinstance(error, SystemExit) and not error.code):
        return None
    if isinstance(error, SystemExit) and isinstance(error.code, int):
        return {"exit_code": error.code}
    return {"stderr": " ".join(reason_of(error).split())}


def _without_arguments(error: BaseException) -> BaseException:
    """A command's arguments may have a password in a form that the service cannot recognise."""
    if not isinstance(error, subprocess.CalledProcessError | subprocess.TimeoutExpired):
        return error
    command = error.cmd[0] if isinstance(error.cmd, list | tuple) and error.cmd else error.cmd
    words = (os.fsdecode(command) if isinstance(command, bytes) else str(command)).split()
    # A shell's line may begin with variables, whose quoted values can have spaces.
    program = words[0] if words and "=" not in words[0] else "sh"
    if isinstance(error, subprocess.TimeoutExpired):
        return subprocess.TimeoutExpired(program, error.timeout)
    return subprocess.CalledProcessError(error.returncode, program)


def _place(error: BaseException) -> str:
    """Prefers the innermost frame that is in no library."""
    frames = traceback.extract_tb(error.__traceback__)
    libraries = (sysconfig.get_path("stdlib"), str(Path(__file__).parent), "<frozen ")
    own = [f for f in frames if not f.filename.startswith(libraries) and "-packages" not in f.filename]
    for frame in reversed(own or frames):
        return f" ({_cut(Path(frame.filename).name, 60)}:{frame.lineno})"
    return ""


def _cut(text: str, size: int) -> str:
    return text.encode(errors="replace")[:size].decode(errors="ignore")
