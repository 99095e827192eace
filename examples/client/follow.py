#!/usr/bin/env python3
"""Submits a job, follows it to its end and reads what it cost. Needs nothing but Python 3.8.

    SLUICE_URL=http://127.0.0.1:7080 SLUICE_TOKEN=... ./follow.py job.yaml

The address is that of the page. Every call is described in /api/openapi.json.
"""

import base64
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

URL = os.environ.get("SLUICE_URL", "http://127.0.0.1:7080").rstrip("/")
TOKEN = os.environ.get("SLUICE_TOKEN", "")
PATIENCE = 120  # seconds for which servers may be away


class Refused(Exception):
    """An error of the server: kind is for programs, text and next are for people."""

    def __init__(self, error, passes, wait=0):
        super().__init__(error.get("text", "") + (f" (next: {error['next']})" if error.get("next") else ""))
        self.kind = error.get("kind", "")
        self.passes = passes  # asking again may help
        self.wait = wait  # seconds, as Retry-After says


# A connection can break before, between or within lines, and half a line is no JSON.
TROUBLE = (Refused, OSError, http.client.HTTPException, json.JSONDecodeError)


def call(path, body=None, **query):
    """Opens a call. A list gives a parameter several values."""
    url = f"{URL}/api/v1/{path}?{urllib.parse.urlencode(query, doseq=True)}"
    request = urllib.request.Request(url, data=body, headers={"Authorization": "Bearer " + TOKEN})
    try:
        return urllib.request.urlopen(request, timeout=60)
    except urllib.error.HTTPError as e:
        try:
            error = json.load(e)["error"]
        except (ValueError, KeyError, TypeError):
            error = {"text": f"{url} answers {e.code}"}
        after = e.headers.get("Retry-After", "")
        raise Refused(error, e.code in (429, 502, 503, 504), int(after) if after.isdigit() else 0) from None


def bear(trouble, since):
    """Waits before the next try. Raises trouble that does not pass, or has lasted too long."""
    if not getattr(trouble, "passes", True) or time.monotonic() - since > PATIENCE:
        raise trouble
    time.sleep(getattr(trouble, "wait", 0) or 0.5)


def ask(path, body=None, **query):
    """Reads an answer. While the servers are away or busy, it asks again."""
    since = time.monotonic()
    while True:
        try:
            with call(path, body, **query) as answer:
                return json.load(answer)
        except TROUBLE as e:
            bear(e, since)


def pieces(job, attempt):
    """Yields what an attempt writes. Only a line with `end` ends the log: Python takes a broken
    connection for the end of an answer, so without that line it goes on behind the last byte."""
    offset = 0
    while True:
        try:
            with call(f"jobs/{job}/logs", attempt=attempt, offset=offset, follow="true") as lines:
                for line in lines:
                    message = json.loads(line)
                    if "error" in message:
                        raise Refused(message["error"], message["error"]["kind"] in ("unavailable", "not_leader", "exhausted"))
                    if message["result"]["end"]:
                        return
                    piece = base64.b64decode(message["result"]["data"])
                    if message["result"]["offset"] > offset:
                        print(f"[{message['result']['offset'] - offset} bytes of the log were not kept]", file=sys.stderr)
                    offset = message["result"]["offset"] + len(piece)
                    yield piece
            raise ConnectionError("the log broke off")
        except TROUBLE as e:
            bear(e, time.monotonic())
            ask(f"jobs/{job}")  # a job may be silent for hours; this gives up only where the servers stay away


def main():
    if len(sys.argv) != 2:
        sys.exit("usage: follow.py JOB.yaml")
    with open(sys.argv[1], "rb") as f:
        document = f.read()
    # Repeats with the same request_id are one submission, so that a lost answer does no harm.
    job = ask("jobs", document, file=sys.argv[1], request_id=uuid.uuid4().hex)["id"]
    print(f"job {job}", file=sys.stderr)

    attempt = 1
    while True:
        now = ask(f"jobs/{job}")
        if len(now["attempts"]) >= attempt and now["attempts"][attempt - 1]["started_ms"]:
            for piece in pieces(job, attempt):
                sys.stdout.buffer.write(piece)
                sys.stdout.buffer.flush()
            attempt += 1
        elif len(now["attempts"]) > attempt:
            attempt += 1  # it ended before it began
        elif now["ended_ms"]:
            break
        else:
            time.sleep(1)
    print(f"{now['phase']} with exit code {now['exit_code']}", file=sys.stderr)

    # The newest hour is in no book yet: `spent` counts it, too.
    listed = ask("jobs", ids=job, all="true", spent="true")
    spent = listed["jobs"][0]["spent"] or {}
    print(f"paid {spent.get('bid_micro', 0) / 1e6:.4f} {listed['currency']} for {spent.get('device_ms', 0) / 3.6e6:.2f} device-hours", file=sys.stderr)

    today = time.strftime("%Y-%m-%d", time.gmtime(listed["market_ms"] / 1000))
    books = ask("books", **{"from": today, "to": today, "by": "tenant"})
    for row in books["rows"]:
        print(f"{today} {row['keys']['tenant'] or 'nobody'}: net {row['net'] / 1e6:.4f} {books['currency']}", file=sys.stderr)
    sys.exit(0 if now["phase"] == "succeeded" else 1)


if __name__ == "__main__":
    try:
        main()
    except TROUBLE as failure:
        sys.exit(f"follow.py: {failure}")
