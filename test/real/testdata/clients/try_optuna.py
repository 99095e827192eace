"""Optuna: the indices of an array share one study in a journal file."""

import subprocess
import sys
from pathlib import Path

import optuna
from optuna.storages.journal import JournalFileBackend

from steps import expect

WORKER = """
import os, optuna
from optuna.storages.journal import JournalFileBackend

def objective(trial):
    trial.set_user_attr("index", os.environ["SLURM_ARRAY_TASK_ID"])
    return (trial.suggest_float("x", -10, 10) - 2) ** 2

storage = optuna.storages.JournalStorage(JournalFileBackend("journal.log"))
optuna.load_study(study_name="try", storage=storage).optimize(objective, n_trials=4)
"""

Path("worker.py").write_text(WORKER)
study = optuna.create_study(study_name="try", storage=optuna.storages.JournalStorage(JournalFileBackend("journal.log")))
done = subprocess.run(["sbatch", "--wait", "--array=0-2", "--gpus=1", "--wrap", f"{sys.executable} worker.py"], stdout=sys.stderr)
expect("an array of workers ends well", 0, done.returncode)
expect("each has added its trials", sorted("012" * 4), sorted(trial.user_attrs["index"] for trial in study.trials))
