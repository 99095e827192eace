"""batchspawner: a JupyterHub whose users' servers are jobs."""

import getpass
import http.cookiejar
import json
import os
import socket
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from steps import end, records, told, until


def free() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return int(s.getsockname()[1])


USER, PLACE = getpass.getuser(), os.getcwd()
SITE, HUB, PROXY = free(), free(), free()
Path("jupyterhub_config.py").write_text(f"""
import batchspawner, sys
c.JupyterHub.bind_url = "http://127.0.0.1:{SITE}"
c.JupyterHub.hub_bind_url = "http://127.0.0.1:{HUB}"
c.ConfigurableHTTPProxy.api_url = "http://127.0.0.1:{PROXY}"
c.JupyterHub.authenticator_class = "dummy"
c.Authenticator.allowed_users = {{"{USER}"}}
c.JupyterHub.spawner_class = "batchspawner.SlurmSpawner"
c.JupyterHub.services = [dict(name="try", api_token="try-token")]
c.JupyterHub.load_roles = [dict(name="try", scopes=["admin:users", "admin:servers"], services=["try"])]
c.SlurmSpawner.exec_prefix = ""
c.SlurmSpawner.batchspawner_singleuser_cmd = sys.executable + " -m batchspawner.singleuser"
c.SlurmSpawner.cmd = ["jupyterhub-singleuser"]
c.SlurmSpawner.args = ["--allow-root"]
c.Spawner.notebook_dir = "{PLACE}"
c.Spawner.env_keep.extend(["PATH", "SLUICE_ADDR", "SLUICE_CACERT", "SLUICE_TOKEN_FILE"])
c.Spawner.start_timeout = c.Spawner.http_timeout = 180
c.SlurmSpawner.req_gres = "gpu:1"
c.SlurmSpawner.req_runtime = "00:05:00"
c.SlurmSpawner.ip = "127.0.0.1"
c.SlurmSpawner.state_exechost_exp = "127.0.0.1"  # the nodes of a demo are no hosts
""")


def ask(method: str, path: str) -> tuple[int, dict[str, object]]:
    request = urllib.request.Request(f"http://127.0.0.1:{SITE}/hub/api{path}", method=method, headers={"Authorization": "token try-token"})
    try:
        with urllib.request.urlopen(request) as answer:
            return answer.status, json.loads(answer.read() or "{}")
    except urllib.error.HTTPError as error:
        return error.code, {}
    except OSError:
        return 0, {}


def log_in() -> urllib.request.OpenerDirector:
    """A browser that has filled in the hub's form."""
    cookies = http.cookiejar.CookieJar()
    browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(cookies))
    page = f"http://127.0.0.1:{SITE}/hub/login?next=/hub/home"
    browser.open(page).close()
    form = {"username": USER, "password": "any", "_xsrf": next((c.value for c in cookies if c.name == "_xsrf"), "")}
    browser.open(page, urllib.parse.urlencode(form).encode()).close()
    return browser


hub = subprocess.Popen([sys.executable, "-m", "jupyterhub"], stdout=sys.stderr)
try:
    until(lambda: ask("GET", "/")[0], lambda code: code == 200)
    browser = log_in()
    browser.open(f"http://127.0.0.1:{SITE}/hub/spawn").close()
    server = until(lambda: ask("GET", f"/users/{USER}")[1], lambda user: user.get("server"))
    told("a notebook server starts", f"/user/{USER}/", server.get("server"))
    with browser.open(f"http://127.0.0.1:{SITE}/user/{USER}/files/steps.py") as answer:
        told("its owner opens a file there", Path("steps.py").read_bytes(), answer.read())
    told("its job", ["RUNNING"], records("--name", "spawner-jupyterhub"))
    ask("DELETE", f"/users/{USER}/server")
    told("the hub stops it", ["CANCELLED"], until(lambda: records("--name", "spawner-jupyterhub"), lambda s: s == ["CANCELLED"], 60))
finally:
    hub.terminate()
    hub.wait()
end()
