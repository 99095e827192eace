"""Importing this slows a training down while the file $PACE exists, so that stops find it running."""

import os
import time

from torch.optim.optimizer import register_optimizer_step_post_hook


def wait(*_: object) -> None:
    if os.path.exists(os.environ.get("PACE", "")):
        time.sleep(0.5)


register_optimizer_step_post_hook(wait)
