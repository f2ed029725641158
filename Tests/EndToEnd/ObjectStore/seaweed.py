"""SeaweedFS on loopback. Tests inspect and damage its objects through the filer, which needs no signature."""

import contextlib
import json
import signal
import subprocess

from harness import eventually, free_port_range, is_listening, request, send
from harness.transport import fetch

BUCKET = "amas-files"
SECRET = "made-up/secret+key"
PREFIX = "test/cluster"


class Seaweed:
    def __init__(self, program, directory):
        port = free_port_range()
        self.port = port + 3
        self.url = f"http://127.0.0.1:{self.port}"
        self.bucket_url = f"http://127.0.0.1:{port + 2}/buckets/{BUCKET}"
        self.directory = directory
        rights = {"writer": ["Read", "Write", "List"], "reader": ["Read", "List"]}
        identities = [
            {"name": name, "credentials": [{"accessKey": name, "secretKey": SECRET}], "actions": actions}
            for name, actions in rights.items()
        ]
        (directory / "s3.json").write_text(json.dumps({"identities": identities}))
        self.server_command = [program, "server", "-dir=.", "-ip=127.0.0.1", "-filer", "-filer.localSocket=filer.sock"]
        self.server_command += ["-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=64"]
        self.server_command += ["-volume.max=32", "-volume.minFreeSpace=10MiB"]
        for offset, part in enumerate(["master", "volume", "filer"]):
            self.server_command += [f"-{part}.port={port + offset}", f"-{part}.port.grpc={port + 10 + offset}"]
        self.gateway_command = [program, "s3", "-ip.bind=127.0.0.1", f"-filer=127.0.0.1:{port + 2}.{port + 12}"]
        self.gateway_command += [f"-port={self.port}", f"-port.grpc={port + 13}", "-port.iceberg=0"]
        self.gateway_command += ["-config=s3.json", "-localSocket=s3.sock"]
        self.processes = []

    def spawn(self, command):
        with (self.directory / "log").open("a") as log:
            self.processes.append(subprocess.Popen(command, cwd=self.directory, stdout=log, stderr=log))

    def start(self):
        self.spawn(self.server_command)
        eventually(lambda: self.write("foreign", b"not written by AMAS").status == 201, "SeaweedFS to start")
        self.start_gateway()

    def start_gateway(self):
        self.spawn(self.gateway_command)
        eventually(lambda: is_listening(self.port), "the S3 gateway to start")

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()

    @contextlib.contextmanager
    def killed(self):
        gateway = self.processes.pop()
        gateway.kill()
        gateway.wait()
        try:
            yield
        finally:
            self.start_gateway()

    @contextlib.contextmanager
    def paused(self):
        self.processes[-1].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.processes[-1].send_signal(signal.SIGCONT)

    def objects(self, start):
        """The size of each object whose name has this start."""
        listing = request("GET", f"{self.bucket_url}/{PREFIX}/?limit=10000", headers={"Accept": "application/json"})
        sizes = {entry["FullPath"].rpartition("/")[2]: entry["FileSize"] for entry in listing["Entries"]}
        return {name: size for name, size in sizes.items() if name.startswith(start.removeprefix("upload:"))}

    def read(self, name):
        return fetch(f"{self.bucket_url}/{PREFIX}/{name}")[1]

    def write(self, name, content):
        return send("PUT", f"{self.bucket_url}/{PREFIX}/{name}", content, {"Content-Type": "application/octet-stream"})

    def delete(self, name):
        request("DELETE", f"{self.bucket_url}/{PREFIX}/{name}")
