"""Safe stops for the Trainer of Hugging Face Transformers.

sluice.huggingface.attach(trainer)
trainer.train()
"""

from __future__ import annotations

import functools
import time
from typing import Any

import torch
from transformers import Trainer, TrainerCallback, TrainerControl, TrainerState, TrainingArguments

from sluice import _ranks
from sluice.checkpoint import in_job

_AFTER_CPU = 11  # PyTorch tries its own way to load to "cpu" at priority 10.


def attach(trainer: Trainer, *, every: float = _ranks.EVERY) -> None:
    """Makes trainer.train() save at a stop and resume after it. Outside Sluice it does nothing.

    Checkpoints go to the job's checkpoint directory, at least every `every` seconds. A model that
    the script saves after training still goes to `output_dir`.
    """
    if not in_job():
        return
    original = trainer.train

    # A callback cannot choose the checkpoint, because train() loads it before the first hook.
    def train(resume_from_checkpoint: str | bool | None = None, *args: Any, **kwargs: Any) -> Any:
        coordinator = _ranks.Coordinator(every)
        if trainer.args.device.type == "cpu":
            _accept_numbered_cpu()
        output_dir = trainer.args.output_dir
        trainer.add_callback(_Callback(coordinator))
        try:
            result = original(coordinator.job.resume_path or resume_from_checkpoint, *args, **kwargs)
        finally:
            trainer.args.output_dir = output_dir
        coordinator.job.finished(trainer.state.global_step)
        return result

    trainer.train = train


@functools.cache
def _accept_numbered_cpu() -> None:
    """Lets ranks on processors load their optimizer to "cpu:0", which PyTorch does not know."""

    def restore(storage: object, location: str) -> object:
        return storage if location.startswith("cpu:") else None

    torch.serialization.register_package(_AFTER_CPU, lambda _: None, restore)


class _Callback(TrainerCallback):
    def __init__(self, coordinator: _ranks.Coordinator) -> None:
        self._coordinator = coordinator
        self._began = time.monotonic()

    def on_train_begin(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        args.output_dir = str(self._coordinator.directory)
        args.save_only_model = False
        if args.save_total_limit == 1 or args.save_strategy == "no":
            args.save_total_limit = _ranks.KEEP

    def on_step_end(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        loss = state.log_history[-1].get("loss") if state.log_history else None
        self._coordinator.step(state.global_step, state.max_steps, loss)
        self._began = time.monotonic()
        # A save at an epoch's last step would skip the evaluation that follows the epoch.
        if not float(state.epoch).is_integer():
            self._save_if_due(control)

    def on_epoch_end(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        self._save_if_due(control)

    def on_evaluate(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        self._began = time.monotonic()

    def on_save(
        self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any
    ) -> None:
        # The Trainer would train on from its final checkpoint, so a job must not resume there.
        if not control.should_training_stop:
            self._coordinator.saved(
                state.global_step, f"checkpoint-{state.global_step}", self._began, wrote=True
            )

    def _save_if_due(self, control: TrainerControl) -> None:
        if self._coordinator.action != _ranks.Action.TRAIN and not control.should_training_stop:
            control.should_save = True
