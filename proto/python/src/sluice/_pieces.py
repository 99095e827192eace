"""Cuts a folder's archive into the pieces of the store, by the rules of `sluice data upload`."""

from __future__ import annotations

import hashlib
import struct
from collections.abc import Container, Iterator
from pathlib import Path

from sluice import _archive, _tar

ENTRY = struct.Struct(">QI32s")
"""A piece in a manifest: its upload, size and SHA-256."""

_MAX_SIZE = 8 << 20
_FINE_SIZE = 512 << 10
_FINE_COUNT = 4096


def missing(folder: Path, stored: Container[bytes]) -> int:
    """Returns the bytes of a folder's pieces whose digests the store lacks, with their manifest."""
    sizes = {hashlib.sha256(piece).digest(): len(piece) for piece in cut(folder)}
    return sum(length for digest, length in sizes.items() if digest not in stored) + len(sizes) * ENTRY.size


def cut(folder: Path) -> Iterator[bytes]:
    """Yields the pieces of a folder's tar archive. A changed file moves no cut at another."""
    piece = bytearray()
    count = 0
    for item in _archive.pack(folder):
        begins = False
        if isinstance(item, bytes):
            piece += item
        else:
            draw = int.from_bytes(hashlib.sha256(item.name).digest()[:4], "big")
            begins = draw % (_FINE_SIZE if count < _FINE_COUNT else _MAX_SIZE) < item.size + _tar.BLOCK
        while len(piece) >= _MAX_SIZE or (begins and piece):
            yield bytes(piece[:_MAX_SIZE])
            del piece[:_MAX_SIZE]
            count += 1
    if piece:
        yield bytes(piece)
