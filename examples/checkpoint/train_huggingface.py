"""A Hugging Face Trainer that survives stops. It trains a tiny GPT-2 on processors.

torchrun train_huggingface.py
"""

import torch
from transformers import GPT2Config, GPT2LMHeadModel, Trainer, TrainingArguments, set_seed

import sluice.huggingface

set_seed(0)
config = GPT2Config(
    vocab_size=32, n_positions=8, n_embd=8, n_layer=1, n_head=1, bos_token_id=0, eos_token_id=0
)
model = GPT2LMHeadModel(config)
data = [{"input_ids": tokens, "labels": tokens} for tokens in torch.randint(32, (200, 8))]
args = TrainingArguments(
    "model", max_steps=150, per_device_train_batch_size=4, use_cpu=True, disable_tqdm=True
)

trainer = Trainer(model=model, args=args, train_dataset=data)
sluice.huggingface.attach(trainer)
trainer.train()
trainer.save_model()

print("weights", torch.nn.utils.parameters_to_vector(model.parameters()).tolist(), flush=True)
