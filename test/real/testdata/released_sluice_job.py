"""The checkpoint protocol in Python. One file without dependencies: copy it.

    import sluice_job

    job = sluice_job.Job()
    step = load(job.resume_path) if job.resume_path else 0
    while step < 1000:
        step += 1
        ...                                    # one step of training
        job.step(step, steps=1000, loss=loss)
        if job.must_leave() or step % 200 == 0:
            path = f"step-{step}.pt"
            save(job.checkpoint_dir / path)    # returns when all is written
            job.saved(step, path)              # of rank 0 alone, or of each that saves
        if job.must_leave():
            sys.exit(75)

Outside of Sluice every call does nothing and must_leave() is False.
"""

import hashlib
import json
import math
import os
import signal
import sys
import time
from pathlib import Path


class Job:
    """The contract of one process. Make it early: it takes over the signals."""

    def __init__(self, signals=(signal.SIGTERM, signal.SIGUSR1)):
        env = os.environ
        self.checkpoint_dir = Path(env["SLUICE_CHECKPOINT_DIR"]) if "SLUICE_CHECKPOINT_DIR" in env else None
        # What an earlier attempt saved: a path below its directory, if it named one.
        self.resume_dir = env.get("SLUICE_RESUME_DIR")
        self.resume_path = env.get("SLUICE_RESUME_PATH")
        self.resume_step = int(env.get("SLUICE_RESUME_STEP", "0"))
        self._progress = env.get("SLUICE_PROGRESS")
        self._orders = env.get("SLUICE_ORDERS")
        self._asked = False
        self._seen = None  # what must_leave() said last
        self._looked = 0.0
        for s in signals:
            signal.signal(s, self._on_signal)

    def _on_signal(self, *_):
        self._asked = True

    def step(self, step, steps=None, loss=None):
        """Says how far it is. Call it as often as you like: only the newest counts."""
        line = {"step": int(step)}
        if steps is not None:
            line["steps"] = int(steps)
        if loss is not None and math.isfinite(loss):  # JSON has no NaN
            line["loss"] = float(loss)
        self._say(line)

    def saved(self, step, path=None, digest=True, seconds=None):
        """Says that the state after step is complete.

        path, below checkpoint_dir, is a file or a directory. Its length is
        compared, with digest every byte; that reads it twice, once here and
        once on the node, so leave it out for checkpoints of many gigabytes.
        """
        line = {"step": int(step), "checkpoint": True}
        if path is not None and self.checkpoint_dir is not None:
            line["path"] = str(path)
            line["bytes"], line["sha256"] = _weigh(self.checkpoint_dir / path, digest)
            if not digest:
                del line["sha256"]
        if seconds is not None:
            line["save_ms"] = int(seconds * 1000)
        if self._seen is not None:
            # An order that came in the middle of this save is answered by the next.
            line["answer"] = self._seen
        self._say(line)

    def must_leave(self):
        """Whether to save and end now: by signal, or by order for jobs whose
        launcher keeps signals from them. Cheap enough for every step."""
        if not self._asked and time.monotonic() - self._looked > 0.2:
            self._looked = time.monotonic()
            self._asked = any(o.get("order") == "prepare" for o in self.orders())
        self._seen = self._asked
        return self._seen

    def orders(self):
        """All that it has been told, oldest first."""
        try:
            with open(self._orders) as f:
                return [json.loads(line) for line in f]
        except (TypeError, OSError, ValueError):
            return []

    def acknowledged(self, step, timeout=60.0):
        """Waits for the answer to saved(step): True when it is safe, False when
        it was refused or nobody answers. A job need not wait: it is not killed
        before its deadline."""
        end = time.monotonic() + timeout
        while self._orders and time.monotonic() < end:
            for o in reversed(self.orders()):
                if o.get("step", 0) == step and o["order"] in ("acknowledged", "refused"):
                    return o["order"] == "acknowledged"
            time.sleep(0.02)
        return False

    def _say(self, line):
        if not self._progress:
            return
        # One write a line: readers never see two mixed.
        data = (json.dumps(line, allow_nan=False) + "\n").encode()
        fd = os.open(self._progress, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        try:
            os.write(fd, data)
        finally:
            os.close(fd)


def _weigh(path, digest):
    path = Path(path)
    if path.is_file():
        return path.stat().st_size, _digest(path) if digest else ""
    files = sorted((p.relative_to(path).as_posix(), p) for p in path.rglob("*") if p.is_file())
    files.sort(key=lambda f: f[0].encode())
    listing, total = hashlib.sha256(), 0
    for name, p in files:
        total += p.stat().st_size
        if digest:
            listing.update(f"{_digest(p)}  {name}\n".encode())
    return total, listing.hexdigest()


def _digest(path):
    h = hashlib.sha256()
    with open(path, "rb") as f:
        while chunk := f.read(1 << 20):
            h.update(chunk)
    return h.hexdigest()


def _example():
    """Counts to COUNT_TO (default 1000), saves, and goes on where it was."""
    job = Job()
    step = int(Path(job.resume_path).read_text().split()[0]) if job.resume_path else 0
    print(f"starts at step {step}", flush=True)
    goal = int(os.environ.get("COUNT_TO", "1000"))
    while step < goal and not job.must_leave():
        time.sleep(0.02)
        step += 1
        job.step(step, steps=goal, loss=1.0 / step)
    name = f"step-{step}.txt"
    (job.checkpoint_dir / name).write_text(f"{step}\n")
    job.saved(step, name)
    print(f"saved step {step}: {job.acknowledged(step)}", flush=True)
    return 0 if step >= goal else 75


if __name__ == "__main__":
    sys.exit(_example())
