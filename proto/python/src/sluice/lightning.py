"""Safe stops for the Trainer of PyTorch Lightning.

sluice.lightning.attach(trainer)
trainer.fit(model)
"""

from __future__ import annotations

import inspect
import math
import os
import re
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

try:
    from lightning.pytorch import LightningModule, Trainer
    from lightning.pytorch.callbacks import Checkpoint, ModelCheckpoint
except ImportError:
    from pytorch_lightning import LightningModule, Trainer
    from pytorch_lightning.callbacks import Checkpoint, ModelCheckpoint

from sluice import _ranks
from sluice.checkpoint import EXIT_SAVED, in_job

# A checkpoint that carries best models is a directory, and this entry is the Trainer's own.
_STATE = "trainer.ckpt"
_LOGGER_VERSION = re.compile(r"/version_\d+/checkpoints$")


def attach(trainer: Trainer, *, every: float = _ranks.EVERY, elastic: bool = False) -> None:
    """Makes trainer.fit() save at a stop and resume after it. Outside Sluice it does nothing.

    It also saves every `every` seconds. The script's own ModelCheckpoint works as before.
    Another number of ranks changes the batch, so fit() raises RuntimeError instead of resuming on it.
    A script that adapts to its ranks passes `elastic`.
    """
    if not in_job():
        return
    original = trainer.fit

    # A callback cannot choose the checkpoint, because fit() picks it before the first hook.
    def fit(*args: Any, **kwargs: Any) -> None:
        del trainer.fit  # Some strategies pickle the trainer, which this function would prevent.
        coordinator = _ranks.Coordinator(every)
        callback = _Callback(coordinator, elastic)
        call = inspect.signature(original).bind(*args, **kwargs)
        if coordinator.job.resume_path:
            path = Path(coordinator.job.resume_path)
            call.arguments["ckpt_path"] = str(path / _STATE if (path / _STATE).exists() else path)
        trainer.callbacks.append(callback)
        try:
            original(*call.args, **call.kwargs)
        except SystemExit:
            # Lightning answers an early SIGTERM with exit code 0, which would finish the job.
            if trainer.received_sigterm:
                sys.exit(EXIT_SAVED)
            raise
        coordinator.job.finished(trainer.global_step)
        trainer.callbacks.remove(callback)
        trainer.fit = fit

    trainer.fit = fit


class _Callback(Checkpoint):
    """As the last Checkpoint, it saves after all other callbacks have ended the epoch."""

    def __init__(self, coordinator: _ranks.Coordinator, elastic: bool) -> None:
        self._coordinator = coordinator
        self._elastic = elastic
        self._step = 0
        self._steps: int | None = None
        self._postponed = False
        self._epoch_random: dict[str, Any] = {}  # The generators had this state when the epoch began.
        self._saving: list[Any] | None = None
        self._loaded: dict[str, Any] | None = None

    def on_sanity_check_start(self, trainer: Trainer, module: LightningModule) -> None:
        self._coordinator.job.catch_signals()

    def on_train_start(self, trainer: Trainer, module: LightningModule) -> None:
        # Lightning's own handlers would end the ranks at different steps, or requeue the job.
        self._coordinator.job.catch_signals()
        self._step = trainer.global_step
        steps = trainer.estimated_stepping_batches
        self._steps = int(steps) if 0 < steps < math.inf else None
        if self._loaded:
            self._epoch_random = self._loaded["epoch_random"]
            _restore_data_and_random(trainer, self._loaded)

    def on_train_epoch_start(self, trainer: Trainer, module: LightningModule) -> None:
        resumed = self._loaded if trainer.fit_loop.is_resuming else None
        self._epoch_random = resumed["random"] if resumed else _ranks.random_state()

    def on_train_batch_end(
        self, trainer: Trainer, module: LightningModule, outputs: Any, batch: Any, index: int
    ) -> None:
        if trainer.global_step == self._step:
            return  # A checkpoint would lose the gradients that have accumulated.
        self._step = trainer.global_step
        loss = outputs.get("loss") if isinstance(outputs, Mapping) else outputs
        self._coordinator.step(self._step, self._steps, loss)
        if self._coordinator.action == _ranks.Action.TRAIN or self._step == self._steps:
            return
        # A run that resumed here would skip the validation that follows, or miscount the epoch.
        validates = trainer.enable_validation and (index + 1) % (trainer.val_check_batch or math.inf) == 0
        if trainer.is_last_batch:
            return
        if validates and not self._postponed:
            self._postponed = True
            return
        self._save(trainer)

    def on_train_epoch_end(self, trainer: Trainer, module: LightningModule) -> None:
        finished = trainer.should_stop or self._step == self._steps
        if self._coordinator.action != _ranks.Action.TRAIN and not finished:
            self._save(trainer)

    def _save(self, trainer: Trainer) -> None:
        began = time.monotonic()
        self._postponed = False
        # The script may delete its best models later, or lose them with its node.
        best = {i: c.best_model_path for i, c in _keepers(trainer) if c.monitor and c.best_model_path}
        path = self._coordinator.directory / (f"step-{self._step}" if best else f"step-{self._step}.ckpt")
        state = path / _STATE if best else path
        self._saving = _ranks.gather({"random": _ranks.random_state(), "epoch_random": self._epoch_random})
        trainer.save_checkpoint(state, weights_only=False)
        self._saving = None
        if trainer.is_global_zero:
            for i, file in best.items():
                _ranks.copy_once(Path(file), path / f"best-{i}.ckpt")
        # Rank 0 writes a file alone. Strategies with shards write a directory together.
        self._coordinator.saved(self._step, path.name, began, wrote=trainer.is_global_zero or state.is_dir())
        self._coordinator.rotate(path.name)

    def on_save_checkpoint(
        self, trainer: Trainer, module: LightningModule, checkpoint: dict[str, Any]
    ) -> None:
        if self._saving:
            checkpoint["sluice"] = self._saving
            checkpoint["sluice_job"] = os.environ.get("SLUICE_JOB")

    def on_load_checkpoint(
        self, trainer: Trainer, module: LightningModule, checkpoint: dict[str, Any]
    ) -> None:
        resume = self._coordinator.job.resume_path
        if not resume:
            return  # The script has chosen this checkpoint.
        ranks = checkpoint.get("sluice", [])
        if len(ranks) == trainer.world_size:
            self._loaded = ranks[trainer.global_rank]
        elif ranks and not self._elastic:
            raise RuntimeError(
                f"the checkpoint is of {len(ranks)} ranks, and {trainer.world_size} would change the batch; "
                f"give the job {len(ranks)} GPUs, or call attach(trainer, elastic=True) if the script adapts"
            )
        same_job = checkpoint.get("sluice_job") == os.environ.get("SLUICE_JOB")
        for i, keeper in _keepers(trainer):
            if state := checkpoint.get("callbacks", {}).get(keeper.state_key):
                if same_job:
                    _keep_logger_version(keeper, state["dirpath"])
                _adopt_models(keeper, state, Path(resume, f"best-{i}.ckpt"), copies=trainer.is_global_zero)


def _keepers(trainer: Trainer) -> list[tuple[int, ModelCheckpoint]]:
    """Numbers the script's callbacks that keep models on a disk."""
    on_disk = [c for c in trainer.callbacks if isinstance(c, ModelCheckpoint) and "://" not in str(c.dirpath)]
    return list(enumerate(on_disk))


def _keep_logger_version(keeper: ModelCheckpoint, saved_dir: str) -> None:
    """Keeps a job's models together, although a logger takes a new version at each start."""
    if version := _LOGGER_VERSION.search(str(saved_dir)):
        keeper.dirpath = _LOGGER_VERSION.sub(version[0], str(keeper.dirpath))


def _adopt_models(keeper: ModelCheckpoint, state: dict[str, Any], best: Path, *, copies: bool) -> None:
    """Brings the saved models to the keeper's directory. Lightning forgets those of another directory."""
    saved_dir = os.path.join(state["dirpath"], "")

    def adopted(file: str) -> str:
        if not file.startswith(saved_dir):
            return file
        here = os.path.join(keeper.dirpath, file.removeprefix(saved_dir))
        if copies and file == state["best_model_path"]:
            _ranks.copy_once(best, Path(here))
        if copies:
            _ranks.copy_once(Path(file), Path(here))
        return here

    state.update(
        {key: adopted(state[key]) for key in ("best_model_path", "kth_best_model_path", "last_model_path")},
        best_k_models={adopted(file): score for file, score in state["best_k_models"].items()},
        dirpath=keeper.dirpath,
    )


def _restore_data_and_random(trainer: Trainer, saved: dict[str, Any]) -> None:
    """Reads past the batches that this epoch has trained on, which Lightning would repeat."""
    loop = trainer.fit_loop
    loaders = loop._combined_loader.flattened
    progress = loop.epoch_loop.batch_progress
    fetcher = loop._data_fetcher
    if progress.is_last_batch and loop.restarting:
        # With max_steps, Lightning would count an empty epoch after one that has ended.
        loop._restarting = loop.epoch_loop.restarting = False
        loop.reset()
    if any(hasattr(loader, "load_state_dict") for loader in loaders):
        _ranks.set_random_state(saved["random"])
        return  # Lightning has restored the position of such loaders.

    for loader in loaders:
        for owner in (loader, getattr(loader, "batch_sampler", None)):
            sampler: Any = getattr(owner, "sampler", None)
            if hasattr(sampler, "set_epoch"):
                sampler.set_epoch(loop.epoch_progress.current.processed)
    if progress.is_last_batch:
        _ranks.set_random_state(saved["random"])
        iter(fetcher)
        return

    # The generators decide how a loader shuffles. Lightning opens the first epoch's loader before
    # that epoch begins, and the loaders of later epochs after.
    _ranks.set_random_state(saved["epoch_random"])
    if trainer.current_epoch > 0:
        iter(fetcher)
    for _ in range(progress.current.processed):
        next(fetcher)
    fetcher.fetched -= progress.current.processed  # Lightning adds them again.
    _ranks.set_random_state(saved["random"])
