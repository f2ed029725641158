"""A cluster with PostgreSQL, Redis and HAProxy, started by ./cluster/up."""

import contextlib
import os
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from .endpoint import PASSWORD, Endpoint
from .failure import Failure
from .processes import execute, has_exited
from .server_logs import watching_logs
from .transport import request
from .waiting import eventually

PROJECT: Path = Path(__file__).resolve().parents[3]
NODES: tuple[str, ...] = ("node1", "node2", "node3")
MACHINE_VERSION: int = 14


class Cluster(Endpoint):
    def __init__(
        self, amas: Path, directory: Path, port: int, environment: dict[str, str], flags: Sequence[str] = ()
    ) -> None:
        super().__init__(port)
        self.amas: Path = amas
        self.data: Path = directory / "cluster"
        self.simulator_url: str = f"http://127.0.0.1:{port + 80}"
        self.environment: dict[str, str] = environment
        self.flags: Sequence[str] = flags

    @property
    def key(self) -> str:
        return (self.data / "api-key").read_text().strip()

    @property
    def variables(self) -> dict[str, str]:
        """AMAS_URL, AMAS_NODES, AMAS_TOKEN, AMAS_PG and AMAS_PIDS."""
        return dict(line.split("=", 1) for line in (self.data / "cluster.env").read_text().splitlines())

    @property
    def nodes(self) -> tuple[str, ...]:
        count = self.flags[self.flags.index("--nodes") + 1] if "--nodes" in self.flags else len(NODES)
        return tuple(f"node{number + 1}" for number in range(int(count)))

    def node_url(self, node: str) -> str:
        return f"http://127.0.0.1:{self.port + int(node.removeprefix('node'))}"

    def pid(self, node: str) -> int:
        return int((self.data / "nodes" / node / "pid").read_text())

    def logs(self) -> dict[str, Path]:
        return {log.parent.name: log for log in sorted(self.data.glob("nodes/*/log"))}

    def stop(self, node: str, signal_number: int) -> None:
        process = self.pid(node)
        os.kill(process, signal_number)
        eventually(lambda: has_exited(process), "the node's exit")

    def script(self, name: str, *arguments: str) -> str:
        return execute(PROJECT / "cluster" / name, *arguments, "--data", self.data, env=self.environment)

    def up(self) -> None:
        """Starts whatever is not running."""
        self.script("up", "--amas", str(self.amas), "--port", str(self.port), "--no-demo", *self.flags)

    def has_newest_version(self) -> bool:
        """A cluster that is created before all nodes are connected starts at version 1."""
        status = self.api("GET", "/cluster")
        return bool(status["machine_version"] == min(node["machine_version_max"] or 0 for node in status["members"]))

    def is_migrated(self) -> bool:
        """Each rise of the version starts further migrations. A benchmark may also run a released binary."""
        is_current = self.api("GET", "/cluster")["machine_version"] >= MACHINE_VERSION
        due = len(list(PROJECT.glob("Sources/Services/Storage/Migrations/[0-9]*.swift"))) if is_current else 1
        applied = self.psql("-c", "SELECT (SELECT count(*) FROM schema_migrations) FROM projection")
        return int(applied or 0) >= due

    def psql(self, *arguments: str) -> str:
        return execute("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", *arguments, self.variables["AMAS_PG"]).strip()

    def simulate(self, provider: str, **behaviour: object) -> None:
        """Sets a provider's behaviour and resets its counters; see provider-sim --help."""
        request("DELETE", f"{self.simulator_url}/control/{provider}")
        request("PUT", f"{self.simulator_url}/control/{provider}", behaviour)

    def start_on_leader(self, title: str, **fields: object) -> tuple[str, str]:
        """Starts a task whose model call hangs, and makes its node the leader. Returns the task and the node."""
        self.simulate("groq", faults=[{"kind": "hang", "first": 1}])
        task_id = self.submit(title, None, **fields)
        eventually(lambda: request("GET", f"{self.simulator_url}/control/groq")["calls"], "the model call")
        node = str(self.api("GET", f"/tasks/{task_id}?consistency=strong")["execution_metadata"]["node"])
        if self.api("GET", "/cluster")["leader"] != node:
            self.api("POST", "/cluster/transfer-leadership", {"member_id": int(node.removeprefix("node"))})
        eventually(lambda: self.api("GET", "/cluster")["leader"] == node, f"{node} to lead")
        return task_id, node


@contextlib.contextmanager
def running_cluster(amas: Path, simulator: Path | None, port: int, *flags: str, **settings: str) -> Iterator[Cluster]:
    """Uses 100 ports. With a simulator, the providers groq and openai are configured and point at it.

    The flags go to ./cluster/up, and the settings into the environment of the nodes.
    """
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="amas-cluster-")))
        (directory / "password").write_text(PASSWORD)
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("AMAS_")}
        environment = {**inherited, "AMAS_ADMIN_PASSWORD_FILE": str(directory / "password"), **settings}
        if os.environ.get("TEST_ALL") == "no":
            environment["AMAS_ACCESS_PASSWORD_COST"] = "10"
            environment["AMAS_CLUSTER_SEGMENT_MEGABYTES"] = "17"
        cluster = Cluster(amas, directory, port, environment, flags)
        if "TEST_ALL" in os.environ:
            # No suite adds a node, and HAProxy would check each unused place eight times a second.
            environment["BALANCER_PLACES"] = str(len(cluster.nodes))
        if simulator:
            process = stack.enter_context(subprocess.Popen([simulator, f"--port={port + 80}"], stdout=subprocess.PIPE))
            stack.callback(process.terminate)
            paths = {"groq": "groq/openai/v1", "openai": "openai/v1"}
            environment["SIMULATOR_KEY"] = "sk-simulator"
            environment["AMAS_ROUTER_HEDGE_PERCENT"] = "0"
            environment["AMAS_PROVIDERS"] = "\n".join(
                f'- {{id: {name}, base_url: "{cluster.simulator_url}/{path}", api_key_env: SIMULATOR_KEY}}'
                for name, path in paths.items()
            )
        # PostgreSQL runs as another user if this process is root.
        directory.chmod(0o711)
        stack.callback(cluster.script, "down", "--purge")
        stack.enter_context(watching_logs(cluster.logs))
        cluster.up()
        eventually(lambda: cluster.api("GET", "/users")["users"], "the first user")
        eventually(cluster.has_newest_version, "the state machine version to rise")
        eventually(cluster.is_migrated, "the migrations", ignoring=(Failure,))
        yield cluster
