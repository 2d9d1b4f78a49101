"""What the service is told about a handler's exception."""

import sysconfig
import traceback
from pathlib import Path

MAX_REASON = 200


def reason_of(error: BaseException) -> str:
    """Returns the type, the message and the place. Only the message is shortened."""
    place = _place(error)
    text = "".join(traceback.format_exception_only(error)).strip()
    return _cut(text, MAX_REASON - len(place.encode())) + place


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
