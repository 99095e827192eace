"""A Lightning Trainer that survives stops. It trains a tiny model on processors.

python train_lightning.py
"""

import os

import lightning
import torch

import sluice.lightning


class Model(lightning.LightningModule):
    def __init__(self) -> None:
        super().__init__()
        self.layers = torch.nn.Sequential(
            torch.nn.Linear(8, 16), torch.nn.Dropout(0.1), torch.nn.Linear(16, 1)
        )

    def training_step(self, x: torch.Tensor) -> torch.Tensor:
        return (self.layers(x) - x.sum(1, keepdim=True)).pow(2).mean()

    def configure_optimizers(self) -> torch.optim.Optimizer:
        return torch.optim.AdamW(self.parameters(), lr=0.01)


lightning.seed_everything(0)
model = Model()
loader = torch.utils.data.DataLoader(torch.randn(200, 8), batch_size=4, shuffle=True)
nodes = int(os.environ.get("NNODES", os.environ.get("SLURM_NNODES", "1")))
devices = int(os.environ.get("GPUS_PER_NODE", os.environ.get("SLURM_NTASKS_PER_NODE", "1")))

trainer = lightning.Trainer(
    accelerator="cpu",
    strategy="ddp",
    num_nodes=nodes,
    devices=devices,
    max_steps=150,
    enable_progress_bar=False,
)
sluice.lightning.attach(trainer)
trainer.fit(model, loader)

print("weights", torch.nn.utils.parameters_to_vector(model.parameters()).tolist(), flush=True)
