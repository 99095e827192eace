"""The checkpoint protocol in Python, as one file without dependencies.

The package `sluice` has this file as `sluice.checkpoint`. Its modules for PyTorch, Lightning and
Hugging Face also make several processes agree on the step. A single process needs only this:

    job = Job()
    step = load(job.resume_path) if job.resume_path else 0
    while step < 1000:
        step += 1
        ...                                    # one step of training
        job.step(step, steps=1000, loss=loss)
        leaving = job.must_leave()
        if leaving or step % 200 == 0:
            path = f"step-{step}.pt"
            save(job.checkpoint_dir / path)    # returns when all is written
            job.saved(step, path, parts=1)
        if leaving:
            sys.exit(75)

Outside Sluice nothing is reported, must_leave() is False, and checkpoint_dir is ./checkpoints.
"""

from __future__ import annotations

import hashlib
import json
import math
import os
import signal
import sys
import threading
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

EXIT_SAVED = 75
"""The exit code of a job that has saved for a stop."""


def in_job() -> bool:
    """Tells whether Sluice runs this process."""
    return bool(os.environ.get("SLUICE_PROGRESS"))


class Job:
    """One process's side of the protocol. Make it early, as it takes over the signals."""

    def __init__(self, signals: Iterable[int] = (signal.SIGTERM, signal.SIGUSR1)) -> None:
        self.resume_dir = os.environ.get("SLUICE_RESUME_DIR")
        self.resume_path = os.environ.get("SLUICE_RESUME_PATH")
        self.resume_step = int(os.environ.get("SLUICE_RESUME_STEP", "0"))
        self._directory = os.environ.get("SLUICE_CHECKPOINT_DIR")
        self._progress = os.environ.get("SLUICE_PROGRESS")
        self._orders = os.environ.get("SLUICE_ORDERS")
        self._signals = tuple(signals)
        self._asked = False
        self._told: bool | None = None  # This is what must_leave() returned last.
        self._looked = -math.inf
        self.catch_signals()

    @property
    def checkpoint_dir(self) -> Path:
        """The directory for this attempt's checkpoints. A job without one gets an error."""
        if self._directory:
            return Path(self._directory)
        if self._progress:
            raise RuntimeError(
                "this job has no checkpoint directory, so a stop would lose its work; "
                'add checkpoint: {dir: "checkpoints/{job}"} to the job'
            )
        directory = Path("checkpoints")
        directory.mkdir(exist_ok=True)
        return directory

    def catch_signals(self) -> None:
        """Takes over the signals. Call it again after a framework has set its own handlers."""
        # Python lets only the main thread set handlers. Other threads rely on the orders.
        if self._progress and threading.current_thread() is threading.main_thread():
            for number in self._signals:
                signal.signal(number, self._on_signal)

    def _on_signal(self, *_: object) -> None:
        self._asked = True

    def step(self, step: int, steps: int | None = None, loss: float | None = None) -> None:
        """Reports progress. Only the newest report counts."""
        line: dict[str, object] = {"step": int(step)}
        if steps is not None:
            line["steps"] = int(steps)
        if loss is not None and math.isfinite(loss):  # JSON has no NaN.
            line["loss"] = float(loss)
        self._report(line)

    def saved(
        self,
        step: int,
        path: str | os.PathLike[str] | None = None,
        digest: bool = True,
        seconds: float | None = None,
        *,
        part: int = 0,
        parts: int | None = None,
        answer: bool | None = None,
    ) -> None:
        """Reports that this process has written its state after a step.

        `path` is a file or a directory below checkpoint_dir. The node compares its length, and
        with `digest` every byte. That reads it twice, so turn it off for many gigabytes.

        `parts` is the number of processes that report this step, and `part` is this one's number.
        The step counts when all have reported. `answer` says whether the save answers a stop; by
        default it does if must_leave() has returned True.
        """
        if not self._progress:
            return
        line: dict[str, object] = {"step": int(step), "checkpoint": True}
        if parts is not None:
            line.update(part=part, parts=parts)
        if path is not None:
            line["path"] = os.fspath(path)
            # Without a directory the node refuses the path, and `job show` says why.
            if self._directory:
                file = Path(self._directory, path)
                others_write_there = (parts or 1) > 1 and file.is_dir()
                if not others_write_there:
                    line.update(_measure(file, digest))
        if seconds is not None:
            line["save_ms"] = int(seconds * 1000)
        if answer is None:
            answer = self._told
        if answer is not None:
            line["answer"] = answer
        self._report(line)

    def finished(self, step: int) -> None:
        """Reports that the work is complete, so that exit code 0 ends the job even during a stop."""
        self._report({"step": int(step), "finished": True})

    def must_leave(self) -> bool:
        """Tells whether this process should save and exit. It is cheap enough for every step.

        Processes hear of a stop at different moments, so ranks must agree before they act on it.
        """
        if not self._asked and time.monotonic() - self._looked > 0.2:
            self._looked = time.monotonic()
            if any(order.get("order") == "prepare" for order in self.orders()):
                self._asked = True
        self._told = self._asked
        return self._told

    def orders(self) -> list[dict[str, Any]]:
        """Returns the node's orders, oldest first."""
        if not self._orders:
            return []
        try:
            with open(self._orders, "rb") as lines:
                # The node may be in the middle of the last line.
                return [json.loads(line) for line in lines if line.endswith(b"\n")]
        except (OSError, ValueError):
            return []

    def acknowledged(self, step: int, timeout: float = 60.0) -> bool:
        """Waits for the answer to saved(step), and tells whether the checkpoint is safe.

        A job need not wait: the node verifies the checkpoint even after the job has exited.
        """
        deadline = time.monotonic() + timeout
        while self._orders and time.monotonic() < deadline:
            for order in reversed(self.orders()):
                if order.get("step", 0) == step and order["order"] in ("acknowledged", "refused"):
                    return bool(order["order"] == "acknowledged")
            time.sleep(0.02)
        return False

    def _report(self, line: dict[str, object]) -> None:
        if not self._progress:
            return
        # A single write keeps the lines of several processes apart.
        data = (json.dumps(line, allow_nan=False) + "\n").encode()
        fd = os.open(self._progress, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        try:
            os.write(fd, data)
        finally:
            os.close(fd)


def _measure(path: Path, digest: bool) -> dict[str, object]:
    files = [path] if path.is_file() else [file for file in path.rglob("*") if file.is_file()]
    fields: dict[str, object] = {"bytes": sum(file.stat().st_size for file in files)}
    if digest and path.is_file():
        fields["sha256"] = _sha256(path)
    elif digest:
        listing = hashlib.sha256()
        for file in sorted(files, key=os.fsencode):
            listing.update(os.fsencode(f"{_sha256(file)}  {file.relative_to(path)}\n"))
        fields["sha256"] = listing.hexdigest()
    return fields


def _sha256(path: Path) -> str:
    digest = hashlib.sha256()
    with open(path, "rb") as file:
        while chunk := file.read(1 << 20):
            digest.update(chunk)
    return digest.hexdigest()


def _example() -> int:
    """Counts to COUNT_TO (default 1000), saves, and goes on where it was."""
    job = Job()
    directory = job.checkpoint_dir
    step = int(Path(job.resume_path).read_text().split()[0]) if job.resume_path else 0
    print(f"starts at step {step}", flush=True)
    goal = int(os.environ.get("COUNT_TO", "1000"))
    while step < goal and not job.must_leave():
        time.sleep(0.02)
        step += 1
        job.step(step, steps=goal, loss=1.0 / step)
    name = f"step-{step}.txt"
    (directory / name).write_text(f"{step}\n")
    job.saved(step, name)
    print(f"saved step {step}: {job.acknowledged(step)}", flush=True)
    return 0 if step >= goal else EXIT_SAVED


if __name__ == "__main__":
    sys.exit(_example())
