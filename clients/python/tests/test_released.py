import os

import pytest
from conftest import PACKAGE, Service

import coordsvc


@pytest.mark.parametrize("commit", sorted(os.listdir(PACKAGE / "../../testdata/released")))
def test_worker_runs_on_the_released_service(closing, tmp_path, commit):
    binary = PACKAGE / f"../../bin/released/{commit}/coordsvc"
    if not binary.exists():
        pytest.skip(f"left out: bin/released/{commit}/coordsvc is not installed")
    released = closing(Service(tmp_path, binary=str(binary)))
    with coordsvc.Worker(url=released.url, instance_id="a", serves="s"):
        assert released.peer("a")["status"] == "healthy"
    assert released.peer("a")["status"] == "terminated"
