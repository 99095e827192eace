"""Writes tar headers byte for byte as Go does, since a set's version is the digest of its archive."""

from __future__ import annotations

import posixpath

BLOCK = 512
FILE, LINK, FOLDER, _PAX = b"0", b"2", b"5", b"x"

_NAME = 100
_PREFIX = 155
_MAX_SIZE = 8**11 - 1


def header(kind: bytes, name: bytes, mode: int, size: int = 0, link: bytes = b"", length: int = 0) -> bytes:
    """Returns the blocks before an entry's content. Only a file with holes has a `length`."""
    records = {}
    if length:
        records[b"SLUICE.size"] = b"%d" % length
    if not _fits(link):
        records[b"linkpath"] = link
    if size > _MAX_SIZE:
        records[b"size"], size = b"%d" % size, 0
    if not _fits(name):
        slash = name.rfind(b"/", 0, _PREFIX + 1)
        if not records and name.isascii() and slash > 0 and _fits(name[slash + 1 :]):
            return _block(kind, name[slash + 1 :], mode, size, link, prefix=name[:slash])
        records[b"path"] = name
    return _extension(name, records) + _block(kind, _ascii(name), mode, size, _ascii(link))


def padding(size: int) -> bytes:
    """Fills the last block of a content."""
    return bytes(-size % BLOCK)


def _fits(text: bytes) -> bool:
    return text.isascii() and len(text) <= _NAME


def _ascii(text: bytes) -> bytes:
    return text.decode("ascii", "ignore").encode()


def _extension(name: bytes, records: dict[bytes, bytes]) -> bytes:
    if not records:
        return b""
    data = b""
    for key, value in sorted(records.items()):
        line = b" %s=%s\n" % (key, value)
        digits = len(str(len(line) + len(str(len(line)))))  # A line's length counts its own digits.
        data += b"%d%s" % (len(line) + digits, line)
    folder, base = posixpath.split(name)
    own = _ascii(posixpath.join(folder, b"PaxHeaders.0", base))[:_NAME].rstrip(b"/")
    return _block(_PAX, own, 0, len(data), b"") + data + padding(len(data))


def _field(text: bytes) -> bytes:
    field = bytearray(text[:_NAME].ljust(_NAME, b"\0"))
    if len(text) > _NAME and field.endswith(b"/"):  # A cut name must not look like a folder's.
        field[len(field.rstrip(b"/"))] = 0
    return bytes(field)


def _block(kind: bytes, name: bytes, mode: int, size: int, link: bytes, prefix: bytes = b"") -> bytes:
    before = _field(name) + b"%07o\0%07o\0%07o\0%011o\0%011o\0" % (mode, 0, 0, size, 0)
    devices = bytes(16) if kind == _PAX else b"0000000\0" * 2
    after = kind + _field(link) + b"ustar\x0000" + bytes(64) + devices + prefix
    checksum = sum(before + b" " * 8 + after)  # It counts its own place as spaces.
    return (before + b"%06o\0 " % checksum + after).ljust(BLOCK, b"\0")
