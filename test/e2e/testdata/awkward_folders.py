"""Makes folders on which two tar writers may differ. It uploads each, and prints NAME@VERSION."""

import os
from pathlib import Path

import sluice


def write(name, data=b"x"):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_bytes(data)


for name in ["café/1.jpg", "猫/犬", "a b", "a\nb", "a-b", "a/b", "Z", "\U0001f600", "\uff5e", os.fsdecode(b"\xff\xfe")]:
    write("names/" + name)
for n in [*range(84, 103), *range(152, 158), 250]:
    for name in ["f" * n, "d" * n + "/file", "d" * n + "/" + "f" * 100, "d" * n + "/" + "f" * 101, "e" * n + "/é/é/x", "é" + "g" * n]:
        write("names/" + name)
write("names/empty", b"")
write("names/run", b"#!/bin/sh")
os.chmod("names/run", 0o700)
os.mkdir("names/nothing")
os.mkfifo("names/pipe")

write("single", bytes(range(256)) * 40_000)
long = "d" * 99 + "/é"
for name in ["links/a/file", "links/" + long, "split/own"]:
    write(name)
targets = ["./a//file", "a/../a/file", "a/", ".", "0", long, os.path.abspath("links/a"), "../single", "7", "../links/a/file", "2/file"]
for i, target in enumerate(targets):
    os.symlink(target, f"links/{i}")
for i, target in enumerate([os.path.abspath("single"), os.path.abspath("links"), "../names", "2/run"]):
    os.symlink(target, f"split/{i}")
os.symlink("links", "alias")

for name, offsets in {"all": [], "start": [1 << 20], "d" * 99 + "/between": [0, 1 << 22]}.items():
    write("holes/" + name, b"")
    with open("holes/" + name, "wb") as file:
        for offset in offsets:
            file.seek(offset)
            file.write(b"data")
        file.truncate(1 << 24)

client = sluice.Client()
for name in ["names", "single", "links", "split", "alias", "holes"]:
    print(client.upload_data(name, name))
