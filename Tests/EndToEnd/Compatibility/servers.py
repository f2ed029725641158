"""A temporary PostgreSQL and a single AMAS node, both on loopback."""

import http.client
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any

OPERATOR_KEY = "sample-operator-key-for-the-compatibility-test"
PASSWORD = "sample password for the compatibility test"
# Settings such as AMAS_URL must not leak in from the caller.
ENVIRONMENT = {"PATH": os.environ["PATH"]}


class Failure(Exception):
    pass


def execute(*command: str | Path, user: str | None = None) -> str:
    result = subprocess.run(command, capture_output=True, encoding="utf-8", env=ENVIRONMENT, cwd="/", user=user)
    if result.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))} exited with code {result.returncode}: {result.stderr[-1000:]}")
    return result.stdout


def wait_until(what: str, condition: Callable[[], object], seconds: float = 60) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"timed out after {seconds} s waiting until {what}")
        time.sleep(0.1)


def unused_ports(count: int) -> list[int]:
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [listener.getsockname()[1] for listener in listeners]
    for listener in listeners:
        listener.close()
    return ports


class Postgres:
    def __init__(self, port: int) -> None:
        self.url, self.databases = f"postgresql://amas@127.0.0.1:{port}", 0

    def new_database(self, dump: Path | None = None) -> str:
        self.databases += 1
        execute("psql", "-Xc", f"CREATE DATABASE test{self.databases}", f"{self.url}/postgres")
        url = f"{self.url}/test{self.databases}"
        if dump:
            execute("psql", "-X", "--set=ON_ERROR_STOP=1", "--single-transaction", "--file", dump, url)
        return url


@contextmanager
def running_postgres() -> Iterator[Postgres]:
    user = "postgres" if os.geteuid() == 0 else None  # PostgreSQL does not run as root.
    [port] = unused_ports(1)
    with tempfile.TemporaryDirectory() as data:
        if user:
            shutil.chown(data, user)
        execute("initdb", "--no-sync", "--auth=trust", "--username=amas", "--locale=C.UTF-8", data, user=user)
        with open(f"{data}/postgresql.conf", "a") as settings:
            settings.write(f"port={port}\nlisten_addresses='127.0.0.1'\nunix_socket_directories=''\nfsync=off\n")
        execute("pg_ctl", "start", "--pgdata", data, "--log", f"{data}/server.log", user=user)
        try:
            yield Postgres(port)
        finally:
            execute("pg_ctl", "stop", "--pgdata", data, "--mode=immediate", user=user)


class Node:
    """Keeps its configuration in `directory` and its data in `directory`/data."""

    def __init__(self, amas: str, directory: Path, database_url: str) -> None:
        self.amas, self.directory, self.config = amas, directory, directory / "amas.yaml"
        self.port, peer_port = unused_ports(2)
        (directory / "workspace").mkdir(parents=True)
        for name, secret in ("operator-key", OPERATOR_KEY), ("admin-password", PASSWORD):
            (directory / name).touch(0o600)
            (directory / name).write_text(secret)
        settings = {
            "cluster": {
                "id": "compatibility",
                "node": 1,
                # This address is stored in the data. A single node never connects to it.
                "members": [{"id": 1, "name": "node1", "peer": "127.0.0.1:7001"}],
                "listen": f"127.0.0.1:{peer_port}",
                "insecure": True,
                "data_folder": f"{directory}/data",
                "log_megabytes": 1,
            },
            "http": {
                "listen": f"127.0.0.1:{self.port}",
                "api_key_file": f"{directory}/operator-key",
                "balancer_milliseconds": 0,
            },
            "admin": {"password_file": f"{directory}/admin-password"},
            "postgres": {"url": database_url},
            "workspace": {"roots": [f"{directory}/workspace"]},
        }
        self.config.write_text(json.dumps(settings))

    @contextmanager
    def running(self) -> Iterator[None]:
        log = self.directory / "node.log"
        with log.open("w") as output:
            command = [self.amas, "serve", "--config", self.config]
            process = subprocess.Popen(command, stdout=output, stderr=output, env=ENVIRONMENT)

        def is_ready() -> bool:
            if process.poll() is not None:
                raise Failure(f"the node exited with code {process.returncode}: {log.read_text()[-1000:]}")
            with suppress(ConnectionError):
                return self.request("GET", "/readyz")[0] == 200
            return False

        try:
            wait_until("the node is ready", is_ready)
            yield
        finally:
            process.terminate()
            try:
                process.wait(60)
            finally:
                process.kill()

    def request(self, method: str, path: str, body: object = None, token: str = OPERATOR_KEY) -> tuple[int, str]:
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def api(self, method: str, path: str, body: object = None, token: str = OPERATOR_KEY) -> Any:
        status, text = self.request(method, f"/api/v1{path}", body, token)
        if status >= 300:
            raise Failure(f"{method} {path} returned {status}: {text}")
        return json.loads(text) if text else None

    def client(self, *arguments: str | Path) -> str:
        url = f"http://127.0.0.1:{self.port}"
        return execute(self.amas, *arguments, "--url", url, "--token-file", self.directory / "operator-key")

    def log_in(self, user: str) -> str:
        return self.api("POST", "/auth/login", {"name": user, "password": PASSWORD})["access_token"]

    def await_status(self, task: str, status: str) -> None:
        wait_until(f"{task} is {status}", lambda: self.api("GET", f"/tasks/{task}")["status"] == status)
