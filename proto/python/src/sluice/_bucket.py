"""Puts the pieces of one upload into a bucket, by the rules of Go's package transfer."""

from __future__ import annotations

import base64
import hashlib
import http.client
import re
import socket
import ssl
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from sluice._api import Error

_PUT_SECONDS = 600
_FIRST_CONTACT_SECONDS = 10
_PASSING_STATUSES = (408, 409, 429, 500, 502, 503, 504)
_PASSING_CODES = ("RequestTimeout", "IncompleteBody", "BadDigest", "ExpiredToken")


class Bucket:
    """Object Lock demands an MD5, which is slow, so only the puts after the first failure carry one."""

    def __init__(self, tls: ssl.SSLContext | None, pause_or_raise: Callable[[Error, float], None]) -> None:
        self._tls = tls
        self._pause_or_raise = pause_or_raise
        self._sends_md5 = False
        self._reached = False

    def put(self, piece: bytes, sign: Callable[..., dict[str, Any]]) -> None:
        """Stores a piece. `sign` asks a server for its link."""
        began = time.monotonic()
        while True:
            headers = {"Content-Type": "application/octet-stream"}
            if self._sends_md5:
                digest = hashlib.md5(piece, usedforsecurity=False).digest()
                headers["Content-MD5"] = base64.b64encode(digest).decode()
            link = sign(md5=headers["Content-MD5"]) if self._sends_md5 else sign()
            signs_md5 = link.get("signs_md5", False)  # An older server refuses the field.
            request = urllib.request.Request(link["url"], piece, headers, method="PUT")
            try:
                self._reach(request)
                with urllib.request.urlopen(request, timeout=_PUT_SECONDS, context=self._tls):
                    return
            except urllib.error.HTTPError as refusal:
                reason = _reason(refusal)
                cause = f"it answers {refusal.code} {reason}"
                step = "have an admin check the bucket's room and rules, its key, and any proxy before it"
                passes = refusal.code in _PASSING_STATUSES or reason.startswith(_PASSING_CODES)
                hopeless = not passes and self._sends_md5 == signs_md5
            except (OSError, http.client.HTTPException) as failure:
                cause, step = str(failure), "check that this machine reaches the bucket, and trusts its CA"
                untrusted = isinstance(getattr(failure, "reason", None), ssl.SSLCertVerificationError)
                absent = not self._reached and time.monotonic() - began >= _FIRST_CONTACT_SECONDS
                hopeless = untrusted or absent
            error = Error("unavailable", f"the bucket at {request.host}: {cause}", step)
            if hopeless:
                raise error
            self._sends_md5 = signs_md5
            self._pause_or_raise(error, began)

    def _reach(self, request: urllib.request.Request) -> None:
        """Tries the route once, as urllib has a single timeout for the connection and a whole piece."""
        by_proxy = request.type in urllib.request.getproxies() and not urllib.request.proxy_bypass(
            request.host
        )
        if not self._reached and not by_proxy:
            url = urllib.parse.urlsplit(request.full_url)
            port = url.port or (443 if url.scheme == "https" else 80)
            socket.create_connection((url.hostname, port), _FIRST_CONTACT_SECONDS).close()
        self._reached = True


def _reason(refusal: urllib.error.HTTPError) -> str:
    """Returns the bucket's code and message. The answer's other fields may repeat the signature."""
    body = ""
    with refusal, suppress(OSError, http.client.HTTPException):
        body = refusal.read(16 << 10).decode(errors="replace")
    return " ".join(re.findall(r"<(?:Code|Message)>([^<]{1,300})", body)) or str(refusal.reason)
