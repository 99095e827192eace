"""Overfits, so that an early model is the best, and early stopping ends the training."""

import lightning
import torch
from lightning.pytorch.callbacks import EarlyStopping, ModelCheckpoint
from torch.utils.data import DataLoader

import sluice.lightning


class Model(lightning.LightningModule):
    def __init__(self) -> None:
        super().__init__()
        self.layers = torch.nn.Sequential(torch.nn.Dropout(0.1), torch.nn.Linear(4, 1))
        torch.nn.init.zeros_(self.layers[1].weight)

    def training_step(self, x: torch.Tensor) -> torch.Tensor:
        return (self.layers(x) - x.sum(1, keepdim=True)).pow(2).mean()

    def validation_step(self, x: torch.Tensor) -> None:
        self.log("loss", (self.layers(x) - 0.2 * x.sum(1, keepdim=True)).pow(2).mean())

    def configure_optimizers(self) -> torch.optim.Optimizer:
        return torch.optim.AdamW(self.parameters(), lr=0.05)


lightning.seed_everything(0)
data, keeper = torch.randn(32, 4), ModelCheckpoint(monitor="loss")
callbacks = [keeper, EarlyStopping("loss", patience=40)]
trainer = lightning.Trainer(accelerator="cpu", max_epochs=100, callbacks=callbacks, enable_progress_bar=False)
sluice.lightning.attach(trainer)
trainer.fit(Model(), DataLoader(data, batch_size=8, shuffle=True), DataLoader(data, batch_size=32))

best = torch.load(keeper.best_model_path)
weights = torch.nn.utils.parameters_to_vector(best["state_dict"].values()).tolist()
assert best["global_step"] < trainer.global_step < 400
print("weights", [best["global_step"], trainer.global_step, *weights], flush=True)
