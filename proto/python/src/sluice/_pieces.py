"""Cuts a folder's archive into the pieces of the store, by the rules of `sluice data upload`."""

from __future__ import annotations

import hashlib
import os
import struct
import tarfile
from collections.abc import Container, Iterator
from pathlib import Path

ENTRY = struct.Struct(">QI32s")
"""A piece in a manifest: its upload, size and SHA-256."""

_MAX_SIZE = 8 << 20
_FINE_SIZE = 512 << 10
_FINE_COUNT = 4096
_BLOCK = 512


def size(folder: Path) -> int:
    """Returns the bytes of a folder's files."""
    return sum(header.size for header, _ in _entries(folder, folder))


def missing(folder: Path, stored: Container[bytes]) -> int:
    """Returns the bytes of a folder's pieces whose digests the store lacks, with their manifest."""
    sizes = {hashlib.sha256(piece).digest(): len(piece) for piece in cut(folder)}
    return sum(length for digest, length in sizes.items() if digest not in stored) + len(sizes) * ENTRY.size


def cut(folder: Path) -> Iterator[bytes]:
    """Yields the pieces of a folder's tar archive. A changed file moves no cut at another."""
    piece = bytearray()
    count = 0
    for item in _archive(folder):
        begins = False
        if isinstance(item, bytes):
            piece += item
        else:
            draw = int.from_bytes(hashlib.sha256(os.fsencode(item.name)).digest()[:4], "big")
            begins = draw % (_FINE_SIZE if count < _FINE_COUNT else _MAX_SIZE) < item.size + _BLOCK
        while len(piece) >= _MAX_SIZE or (begins and piece):
            yield bytes(piece[:_MAX_SIZE])
            del piece[:_MAX_SIZE]
            count += 1
    if piece:
        yield bytes(piece)


def _archive(folder: Path) -> Iterator[bytes | tarfile.TarInfo]:
    """Yields the archive's bytes, and each file's description before its content."""
    for header, path in _entries(folder, folder):
        yield _encode(header)
        if not header.isfile():
            continue
        yield header
        with path.open("rb") as file:
            before = path.stat().st_mtime_ns
            while chunk := file.read(1 << 20):
                yield chunk
            if file.tell() != header.size or path.stat().st_mtime_ns != before:
                raise ValueError(f"{path} changed while it was read; upload again")
        yield bytes(-header.size % _BLOCK)
    yield bytes(2 * _BLOCK)


def _encode(header: tarfile.TarInfo) -> bytes:
    """Writes a header as Go does: without a slash after a folder's name, and with device numbers."""
    kind, header.type = header.type, tarfile.REGTYPE
    blocks = header.tobuf(tarfile.PAX_FORMAT, "utf-8")
    header.type = kind
    last = bytearray(blocks[-_BLOCK:])
    last[156:157] = kind
    last[329:345] = b"0000000\0" * 2
    last[148:156] = b" " * 8  # The checksum counts its own place as spaces.
    last[148:155] = b"%06o\0" % sum(last)
    return blocks[:-_BLOCK] + bytes(last)


def _entries(folder: Path, path: Path) -> Iterator[tuple[tarfile.TarInfo, Path]]:
    header = tarfile.TarInfo(path.relative_to(folder).as_posix())
    header.mode = 0o755
    if path.is_symlink():
        target = path.resolve(strict=True)
        if target.is_relative_to(folder):
            header.type = tarfile.SYMTYPE
            header.linkname = Path(os.path.relpath(target, path.parent)).as_posix()
            yield header, path
            return
        if path.readlink().is_absolute() or not target.is_file():
            raise ValueError(f"the link {path} leads to nothing in the folder; replace or remove it")
    if path.is_dir():
        header.type = tarfile.DIRTYPE
        yield header, path
        for name in sorted(entry.name for entry in path.iterdir()):
            yield from _entries(folder, path / name)
    elif path.is_file():
        status = path.stat()
        header.size, header.mode = status.st_size, 0o755 if status.st_mode & 0o100 else 0o644
        yield header, path
