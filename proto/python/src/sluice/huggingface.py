"""Safe stops for the Trainer of Hugging Face Transformers.

sluice.huggingface.attach(trainer)
trainer.train()
"""

from __future__ import annotations

import contextlib
import functools
import json
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import torch
import transformers
from transformers import Trainer, TrainerCallback, TrainerControl, TrainerState, TrainingArguments
from transformers.trainer_callback import ExportableState

from sluice import _ranks
from sluice.checkpoint import in_job

_AFTER_CPU = 11  # PyTorch tries its own way to load to "cpu" at priority 10.

# A checkpoint has these two entries besides the Trainer's.
_NOTES = "sluice.json"
_BEST = "best"
_NOT_WEIGHTS = ("optimizer*", "scheduler.pt", "rng_state*")


def attach(trainer: Trainer, *, every: float = _ranks.EVERY) -> None:
    """Makes trainer.train() save at a stop and resume after it. Outside Sluice it does nothing.

    It also saves every `every` seconds, into the job's checkpoint directory. The script's own
    checkpoints, its best model and its early stopping work as before. If the job resumes on another
    number of GPUs, each step keeps its number of samples, or train() raises RuntimeError.
    """
    if not in_job():
        return
    original = trainer.train

    # A callback cannot choose the checkpoint, because train() loads it before the first hook.
    def train(resume_from_checkpoint: str | bool | None = None, *args: Any, **kwargs: Any) -> Any:
        coordinator = _ranks.Coordinator(every)
        if trainer.args.device.type == "cpu":
            _accept_numbered_cpu()
        resume = coordinator.job.resume_path
        notes = _read_notes(Path(resume)) if resume else {}
        if notes and notes["replicas"] != _replicas(trainer.args):
            _keep_batch_size(trainer, notes["replicas"], notes["samples"])
        trainer.add_callback(_Callback(trainer, coordinator, notes.get("best")))
        result = original(resume or resume_from_checkpoint, *args, **kwargs)
        coordinator.job.finished(trainer.state.global_step)
        return result

    trainer.train = train


def _read_notes(checkpoint: Path) -> dict[str, Any]:
    file = checkpoint / _NOTES
    return dict(json.loads(file.read_text())) if file.exists() else {}  # Earlier releases wrote none.


def _replicas(args: TrainingArguments) -> int:
    """Counts the copies of the model. One process with several GPUs has one on each."""
    return int(args.world_size * max(args.n_gpu, 1))


def _keep_batch_size(trainer: Trainer, saved_replicas: int, samples: int) -> None:
    """Spreads a step's samples over another number of GPUs, so that the saved step means the same."""
    args = trainer.args
    replicas = _replicas(args)
    if replicas * args.per_device_train_batch_size * args.gradient_accumulation_steps == samples:
        return
    # Shards belong to one number of ranks, and earlier Trainers take the batch size from the checkpoint.
    fixed = trainer.is_deepspeed_enabled or trainer.is_fsdp_enabled or args.auto_find_batch_size
    if samples % replicas or fixed or int(transformers.__version__.partition(".")[0]) < 5:
        raise RuntimeError(
            f"the checkpoint is of {saved_replicas} GPUs with {samples} samples a step, which this Trainer "
            f"cannot keep on {replicas}; give the job {saved_replicas} GPUs, and leave out gang.elastic"
        )
    share = samples // replicas
    batch = max(size for size in range(1, args.per_device_train_batch_size + 1) if share % size == 0)
    args.per_device_train_batch_size, args.gradient_accumulation_steps = batch, share // batch
    trainer._train_batch_size = args.train_batch_size
    _ranks.say(
        f"the job has gone from {saved_replicas} to {replicas} GPUs; to keep {samples} samples a step, "
        f"per_device_train_batch_size is {batch} and gradient_accumulation_steps is {share // batch}"
    )


@functools.cache
def _accept_numbered_cpu() -> None:
    """Lets ranks on processors load their optimizer to "cpu:0", which PyTorch does not know."""

    def restore(storage: object, location: str) -> object:
        return storage if location.startswith("cpu:") else None

    torch.serialization.register_package(_AFTER_CPU, lambda _: None, restore)


@contextlib.contextmanager
def _replaced(args: TrainingArguments, **values: object) -> Iterator[None]:
    before = {name: getattr(args, name) for name in values}
    vars(args).update(values)
    try:
        yield
    finally:
        vars(args).update(before)


def _restore_callbacks(trainer: Trainer) -> None:
    """Restores early stopping and its like. The Trainer's own option would replace the script's objects."""
    for name, saved in trainer.state.stateful_callbacks.items():
        callbacks = trainer.callback_handler.callbacks
        same = [c for c in callbacks if isinstance(c, ExportableState) and type(c).__name__ == name]
        newest = saved[-len(same) :] if isinstance(saved, list) else [saved]  # Each save extends a list.
        for callback, state in zip(same, newest):
            for attribute, value in state.get("attributes", {}).items():
                setattr(callback, attribute, value)


class _Callback(TrainerCallback):
    """Saves just before a step or an epoch, when the last one's evaluation has chosen the best model."""

    def __init__(self, trainer: Trainer, coordinator: _ranks.Coordinator, best: str | None) -> None:
        self._trainer = trainer
        self._coordinator = coordinator
        self._resumed_best = best

    def on_train_begin(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        resume = self._coordinator.job.resume_path
        if not resume:
            return
        _restore_callbacks(self._trainer)
        args.eval_on_start = False  # A further evaluation would use up some of early stopping's patience.
        if self._resumed_best:
            best = Path(args.output_dir, self._resumed_best)
            if _ranks.rank() == 0:
                _ranks.copy_once(Path(resume, _BEST), best)
            state.best_model_checkpoint = str(best)

    def on_step_end(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        loss = state.log_history[-1].get("loss") if state.log_history else None
        self._coordinator.step(state.global_step, state.max_steps, loss)

    def on_step_begin(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        if self._coordinator.action != _ranks.Action.TRAIN:
            self._save(args, state)

    on_epoch_begin = on_step_begin

    def _save(self, args: TrainingArguments, state: TrainerState) -> None:
        began = time.monotonic()
        path = self._coordinator.directory / f"checkpoint-{state.global_step}"
        with _replaced(
            args,
            output_dir=str(path.parent),
            save_strategy=type(args.save_strategy)("no"),  # This one must not become the best.
            save_only_model=False,
            save_total_limit=None,
            push_to_hub=False,
        ):
            self._trainer._save_checkpoint(self._trainer.model_wrapped, None)
        if _ranks.rank() == 0:
            replicas = _replicas(args)
            batch = self._trainer._train_batch_size * args.world_size
            notes: dict[str, object] = {
                "replicas": replicas,
                "samples": batch * args.gradient_accumulation_steps,
            }
            if state.best_model_checkpoint:  # The script may delete it later, or lose it with its node.
                best = Path(state.best_model_checkpoint)
                _ranks.copy_once(best, path / _BEST, skip=_NOT_WEIGHTS)
                notes["best"] = best.name
            (path / _NOTES).write_text(json.dumps(notes))
        self._coordinator.saved(state.global_step, path.name, began, wrote=True)
        self._coordinator.rotate(path.name)
