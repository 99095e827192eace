"""The client reads the command line's config.yaml. test/e2e has a real login."""

from pathlib import Path

import pytest

import sluice

FILES = [
    "current: s1:7\ncontexts:\n  b:\n    addr: no\n  s1:7:\n    addr: s1:7,s2 # note\n    tokenFile: TOKEN",
    "---\n# note\ncontexts:\r\n  a: {addr: 's1:7, s2', tokenFile: TOKEN}\r\n  b: {}\ncurrent: a\n",
    '{"current":"a","contexts":{"b":{"addr":"no"},"a":{"addr":"s1:7","tokenFile":"TOKEN"}}}',
]


@pytest.mark.parametrize("text", FILES)
def test_a_context_names_servers_and_token(
    text: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("URL", "ADDR", "TOKEN", "TOKEN_FILE", "CACERT", "CONTEXT"):
        monkeypatch.delenv("SLUICE_" + name, raising=False)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    (tmp_path / "my token").write_text("secret\n")
    (tmp_path / "sluice").mkdir()
    (tmp_path / "sluice/config.yaml").write_text(text.replace("TOKEN", str(tmp_path / "my token")))
    client = sluice.Client()
    assert (client.url, client._token) == ("https://s1:7", "secret")
    assert sluice.Client("http://127.0.0.1:1")._token == ""
    assert sluice.Client(token="own").url == "http://127.0.0.1:7080"
    monkeypatch.setenv("SLUICE_CONTEXT", "absent")
    with pytest.raises(ValueError, match="no context 'absent'"):
        sluice.Client()
