"""The compose file of the current folder, run by podman."""

import functools
import json
import os
import shutil
import subprocess
import tempfile
import urllib.request
from pathlib import Path

import harness
import yaml
from shipped import run

CLUSTER = Path(__file__).resolve().parents[1]
DEBIAN = CLUSTER / "checks/debian.yaml"
NODES = {f"node{number}": f"http://172.29.71.1{number}:8080" for number in (1, 2, 3)}
BALANCERS = {"haproxy": "https://127.0.0.1:8443", "nginx": "https://127.0.0.1:8444"}
ADMINISTRATION = "https://127.0.0.1:9443"
# No promise of speed: it only turns a hang into a failure.
PATIENCE_SECONDS = 180


def start():
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder, "root")
        for name in "etc", "tmp", "var/lib/postgresql/data":
            (root / name).mkdir(parents=True)
        run("chmod", "-R", "1777", root)
        for name in "bin", "lib", "lib64":
            (root / name).symlink_to(f"usr/{name}")
        shutil.copy("/etc/passwd", root / "etc")
        run("tar", "-C", root, "-cf", f"{root}.tar", ".")
        postgres = max(Path("/usr/lib/postgresql").glob("*/bin"))
        run("podman", "import", "--change", f"ENV PATH={postgres}:/usr/sbin:/usr/bin", f"{root}.tar", "localhost/debian-usr")
    # Podman 4.3 says this of every network, and docker-compose would take it for a change.
    run("sed", "-i", r"/^    ipam:/a\      options: {driver: host-local}", "compose.yaml")
    os.environ.update(COMPOSE_FILE=f"compose.yaml:{DEBIAN}", COMPOSE_PROFILES="nginx,redis")
    up()


def up(*flags):
    run("./up", *flags, *yaml.safe_load(DEBIAN.read_text())["services"].keys() - {"setup"})
    container.cache_clear()
    os.environ.update(AMAS_TOKEN=Path("secrets/api-key").read_text(), SSL_CERT_FILE="secrets/site.crt")
    for url in [*NODES.values(), *BALANCERS.values(), ADMINISTRATION]:
        await_ready(url)


@functools.cache
def container(service):
    return run("podman", "ps", "-aq", "--filter", f"label=com.docker.compose.service={service}").strip()


def state(service):
    return json.loads(run("podman", "inspect", container(service)))[0]["State"]


def authorization():
    return {"Authorization": "Bearer " + os.environ["AMAS_TOKEN"]}


def get(url):
    with urllib.request.urlopen(urllib.request.Request(url, headers=authorization()), timeout=PATIENCE_SECONDS) as answer:
        return answer.read().decode()


def cluster():
    return json.loads(get(ADMINISTRATION + "/api/v1/cluster"))


def eventually(claim, condition):
    """What the condition gives once that is true. The check ends if it never is."""
    return harness.eventually(condition, claim, PATIENCE_SECONDS, interval=0.1, ignoring=(OSError,))


def await_ready(url):
    eventually(f"{url} is ready", lambda: get(url + "/readyz"))


def print_logs():
    for name in run("podman", "ps", "-a", "--format", "{{.Names}}").split():
        print(f"▸ the end of the log of {name}", flush=True)
        subprocess.run(["podman", "logs", "--tail", "4", name])
