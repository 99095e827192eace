"""Trains with Lightning or Hugging Face as their manuals do, and knows nothing of Sluice. The first rank saves the model."""
import os
import sys
import time
from pathlib import Path

import torch

EPOCHS = 11
rows = [torch.tensor([float(n) for n in file.read_text().split()]) for file in sorted(Path("data/rows").glob("?"))]
Path("data/rows/index.cache").write_text("a loader's cache")


def begin(epoch: int) -> None:
    print(f"rank {os.environ['RANK']} begins epoch {epoch}.", flush=True)
    while epoch >= int(Path("/srv/epochs").read_text() or 0):  # The test sets the pace.
        time.sleep(0.1)


def train_lightning() -> None:
    import lightning
    from lightning.pytorch.callbacks import ModelCheckpoint

    class Model(lightning.LightningModule):
        def __init__(self) -> None:
            super().__init__()
            self.layer = torch.nn.Linear(4, 1)

        def on_train_epoch_start(self) -> None:
            begin(self.current_epoch)

        def training_step(self, batch: torch.Tensor) -> torch.Tensor:
            return self.layer(batch).square().mean()

        def configure_optimizers(self) -> torch.optim.Optimizer:
            return torch.optim.SGD(self.parameters(), lr=0.001)

    saver = ModelCheckpoint("out", "{epoch}", save_last=True, save_top_k=-1)
    trainer = lightning.Trainer(
        accelerator="cpu", strategy="ddp", num_nodes=2, max_epochs=EPOCHS, callbacks=[saver], enable_progress_bar=False
    )
    trainer.fit(Model(), torch.utils.data.DataLoader(rows, batch_size=4), ckpt_path="last")


def train_huggingface() -> None:
    os.environ["ACCELERATE_TORCH_DEVICE"] = "cpu"  # PyTorch cannot load a checkpoint to Accelerate's "cpu:0".
    from transformers import Trainer, TrainerCallback, TrainingArguments
    from transformers.trainer_utils import get_last_checkpoint

    class Model(torch.nn.Linear):
        def forward(self, x: torch.Tensor) -> dict[str, torch.Tensor]:
            return {"loss": super().forward(x).square().mean()}

    class Pace(TrainerCallback):
        def on_epoch_begin(self, args, state, control, **kwargs) -> None:
            begin(state.global_step)

    args = TrainingArguments(
        "out", num_train_epochs=EPOCHS, save_strategy="epoch", save_total_limit=3, use_cpu=True, disable_tqdm=True
    )
    trainer = Trainer(model=Model(4, 1), args=args, train_dataset=[{"x": x} for x in rows], callbacks=[Pace()])
    trainer.train(resume_from_checkpoint=get_last_checkpoint("out") if Path("out").is_dir() else None)


{"lightning": train_lightning, "huggingface": train_huggingface}[sys.argv[1]]()
