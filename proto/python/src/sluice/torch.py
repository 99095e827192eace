"""Safe stops for a training loop in plain PyTorch.

checkpointer = sluice.torch.Checkpointer(model=model, optimizer=optimizer)
for step in range(checkpointer.resume(), steps):
    loss = ...  # one step of training
    checkpointer.step(step + 1, steps, loss)
"""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any, Protocol, SupportsFloat

import torch

from sluice import _ranks
from sluice.checkpoint import in_job


class Stateful(Protocol):
    """A model, an optimizer, a scheduler, a data loader with state, or anything like them."""

    def state_dict(self) -> Any: ...

    def load_state_dict(self, state: Any, /) -> Any: ...


class Checkpointer:
    """Saves and restores the named objects and the random generators. Outside Sluice it does nothing.

    It saves at a stop and every `every` seconds. Rank 0 writes the models and optimizers. With
    `sharded`, which FSDP needs, all ranks write them through torch.distributed.checkpoint. Every
    rank keeps its own state of the other objects. Every rank must make the same calls.
    """

    def __init__(self, *, every: float = _ranks.EVERY, sharded: bool = False, **objects: Stateful) -> None:
        for name, value in objects.items():
            if not hasattr(value, "state_dict") or not hasattr(value, "load_state_dict"):
                raise TypeError(f"{name} cannot be saved: it needs state_dict() and load_state_dict()")
        kinds = (torch.nn.Module, torch.optim.Optimizer)
        self._common: dict[str, Any] = {k: v for k, v in objects.items() if isinstance(v, kinds)}
        self._own = {k: v for k, v in objects.items() if k not in self._common}
        self._sharded = sharded
        self._resumed = False
        self._coordinator = _ranks.Coordinator(every) if in_job() else None
        if self._coordinator and not sharded and any(map(_is_sharded, self._common.values())):
            raise ValueError("rank 0 holds only a shard of this model; pass sharded=True")

    def resume(self) -> int:
        """Loads the job's checkpoint, if it has one, and returns the number of finished steps."""
        self._resumed = True
        if not self._coordinator or not self._coordinator.job.resume_path:
            return 0
        path = Path(self._coordinator.job.resume_path)
        if self._sharded:
            _load_shards(self._common, path)
        else:
            state = torch.load(path / "state.pt", map_location="cpu", weights_only=False)
            for name, value in self._common.items():
                value.load_state_dict(state[name])

        ranks = torch.load(path / "ranks.pt", map_location="cpu", weights_only=False)
        if len(ranks) != _ranks.world_size():
            _ranks.say(f"the checkpoint is of {len(ranks)} ranks, and the job now has {_ranks.world_size()}")
        own = ranks[_ranks.rank() % len(ranks)]
        for name, value in self._own.items():
            value.load_state_dict(own["objects"][name])
        # A rank that the job did not have before must not repeat another's random numbers.
        if _ranks.rank() < len(ranks):
            _ranks.set_random_state(own["random"])
        return int(own["step"])

    def step(self, step: int, steps: int | None = None, loss: SupportsFloat | None = None) -> None:
        """Says that `step` of `steps` steps are finished. At a stop it saves and raises SystemExit."""
        if not self._resumed:
            raise RuntimeError("call resume() before the first step, or a stopped job would start anew")
        if not self._coordinator:
            return
        self._coordinator.step(step, steps, loss)
        if step == steps:
            # The job finishes even during a stop. This save protects it in what follows the loop.
            self._coordinator.action = _ranks.Action.SAVE
            self._save(self._coordinator, step)
            self._coordinator.job.finished(step)
        elif self._coordinator.action != _ranks.Action.TRAIN:
            self._save(self._coordinator, step)

    def _save(self, coordinator: _ranks.Coordinator, step: int) -> None:
        began = time.monotonic()
        path = coordinator.directory / f"step-{step}"
        objects = {name: value.state_dict() for name, value in self._own.items()}
        ranks = _ranks.gather({"step": step, "objects": objects, "random": _ranks.random_state()})
        first = _ranks.rank() == 0
        if first:
            path.mkdir(exist_ok=True)
            torch.save(ranks, path / "ranks.pt")
        if self._sharded:
            _save_shards(self._common, path)
        elif first:
            torch.save({name: value.state_dict() for name, value in self._common.items()}, path / "state.pt")
        coordinator.saved(step, path.name, began, wrote=first or self._sharded)
        coordinator.rotate(path.name)


def _is_sharded(value: Any) -> bool:
    if not isinstance(value, torch.nn.Module):
        return False
    wrapped = any(type(module).__name__ == "FullyShardedDataParallel" for module in value.modules())
    return wrapped or any(type(weights).__name__ == "DTensor" for weights in value.parameters())


def _model_of(optimizer: Any, objects: dict[str, Any]) -> Any:
    wanted = {id(weights) for group in optimizer.param_groups for weights in group["params"]}
    for value in objects.values():
        if isinstance(value, torch.nn.Module) and wanted <= set(map(id, value.parameters())):
            return value
    raise ValueError("with sharded=True, pass the model that holds all parameters of each optimizer")


# torch.distributed.checkpoint takes seconds to import, so only sharded jobs import it.


def _shards(objects: dict[str, Any]) -> dict[str, Any]:
    from torch.distributed.checkpoint.state_dict import get_model_state_dict, get_optimizer_state_dict

    state = {}
    for name, value in objects.items():
        if isinstance(value, torch.nn.Module):
            state[name] = get_model_state_dict(value)
        else:
            state[name] = get_optimizer_state_dict(_model_of(value, objects), value)
    return state


def _save_shards(objects: dict[str, Any], path: Path) -> None:
    from torch.distributed.checkpoint import save

    save(_shards(objects), checkpoint_id=path)


def _load_shards(objects: dict[str, Any], path: Path) -> None:
    from torch.distributed.checkpoint import load
    from torch.distributed.checkpoint.state_dict import set_model_state_dict, set_optimizer_state_dict

    state = _shards(objects)
    load(state, checkpoint_id=path)
    for name, value in objects.items():
        if isinstance(value, torch.nn.Module):
            set_model_state_dict(value, state[name])
        else:
            set_optimizer_state_dict(_model_of(value, objects), value, state[name])
