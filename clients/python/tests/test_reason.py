import subprocess

import pytest

from coordsvc._reason import reason_of


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        (subprocess.CalledProcessError(2, ["mysqldump", "-ps3cret"]), "'mysqldump' returned non-zero exit status 2."),
        (subprocess.CalledProcessError(1, b"sshpass s3cret"), "'sshpass' returned non-zero exit status 1."),
        (subprocess.CalledProcessError(1, "PW='a s3cret' psql"), "'sh' returned non-zero exit status 1."),
        (subprocess.TimeoutExpired(("curl", "-u", "a:s3cret"), 5), "'curl' timed out after 5 seconds"),
    ],
)
def test_a_failed_command_is_reported_without_its_arguments(error: Exception, reason: str) -> None:
    assert reason_of(error) == f"subprocess.{type(error).__name__}: Command {reason}"
