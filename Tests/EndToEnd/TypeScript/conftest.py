"""The tests of the clients share one `amas dev`, and a worker with the agents of programs/agents.ts."""

import contextlib
import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import Endpoint, eventually, free_port_range, is_listening, running_server, typescript


class DevNode(Endpoint):
    def __init__(self, port: int, directory: Path) -> None:
        super().__init__(port)
        self.file = directory / "amas/dev.json"
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("AMAS_")}
        self.environment = {**inherited, "XDG_CONFIG_HOME": str(directory)}

    @property
    def key(self) -> str:
        return Path(json.loads(self.file.read_text())["keyFile"]).read_text().strip()


@pytest.fixture(scope="session")
def dev_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[DevNode]:
    if not typescript.NODE:
        pytest.skip(typescript.MISSING)
    directory = tmp_path_factory.mktemp("dev")
    node = DevNode(free_port_range(), directory)
    models = node.port + 80
    simulator = [os.environ["TEST_SIMULATOR"], f"--port={models}"]
    dev = [os.environ["TEST_AMAS"], "dev", "--no-postgres", "--port", str(node.port), "--data", directory / "data"]
    dev += ["--provider", f"openai@http://127.0.0.1:{models}/openai/v1"]
    environment = node.environment | {"OPENAI_API_KEY": "sk-simulator"}
    with contextlib.ExitStack() as stack:
        stack.enter_context(running_server(simulator, lambda: is_listening(models)))
        stack.enter_context(running_server(dev, node.file.read_text, env=environment))
        command = typescript.command(Path(__file__).with_name("programs") / "serve.ts")
        worker = stack.enter_context(subprocess.Popen(command, env=node.environment))
        stack.callback(worker.kill)
        for agent in "echo", "order", "chat":
            eventually(lambda agent=agent: node.send("GET", f"/api/v1/agents/{agent}").status == 200, agent)
        yield node
