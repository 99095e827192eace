"""What the clients' scripts share: each step is a line on standard output."""

import subprocess
import time
from typing import Callable, TypeVar

T = TypeVar("T")


def expect(step: str, want: object, got: object) -> None:
    """Ends the script unless a step gave what it has to."""
    if got != want:
        raise SystemExit(f"{step}: got {got!r}, want {want!r}")
    print("ok:", step, flush=True)


def until(get: Callable[[], T], reached: Callable[[T], object], seconds: float = 600) -> T:
    """Asks until the answer will do, and returns the last one."""
    end = time.monotonic() + seconds
    while True:
        got = get()
        if reached(got) or time.monotonic() > end:
            return got
        time.sleep(0.5)


def records(*options: str) -> list[str]:
    """The states of jobs by their records, for clients that do not tell them."""
    out = subprocess.run(["sacct", "-X", "-n", "-P", "-o", "State", *options], check=True, stdout=subprocess.PIPE, text=True)
    return out.stdout.split()
