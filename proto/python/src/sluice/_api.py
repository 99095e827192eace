"""The answers and paths of the REST interface that client.py and files.py share."""

from __future__ import annotations

import urllib.parse
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any


class Error(Exception):
    """A failed call. Programs branch on `kind`, such as "not_found"; `text` and `next` are for people."""

    def __init__(self, kind: str, text: str, next: str = "", retry_after: float = 0) -> None:
        super().__init__(kind, text, next, retry_after)
        self.kind = kind
        self.text = text
        self.next = next
        self.retry_after = retry_after

    def __str__(self) -> str:
        return f"{self.text} (next: {self.next})" if self.next else self.text


@dataclass(frozen=True)
class JobStatus:
    """A job at one moment. Judge it by its phase, as a cancelled job can have exit code 0."""

    id: str
    phase: str
    exit_code: int
    fields: dict[str, Any] = field(repr=False)
    """The server's whole answer."""

    @property
    def ended(self) -> bool:
        return self.phase in ("succeeded", "failed", "cancelled")

    @property
    def nodes(self) -> list[str]:
        """The nodes of the newest attempt, by rank."""
        return _nodes(self.fields["attempts"][-1]) if self.fields["attempts"] else []


# Tracebacks and pickles name the public module, which every version of the package has.
Error.__module__ = JobStatus.__module__ = "sluice.client"


def _nodes(attempt: Mapping[str, Any]) -> list[str]:
    return list(dict.fromkeys(device.partition("/")[0] for device in attempt["devices"]))


def _job_path(job: str) -> str:
    return "jobs/" + urllib.parse.quote(str(job), safe="")


def _server_error(error: Mapping[str, str], retry_after: float = 0) -> Error:
    return Error(error["kind"], error["text"], error.get("next", ""), retry_after)
