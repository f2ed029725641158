"""The first command of a checkout."""

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from harness import PROJECT, execute, free_port_range


def test_the_demo_survives_its_worker_and_the_leader_and_runs_only_once():
    with tempfile.TemporaryDirectory(prefix="amas-demo-") as directory:
        # PostgreSQL runs as another user if this process is root.
        Path(directory).chmod(0o711)
        data = ["--data", f"{directory}/cluster"]
        command = [PROJECT / "cluster/up", "--amas", os.environ["TEST_AMAS"], "--port", str(free_port_range()), *data]

        def up(*flags):
            result = subprocess.run([*command, *flags], capture_output=True, text=True, check=False)
            assert result.returncode == 0, result.stderr
            return result.stderr

        try:
            output = up()
            assert "killed its worker after" in output
            leader = re.search(r"killed the leader, (node\d)", output)[1]
            assert "the agent has completed, and the second worker repeated no stored page" in output
            assert f"{leader} has restarted and caught up" in output
            again = up()
            assert "killed" not in again
            assert "Next steps" in again
            assert "earlier binary" not in again
            rebuilt = shutil.copy(os.environ["TEST_AMAS"], directory)
            assert "still on an earlier binary: node1 node2 node3." in up("--amas", rebuilt)
        finally:
            execute(PROJECT / "cluster/down", "--purge", *data)
