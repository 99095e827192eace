import json
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from sluice.checkpoint import Job


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Gives this process the variables of a job, with its files in the directory it yields."""
    for name in ("PROGRESS", "ORDERS", "CHECKPOINT_DIR"):
        monkeypatch.setenv("SLUICE_" + name, str(tmp_path / name.lower()))
    (tmp_path / "checkpoint_dir").mkdir()
    handlers = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGUSR1)}
    yield tmp_path
    for number, handler in handlers.items():
        signal.signal(number, handler)


def reports(node: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for line in (node / "progress").read_text().splitlines()]


def test_outside_sluice_a_script_runs_as_it_is(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    handler = signal.getsignal(signal.SIGTERM)
    job = Job()
    job.step(1)
    assert list(tmp_path.iterdir()) == []
    (job.checkpoint_dir / "state").write_text("1")
    job.saved(1, "state")
    assert (job.resume_path, job.must_leave(), job.acknowledged(1)) == (None, False, False)
    assert signal.getsignal(signal.SIGTERM) == handler


def test_a_job_without_a_directory_is_told(node: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SLUICE_CHECKPOINT_DIR")
    job = Job()
    with pytest.raises(RuntimeError):
        str(job.checkpoint_dir)
    job.saved(3, "elsewhere")
    assert reports(node) == [{"step": 3, "checkpoint": True, "path": "elsewhere"}]


def test_a_loss_that_json_lacks_is_left_out(node: Path) -> None:
    Job().step(1, 10, float("nan"))
    assert reports(node) == [{"step": 1, "steps": 10}]


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGUSR1])
def test_only_a_save_after_must_leave_answers_a_stop(node: Path, number: int) -> None:
    job = Job()
    assert not job.must_leave()
    signal.raise_signal(number)
    job.saved(1)
    assert job.must_leave()
    job.saved(2)
    job.saved(3, answer=False)
    assert [report["answer"] for report in reports(node)] == [False, True, False]


def test_half_a_line_hides_no_order(node: Path) -> None:
    (node / "orders").write_text('{"order":"prepare"}\n{"order":"refused","step":4}\n{"order":"ack')
    job = Job()
    assert job.must_leave()
    assert not job.acknowledged(4)


def test_the_digest_of_a_directory_is_the_protocols(node: Path) -> None:
    job = Job()
    for name in ("a/b", "a.b", "Z", "é"):
        file = job.checkpoint_dir / "step" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text("four")
    job.saved(1, "step", parts=1)
    command = r"find . -type f -printf '%P\n' | LC_ALL=C sort | xargs -d '\n' sha256sum | sha256sum"
    want = subprocess.check_output(command, shell=True, cwd=job.checkpoint_dir / "step", text=True)
    assert (reports(node)[0]["bytes"], reports(node)[0]["sha256"]) == (16, want.split()[0])


def test_a_directory_that_other_ranks_write_is_not_measured(node: Path) -> None:
    job = Job()
    (job.checkpoint_dir / "step").mkdir()
    job.saved(1, "step", part=1, parts=2)
    assert reports(node) == [{"step": 1, "checkpoint": True, "path": "step", "part": 1, "parts": 2}]
