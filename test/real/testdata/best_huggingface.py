"""Overfits, so that an early model is the best, and early stopping ends the training."""

import torch
from transformers import EarlyStoppingCallback, Trainer, TrainingArguments, set_seed

import sluice.huggingface


class Model(torch.nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.layers = torch.nn.Sequential(torch.nn.Dropout(0.1), torch.nn.Linear(4, 1))
        torch.nn.init.zeros_(self.layers[1].weight)

    def forward(self, x: torch.Tensor, labels: torch.Tensor) -> dict[str, torch.Tensor]:
        return {"loss": (self.layers(x)[:, 0] - labels).pow(2).mean()}


set_seed(0)
model, data = Model(), torch.randn(32, 4)
args = TrainingArguments(
    "model",
    num_train_epochs=100,
    learning_rate=0.05,
    eval_strategy="epoch",
    save_strategy="epoch",
    save_total_limit=1,
    load_best_model_at_end=True,
    use_cpu=True,
    disable_tqdm=True,
)
trainer = Trainer(
    model=model,
    args=args,
    train_dataset=[{"x": x, "labels": x.sum()} for x in data],
    eval_dataset=[{"x": x, "labels": 0.2 * x.sum()} for x in data],
    callbacks=[EarlyStoppingCallback(40)],
)
sluice.huggingface.attach(trainer)
trainer.train()

state, weights = trainer.state, torch.nn.utils.parameters_to_vector(model.parameters()).tolist()
assert state.best_global_step < state.global_step < 400
print("weights", [state.best_global_step, state.global_step, *weights], flush=True)
