"""Check that a webhook delivery came from your coordsvc, in any framework."""

import base64
import hmac
import json
import time
from collections.abc import Iterable
from typing import Any, Protocol

from ._errors import Error

__all__ = ["VerificationError", "verify"]


class VerificationError(Error, ValueError):
    """The delivery is not signed with the secret, or is too old. Answer it with 400."""


class _Headers(Protocol):
    def items(self) -> Iterable[tuple[str, Any]]: ...


def verify(body: bytes | str, headers: _Headers, secret: str, *, tolerance: float = 300.0) -> dict[str, Any]:
    """Return the delivery as a dict, or raise VerificationError.

    body: the raw bytes of the request, before any parsing.
    headers: the request's headers, in any case.
    secret: "whsec_...", as the service returned it when the webhook was created.
    tolerance: how many seconds the delivery's timestamp may differ from this machine's clock.
    """
    if not isinstance(body, bytes | bytearray | str):
        raise TypeError(f"body is a {type(body).__name__}; give the raw bytes of the request")
    try:
        key = base64.b64decode(secret.strip().removeprefix("whsec_"), validate=True)
    except ValueError:
        key = b""
    if not key:  # a mistake of the receiver, which must not look like a forged delivery
        raise ValueError("the secret is not whsec_ and base64")
    given = {name.lower(): str(value) for name, value in headers.items()}
    for name in ("webhook-id", "webhook-timestamp", "webhook-signature"):
        if not given.get(name) or not given[name].isascii():
            raise VerificationError(f"the header {name} is missing or not ASCII")
    stamp = given["webhook-timestamp"]
    if not stamp.isdigit() or abs(time.time() - float(stamp)) > tolerance:
        raise VerificationError(f"the timestamp is more than {tolerance:g} s from this machine's clock")
    raw = body.encode(errors="replace") if isinstance(body, str) else bytes(body)
    digest = hmac.digest(key, f"{given['webhook-id']}.{stamp}.".encode() + raw, "sha256")
    expected = "v1," + base64.b64encode(digest).decode()
    if not any(hmac.compare_digest(signature, expected) for signature in given["webhook-signature"].split()):
        raise VerificationError("no signature matches; check the secret, and that the body was not parsed")
    delivery: dict[str, Any] = json.loads(raw)
    return delivery
