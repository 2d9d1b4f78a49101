import pytest
from conftest import PACKAGE, Service

import coordsvc


def test_worker_runs_on_the_released_service(closing, tmp_path):
    binary = PACKAGE / "../../bin/baseline/coordsvc"
    if not binary.exists():
        pytest.skip("left out: bin/baseline/coordsvc is not installed")
    released = closing(Service(tmp_path, binary=str(binary)))
    with coordsvc.Worker(url=released.url, instance_id="a", serves="s"):
        assert released.peer("a")["status"] == "healthy"
    assert released.peer("a")["status"] == "terminated"
