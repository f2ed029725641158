"""A temporary PostgreSQL and a single AMAS node, both on loopback."""

import functools
import hashlib
import json
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import harness
from harness import Endpoint, free_port_range, running_server

OPERATOR_KEY = "sample-operator-key-for-the-compatibility-test"
PASSWORD = "sample password for the compatibility test"
KEYRING = hashlib.sha256(b"sample keyring for the compatibility test").hexdigest()
# Settings such as AMAS_URL must not leak in from the caller.
ENVIRONMENT = {"PATH": os.environ["PATH"]}

execute = functools.partial(harness.execute, env=ENVIRONMENT, cwd="/")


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
    port = free_port_range()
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


class Node(Endpoint):
    """Keeps its configuration in `directory` and its data in `directory`/data."""

    def __init__(self, amas: str, directory: Path, database_url: str) -> None:
        super().__init__(free_port_range())
        self.amas, self.directory, self.config = amas, directory, directory / "amas.yaml"
        (directory / "workspace").mkdir(parents=True)
        for name, secret in ("operator-key", OPERATOR_KEY), ("admin-password", PASSWORD), ("keyring", KEYRING):
            (directory / name).touch(0o600)
            (directory / name).write_text(secret)
        settings = {
            "cluster": {
                "id": "compatibility",
                "node": 1,
                # This address is stored in the data. A single node never connects to it.
                "members": [{"id": 1, "name": "node1", "peer": "127.0.0.1:7001"}],
                "listen": f"127.0.0.1:{self.port + 1}",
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
            "egress": {"allow_http": True, "allow_private": ["127.0.0.1/32"]},
            "inputs": {"upload_hours": 87_600},
            "workspace": {"roots": [f"{directory}/workspace"]},
        }
        self.config.write_text(json.dumps(settings))

    @property
    def key(self) -> str:
        return OPERATOR_KEY

    @contextmanager
    def running(self) -> Iterator[None]:
        command = [self.amas, "serve", "--config", self.config]
        log = self.directory / "node.log"
        with running_server(command, lambda: self.send("GET", "/readyz").status == 200, log, env=ENVIRONMENT):
            yield

    def client(self, *arguments: str | Path) -> str:
        return execute(self.amas, *arguments, "--url", self.url, "--token-file", self.directory / "operator-key")

    def log_in(self, user: str) -> str:
        return self.token(user, PASSWORD)
