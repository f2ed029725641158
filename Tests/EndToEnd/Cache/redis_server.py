"""The private Redis of a cluster, and the faults that the drill applies to it."""

import os
import signal
import subprocess
from urllib.parse import urlsplit

from harness import Cluster


class RedisServer:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster: Cluster = cluster

    def command(self, *words: str) -> list[str]:
        url = urlsplit((self.cluster.data / "redis.url").read_text())
        command = ["redis-cli", "-e", "-h", str(url.hostname), "-p", str(url.port), *words]
        environment = {"PATH": os.environ["PATH"], "REDISCLI_AUTH": str(url.password)}
        return subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout.split()

    def signal(self, number: signal.Signals) -> None:
        os.kill(int((self.cluster.data / "redis.pid").read_text()), number)

    def dump(self) -> bytes:
        self.command("SAVE")
        file = self.cluster.data / "dump.rdb"
        content = file.read_bytes()
        file.unlink()
        return content

    def start(self, dump: bytes | None = None) -> None:
        file = self.cluster.data / "dump.rdb"
        if dump:
            file.write_bytes(dump)
        self.cluster.up()
        file.unlink(missing_ok=True)
