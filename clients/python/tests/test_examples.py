import collections
import re
import signal

from conftest import BINARY, PACKAGE, collect_ignore

PAGES = (PACKAGE / "README.md").read_text() + (PACKAGE / "../../docs/integrate/eventsource.md").read_text()
BLOCKS = re.findall(r"```python\n(import .*?)```", PAGES, re.DOTALL)


def test_the_examples_of_the_readme_run_and_end_in_silence(python, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    programs = {block: python(block) for block in BLOCKS if not (collect_ignore and "eventsource" in block)}
    assert len(programs) >= 4
    for block, program in programs.items():
        program.expect("working on")
        if "Elector" not in block and "coordsvc.job" not in block:
            program.signal(signal.SIGTERM)
        assert program.wait() == 0
        assert all(line.startswith("working on") for line in program.lines), program.lines


def test_the_demo_moves_each_subscription_once(python):
    flags = ["--coordsvc", BINARY, "--listen", "127.0.0.1:0", "--rounds", "1", "--pause", "0"]
    demo = python(PACKAGE / "examples/rollout.py", *flags)
    demo.expect("rolling out")
    assert demo.wait() == 0
    owners = collections.defaultdict(list)
    for line in demo.lines:
        if found := re.match(r"(v\d)-\d serves (\S+)", line):
            owners[found[2]].append(found[1])
    assert [versions[:2] for versions in owners.values()] == [["v1", "v2"]] * 10
