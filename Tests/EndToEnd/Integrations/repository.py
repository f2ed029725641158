"""The git repository acme/shop, and code with known findings."""

import os
import subprocess
from pathlib import Path

OLD_FLAW = "import subprocess\n\n\ndef run(request):\n    subprocess.call('ls ' + request.args['d'], shell=True)\n"
NEW_FLAW = "def calculate(request):\n    return eval(request.args['formula'])\n"


class Repository:
    def __init__(self, directory: Path, server: str) -> None:
        self.directory: Path = directory
        self.server: str = server
        self.target: str = f"git+{server}/acme/shop.git"
        directory.mkdir(parents=True)
        self.git("init", "--initial-branch=main")

    def git(self, *arguments: str) -> str:
        command = ["git", "-C", self.directory, "-c", "user.name=Ada", "-c", "user.email=ada@acme.example", *arguments]
        environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
        return subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout.strip()

    def commit(self, files: dict[str, str]) -> str:
        for name, content in files.items():
            (self.directory / name).write_text(content)
        self.git("add", ".")
        self.git("commit", "--message", "Change the shop")
        return self.git("rev-parse", "HEAD")
