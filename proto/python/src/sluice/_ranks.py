"""What the modules for PyTorch, Lightning and Hugging Face share: the ranks agree when to save."""

from __future__ import annotations

import enum
import os
import random
import shutil
import sys
import time
import uuid
from pathlib import Path
from typing import Any, SupportsFloat

import torch
import torch.distributed as dist

from sluice.checkpoint import EXIT_SAVED, Job

EVERY = 15 * 60.0
"""The default number of seconds between periodic saves."""

KEEP = 2
"""A job may resume from the step before the newest, if a node has not finished the newest."""

# A vote makes the processor wait for the GPU, so quick steps share one.
_SECONDS_PER_VOTE = 0.5
_MAX_STEPS_PER_VOTE = 16


class Action(enum.IntEnum):
    """What follows a step. The highest vote of any rank wins."""

    TRAIN = 0
    SAVE = 1
    LEAVE = 2


class Coordinator:
    """Makes all ranks save at the same step. Every rank calls every method, in the same order."""

    _exists = False

    def __init__(self, every: float) -> None:
        if Coordinator._exists:
            raise RuntimeError(
                "a job resumes from one checkpoint, so it can protect only one training; "
                "submit each training as a job of its own"
            )
        Coordinator._exists = True
        self.job = Job()
        self.directory = self.job.checkpoint_dir
        self.action = Action.TRAIN
        self._every = every
        self._saved_at = self._voted_at = time.monotonic()
        self._steps_per_vote = self._steps_left = 1
        self._kept: list[Path] = []

    def step(self, step: int, steps: int | None, loss: SupportsFloat | None) -> None:
        """Reports a finished step, and sets `action` to the same value on all ranks."""
        self._steps_left -= 1
        if self._steps_left > 0 and step != steps:
            return
        if rank() == 0:
            if isinstance(loss, torch.Tensor):
                loss = loss.detach().float().mean()
            self.job.step(step, steps, None if loss is None else float(loss))

        now = time.monotonic()
        action = self.action
        if self.job.must_leave():
            action = Action.LEAVE
        elif now - self._saved_at >= self._every:
            action = max(action, Action.SAVE)
        step_seconds = max(now - self._voted_at, 1e-6) / self._steps_per_vote
        interval = min(max(int(_SECONDS_PER_VOTE / step_seconds), 1), _MAX_STEPS_PER_VOTE)

        # The ranks must also agree on the step of the next vote. The shortest interval wins.
        highest, negated_interval = _all_max([action, -interval])
        self.action = Action(highest)
        self._steps_per_vote = self._steps_left = -negated_interval
        self._voted_at = now

    def saved(self, step: int, name: str, began: float, *, wrote: bool) -> None:
        """Reports this rank's part of a checkpoint, and exits if the save answers a stop."""
        leaving = self.action == Action.LEAVE
        self._saved_at = time.monotonic()
        seconds = self._saved_at - began
        path = name if wrote else None
        self.job.saved(step, path, False, seconds, part=rank(), parts=world_size(), answer=leaving)
        self.action = Action.TRAIN
        if leaving:
            # A launcher ends all its ranks when the first one exits.
            _all_max([0])
            say(f"saved step {step} for a stop")
            sys.exit(EXIT_SAVED)

    def rotate(self, name: str) -> None:
        """Notes a new checkpoint, and deletes this attempt's oldest one."""
        if self.directory / name not in self._kept:
            self._kept.append(self.directory / name)
        if len(self._kept) <= KEEP:
            return
        oldest = self._kept.pop(0)
        if os.environ.get("LOCAL_RANK", os.environ.get("SLURM_LOCALID", "0")) != "0":
            return
        # Another node may delete the same files at this moment.
        if oldest.is_dir():
            shutil.rmtree(oldest, ignore_errors=True)
        else:
            oldest.unlink(missing_ok=True)


def copy_once(source: Path, target: Path, skip: tuple[str, ...] = ()) -> None:
    """Copies a file or a directory whole, unless the target exists or the source does not."""
    if target.exists() or not source.exists():
        return
    target.parent.mkdir(parents=True, exist_ok=True)
    partial = target.with_name(f".partial-{uuid.uuid4().hex}")
    if source.is_dir():
        shutil.copytree(source, partial, ignore=shutil.ignore_patterns(*skip))
    else:
        shutil.copyfile(source, partial)
    partial.rename(target)


def say(text: str) -> None:
    """Writes one line into the job's log, whatever the number of ranks."""
    if rank() == 0:
        print(f"sluice: {text}", file=sys.stderr, flush=True)


def rank() -> int:
    return int(dist.get_rank()) if _distributed() else 0


def world_size() -> int:
    return int(dist.get_world_size()) if _distributed() else 1


def _distributed() -> bool:
    return bool(dist.is_available() and dist.is_initialized())


def _all_max(values: list[int]) -> list[int]:
    if not _distributed():
        return values
    device = "cpu" if "gloo" in dist.get_backend_config() else "cuda"
    tensor = torch.tensor(values, dtype=torch.int64, device=device)
    dist.all_reduce(tensor, op=dist.ReduceOp.MAX)
    return list(tensor.tolist())


def gather(value: object) -> list[Any]:
    """Returns the value of every rank on rank 0."""
    if not _distributed():
        return [value]
    values: list[Any] = [None] * world_size()
    dist.gather_object(value, values if rank() == 0 else None)
    return values


def random_state() -> dict[str, Any]:
    """Returns this rank's random generators, in types that torch.load accepts by default."""
    state = {"python": random.getstate(), "torch": torch.get_rng_state()}
    if torch.cuda.is_initialized():
        state["cuda"] = torch.cuda.get_rng_state()
    if numpy := sys.modules.get("numpy"):
        name, keys, *rest = numpy.random.get_state()
        state["numpy"] = (name, keys.tolist(), *rest)
    return state


def set_random_state(state: dict[str, Any]) -> None:
    random.setstate(state["python"])
    torch.set_rng_state(state["torch"])
    if "cuda" in state and torch.cuda.is_available():
        torch.cuda.set_rng_state(state["cuda"])
    if "numpy" in state and "numpy" in sys.modules:
        sys.modules["numpy"].random.set_state(state["numpy"])
