class Error(Exception):
    """The base of all errors of this package."""


class Unreachable(Error, ConnectionError):
    """No replica answered, or only with 5xx, 429 or a proxy's page. Heartbeats retry instead of raising it."""


class Refused(Error):
    """The service refused a request, such as for a wrong token or name.

    `status` is the HTTP status, `type` the kind of problem, such as "unauthenticated", and `detail` its description.
    `holder` names who has the election, if that is the reason.
    """

    def __init__(self, status: int, type: str, detail: str, holder: str | None = None) -> None:
        super().__init__(status, type, detail, holder)
        self.status, self.type, self.detail, self.holder = status, type, detail, holder

    def __str__(self) -> str:
        return f"{self.status} {self.type}: {self.detail}"


class Lost(Error):
    """The subscription or the leadership has ended for this process. A handler may simply let it propagate."""
