"""Stops each framework after every step of a short training, without a cluster.

Ends of epochs, accumulated gradients, validation and shuffling each have their own way to go wrong.
"""

import contextlib
import json
import multiprocessing
import os
import shutil
import signal
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock

import lightning
import torch
import torch.distributed as dist
import transformers
from lightning.pytorch.callbacks import EarlyStopping, ModelCheckpoint
from lightning.pytorch.loggers import CSVLogger
from torch.distributed.device_mesh import init_device_mesh
from torch.distributed.fsdp import fully_shard
from torch.distributed.tensor import DTensor
from torch.optim.optimizer import register_optimizer_step_post_hook
from torch.utils.data import DataLoader

import sluice.huggingface
import sluice.lightning
import sluice.torch
from sluice import _ranks

Training = Callable[[], torch.nn.Module]


class Model(lightning.LightningModule):
    def __init__(self) -> None:
        super().__init__()
        self.layers = torch.nn.Sequential(torch.nn.Linear(4, 4), torch.nn.Dropout(0.3), torch.nn.Linear(4, 1))

    def forward(self, x: torch.Tensor) -> dict[str, torch.Tensor]:
        return {"loss": (self.layers(x) - x.sum(1, keepdim=True)).pow(2).mean()}

    def training_step(self, x: torch.Tensor) -> torch.Tensor:
        return self(x)["loss"]

    validation_step = training_step

    def configure_optimizers(self) -> object:
        optimizer = torch.optim.AdamW(self.parameters(), lr=0.1)
        return [optimizer], [torch.optim.lr_scheduler.StepLR(optimizer, 1, 0.5)]


def plain(sharded: bool) -> torch.nn.Module:
    model = Model()
    if dist.is_initialized():
        fully_shard(model.layers, mesh=init_device_mesh("cpu", (2,)))
    optimizer = torch.optim.AdamW(model.parameters(), lr=0.1)
    scheduler = torch.optim.lr_scheduler.StepLR(optimizer, 2, 0.5)
    checkpointer = sluice.torch.Checkpointer(
        model=model, optimizer=optimizer, scheduler=scheduler, sharded=sharded
    )
    for step in range(checkpointer.resume(), 6):
        optimizer.zero_grad()
        model.training_step(torch.randn(2, 4)).backward()
        optimizer.step()
        scheduler.step()
        checkpointer.step(step + 1, 6)
    return model


def with_lightning(workers: int = 0, **options: object) -> torch.nn.Module:
    model, data = Model(), torch.randn(12, 4)
    trainer = lightning.Trainer(
        accelerator="cpu", logger=False, enable_progress_bar=False, enable_model_summary=False, **options
    )
    sluice.lightning.attach(trainer)
    trainer.fit(
        model, DataLoader(data, batch_size=2, shuffle=True, num_workers=workers), DataLoader(data[:2])
    )
    return model


def with_huggingface(**options: object) -> torch.nn.Module:
    model, data = Model(), [{"x": x} for x in torch.randn(12, 4)]
    args = transformers.TrainingArguments(
        "out", per_device_train_batch_size=2, learning_rate=0.1, use_cpu=True, disable_tqdm=True, **options
    )
    trainer = transformers.Trainer(model=model, args=args, train_dataset=data, eval_dataset=data[:2])
    sluice.huggingface.attach(trainer)
    trainer.train()
    assert args.output_dir == "out", args.output_dir
    return model


# The evaluations follow this course, so the second model is the best, and the fifth ends the training.
SCORES = [5.0, 1.0, 3.0, 2.0, 4.0, 0.5, 0.4, 0.3]


class Scored(Model):
    steps_per_score = 3

    def validation_step(self, x: torch.Tensor) -> None:
        self.log("score", SCORES[self.global_step // self.steps_per_score - 1])


def best_of_lightning(**options: object) -> torch.nn.Module:
    model, data, keeper = Scored(), torch.randn(12, 4), ModelCheckpoint(monitor="score")
    trainer = lightning.Trainer(
        accelerator="cpu",
        logger=CSVLogger("."),
        callbacks=[keeper, EarlyStopping("score", patience=3)],
        enable_progress_bar=False,
        enable_model_summary=False,
        max_epochs=8,
        **options,
    )
    sluice.lightning.attach(trainer)
    trainer.fit(model, DataLoader(data, batch_size=2, shuffle=True), DataLoader(data[:2]))
    assert trainer.global_step == 15, trainer.global_step
    assert keeper.best_model_path.endswith("step=6.ckpt") and "/version_0/" in keeper.best_model_path
    return Scored.load_from_checkpoint(keeper.best_model_path)


def best_of_huggingface(**options: object) -> torch.nn.Module:
    model, data = Model(), [{"x": x} for x in torch.randn(12, 4)]
    args = transformers.TrainingArguments(
        "out",
        per_device_train_batch_size=4,
        num_train_epochs=8,
        learning_rate=0.1,
        use_cpu=True,
        disable_tqdm=True,
        load_best_model_at_end=True,
        metric_for_best_model="score",
        greater_is_better=False,
        save_total_limit=1,
        label_names=["x"],
        **options,
    )
    model.forward = lambda x: Model.forward(model, x) | {"logits": x}
    trainer = transformers.Trainer(
        model=model,
        args=args,
        train_dataset=data,
        eval_dataset=data[:2],
        compute_metrics=lambda _: {"score": SCORES[trainer.state.global_step // 3 - 1]},
        callbacks=[transformers.EarlyStoppingCallback(3)],
    )
    sluice.huggingface.attach(trainer)
    trainer.train()
    assert (trainer.state.global_step, os.listdir("out")) == (15, ["checkpoint-6"]), os.listdir("out")
    return model


def weights(train: Training) -> list[float]:
    transformers.set_seed(0)
    tensors = [p.full_tensor() if isinstance(p, DTensor) else p for p in train().parameters()]
    return torch.nn.utils.parameters_to_vector(tensors).tolist()


def stopped_weights(train: Training, top: Path) -> tuple[list[float], list[int]]:
    """Plays the node: it asks for a stop in each attempt's first step. Returns the saved steps too.

    Every third attempt has lost the job's files, and works at another path.
    """
    steps: list[int] = []
    resume: dict[str, str] = {}
    with register_optimizer_step_post_hook(lambda *_: signal.raise_signal(signal.SIGTERM)):
        for attempt in range(50):
            directory = top / str(attempt)
            directory.mkdir()
            work = top / f"work-{attempt // 3}"
            shutil.rmtree(top / f"work-{attempt // 3 - 1}", ignore_errors=True)
            work.mkdir(exist_ok=True)
            os.chdir(work)
            progress = top / f"progress-{attempt}"
            env = {"SLUICE_PROGRESS": str(progress), "SLUICE_CHECKPOINT_DIR": str(directory), **resume}
            with mock.patch.dict(os.environ, env), mock.patch.object(_ranks.Coordinator, "_exists", False):
                try:
                    got = weights(train)
                except SystemExit as leaving:
                    assert leaving.code == 75, leaving.code
                else:
                    assert json.loads(progress.read_text().splitlines()[-1])["finished"]
                    return got, steps
            report = json.loads(progress.read_text().splitlines()[-1])
            assert report["answer"] and report["parts"] == 1, report
            steps.append(report["step"])
            resume = {"SLUICE_RESUME_PATH": str(directory / report["path"])}
    raise AssertionError(f"the training never ends: {steps}")


def run_rank(train: Training, rank: int, directory: Path, env: dict[str, str], stop: bool) -> None:
    os.environ.update(env, RANK=str(rank), LOCAL_RANK=str(rank), WORLD_SIZE="2", LOCAL_WORLD_SIZE="2")
    os.environ.update(MASTER_ADDR="127.0.0.1", MASTER_PORT="0")
    dist.init_process_group("gloo", init_method=f"file://{directory}/store", rank=rank, world_size=2)
    if stop and rank == 1:
        register_optimizer_step_post_hook(lambda *_: signal.raise_signal(signal.SIGTERM))
    (directory / f"weights-{rank}").write_text(str(weights(train)))
    dist.barrier()


def run_ranks(train: Training, directory: Path, env: dict[str, str], stop: bool = False) -> list[int | None]:
    directory.mkdir()
    fork = multiprocessing.get_context("fork")
    ranks = [fork.Process(target=run_rank, args=(train, rank, directory, env, stop)) for rank in (0, 1)]
    for process in ranks:
        process.start()
    for process in ranks:
        process.join()
    return [process.exitcode for process in ranks]


class Agreement(unittest.TestCase):
    """Only rank 1 hears of the stop. These tests run first, before the frameworks have global state."""

    def check(self, train: Training) -> None:
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))

        def job(name: str) -> dict[str, str]:
            return {"SLUICE_PROGRESS": f"{top}/{name}.progress", "SLUICE_CHECKPOINT_DIR": f"{top}/{name}"}

        self.assertEqual(run_ranks(train, top / "undisturbed", {}), [0, 0])
        self.assertEqual(run_ranks(train, top / "first", job("first"), stop=True), [75, 75])
        lines = map(json.loads, (top / "first.progress").read_text().splitlines())
        saves = [line for line in lines if line.get("checkpoint")]
        got = sorted((save["step"], save["part"], save["parts"], save["answer"]) for save in saves)
        self.assertEqual(got, [(1, 0, 2, True), (1, 1, 2, True)])
        resume = {"SLUICE_RESUME_PATH": str(top / "first" / saves[0]["path"])}
        self.assertEqual(run_ranks(train, top / "second", job("second") | resume), [0, 0])
        self.assertEqual((top / "second/weights-0").read_text(), (top / "undisturbed/weights-0").read_text())

    def resume_alone(self, train: Training) -> list[dict[str, object]]:
        """Stops two ranks after a step, and resumes in one process. Returns what that has reported."""
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        env = {"SLUICE_PROGRESS": f"{top}/progress", "SLUICE_CHECKPOINT_DIR": f"{top}/first"}
        self.assertEqual(run_ranks(train, top / "first", env, stop=True), [75, 75])
        with mock.patch.dict(os.environ, env, SLUICE_RESUME_PATH=f"{top}/first/checkpoint-1"):
            alone = multiprocessing.get_context("fork").Process(target=weights, args=(train,))
            alone.start()
            alone.join()
        return [json.loads(line) for line in (top / "progress").read_text().splitlines()]

    def test_huggingface_keeps_its_steps_on_fewer_ranks(self) -> None:
        reports = self.resume_alone(lambda: with_huggingface(num_train_epochs=2))
        self.assertEqual(reports[-1], {"step": 6, "finished": True})

    def test_fsdp(self) -> None:
        self.check(lambda: plain(sharded=True))

    def test_huggingface(self) -> None:
        self.check(lambda: with_huggingface(max_steps=4))


class EveryStep(unittest.TestCase):
    def check(self, train: Training, want_steps: list[int]) -> None:
        with tempfile.TemporaryDirectory() as top, contextlib.chdir(top):
            want = weights(train)
            got, steps = stopped_weights(train, Path(top))
        self.assertEqual(steps, want_steps)
        self.assertEqual(got, want)

    def test_plain(self) -> None:
        self.check(lambda: plain(sharded=False), [1, 2, 3, 4, 5])

    def test_sharded(self) -> None:
        self.check(lambda: plain(sharded=True), [1, 2, 3, 4, 5])

    def test_lightning_epochs(self) -> None:
        self.check(lambda: with_lightning(max_epochs=3, accumulate_grad_batches=2), [1, 2, 3, 4, 5, 6, 7, 8])

    def test_lightning_workers(self) -> None:
        self.check(lambda: with_lightning(1, max_epochs=2, accumulate_grad_batches=2), [1, 2, 3, 4, 5])

    def test_lightning_steps(self) -> None:
        self.check(lambda: with_lightning(max_steps=10, val_check_interval=3), [1, 2, 4, 5, 6, 7, 8])

    def test_lightning_one_step_an_epoch(self) -> None:
        self.check(
            lambda: with_lightning(max_epochs=6, accumulate_grad_batches=6, limit_val_batches=0),
            [1, 2, 3, 4, 5],
        )

    def test_huggingface_epochs(self) -> None:
        options = {"num_train_epochs": 3, "gradient_accumulation_steps": 2, "eval_strategy": "epoch"}
        self.check(lambda: with_huggingface(**options), [1, 2, 3, 4, 5, 6, 7, 8])

    def test_huggingface_steps(self) -> None:
        options = {"max_steps": 8, "save_strategy": "no", "save_only_model": True}
        self.check(lambda: with_huggingface(**options), [1, 2, 3, 4, 5, 6, 7])

    def test_lightning_best_of_epochs(self) -> None:
        self.check(lambda: best_of_lightning(accumulate_grad_batches=2), list(range(1, 15)))

    def test_lightning_best_of_steps(self) -> None:
        self.check(lambda: best_of_lightning(val_check_interval=3), [1, 2, 4, 5, 6, 7, 8, 10, 11, 12, 13, 14])

    def test_huggingface_best_of_epochs(self) -> None:
        options = {"eval_strategy": "epoch", "save_strategy": "epoch"}
        self.check(lambda: best_of_huggingface(**options), list(range(1, 15)))

    def test_huggingface_only_the_best(self) -> None:
        options = {"eval_strategy": "steps", "eval_steps": 3, "save_strategy": "best"}
        self.check(lambda: best_of_huggingface(**options), list(range(1, 15)))

    def test_another_number_of_ranks_is_refused(self) -> None:
        def resume(train: Training, edit: Callable[[Path], object]) -> None:
            top = Path(self.enterContext(tempfile.TemporaryDirectory()))
            env = {"SLUICE_PROGRESS": f"{top}/progress", "SLUICE_CHECKPOINT_DIR": str(top)}
            with mock.patch.dict(os.environ, env), mock.patch.object(_ranks.Coordinator, "_exists", False):
                with register_optimizer_step_post_hook(lambda *_: signal.raise_signal(signal.SIGTERM)):
                    self.assertRaises(SystemExit, train)
                os.environ["SLUICE_RESUME_PATH"] = str(next(top.glob("*-1*")))
                edit(Path(os.environ["SLUICE_RESUME_PATH"]))
                _ranks.Coordinator._exists = False
                train()

        def add_rank(file: Path) -> None:
            state = torch.load(file, weights_only=False)
            torch.save(state | {"sluice": state["sluice"] * 2}, file)

        with self.assertRaisesRegex(RuntimeError, "of 2 ranks, and 1 would change"):
            resume(lambda: with_lightning(max_steps=4), add_rank)
        with (
            self.assertRaisesRegex(RuntimeError, "2 samples a step, which this Trainer cannot keep on 3"),
            mock.patch.object(sluice.huggingface, "_replicas", side_effect=[1, 3, 3]),
        ):
            resume(lambda: with_huggingface(max_steps=4), lambda _: None)

    def test_second_training_is_refused(self) -> None:
        with tempfile.TemporaryDirectory() as top:
            env = {"SLUICE_PROGRESS": f"{top}/progress", "SLUICE_CHECKPOINT_DIR": top}
            with mock.patch.dict(os.environ, env), mock.patch.object(_ranks.Coordinator, "_exists", False):
                plain(sharded=False)
                self.assertRaises(RuntimeError, plain, sharded=False)


if __name__ == "__main__":
    unittest.main(buffer=True)
