"""A coding agent cannot read its worker's key, or the worker warns that it can.

As in a container, each worker has its own processes and its own /run, so the program sees nothing else.
"""

import os
import shutil
import sys
import tempfile
from pathlib import Path

import pytest
from coding import HERE, MOCK, Machine, Script, data_of
from harness import PROJECT, eventually, unique

USER = 10001
WARNING = "a coding agent can read this worker's API key"
# Lists what it can open of the worker, its init process and the supervisor, and where it finds a key.
LOOK = """
for file in /proc/[0-9]*/environ /proc/[0-9]*/cmdline /run/secrets/*/*; do
  grep -qas 'ama[s]_[0-9A-Za-z_]\\{32\\}' $file && echo $file
done > found.txt
supervisor=$(cut -d' ' -f4 /proc/$(cut -d' ' -f4 /proc/$PPID/stat)/stat)
worker=$(cut -d' ' -f4 /proc/$supervisor/stat)
grep -ac coding_worker /proc/$worker/cmdline > worker.txt
for part in environ mem; do head -c0 /proc/$worker/$part && echo $part; done > opened.txt
"""
pytestmark = pytest.mark.skipif(sys.platform != "linux" or os.geteuid() != 0, reason="only root can switch the user")


@pytest.fixture
def look(cluster, vendor):
    """Runs two tasks. Returns the program's files and the worker's warnings."""

    def run(prepare=":", init="", user=USER):
        with tempfile.TemporaryDirectory() as name:
            directory = Path(name)
            os.chown(directory, user, user)
            queue = unique("coder")
            program = MOCK.install(directory / "program")
            # Like tini, it starts the worker as its child.
            shutil.copy(shutil.which("timeout"), directory / "init")
            switch = f"setpriv --reuid {user} --regid {user} --clear-groups --pdeathsig SIGKILL"
            script = f'cd {directory} && mount -t tmpfs none /run && {prepare} && exec {switch} env {init} "$@"'
            machine = Machine(cluster, directory, HERE / "coding_worker.py", queue, MOCK.adapter, program, MOCK.model)
            machine.command[:0] = "unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c", script, "-"
            machine.environment["HOME"] = name
            vendor.respond = Script(MOCK, LOOK)
            with machine:
                eventually(lambda: cluster.send("GET", f"/api/v1/agents/{queue}_chat").status == 200, "the worker")
                for _ in range(2):
                    files = data_of(cluster.wait_for(cluster.submit("Look", task_type=queue, description="Look.")))[
                        "files"
                    ]
            log = machine.log.read_text()
        assert files["worker.txt"] == "1\n"
        assert cluster.key not in log
        warnings = [line for line in log.splitlines() if WARNING in line]
        return files["found.txt"].split(), files["opened.txt"].split(), warnings

    return run


def test_the_program_cannot_read_the_workers_environment_or_memory(look):
    assert look() == ([], [], [])


def test_the_examples_init_process_does_not_show_the_key(look):
    dockerfile = (PROJECT / "docs/examples/coding/Dockerfile").read_text()
    (mode,) = (line.split()[2] for line in dockerfile.splitlines() if line.startswith("RUN chmod") and "tini" in line)
    assert look(f"chmod {mode} init", "./init 600") == ([], [], [])


@pytest.mark.parametrize(
    ("options", "place", "cause"),
    [
        ({"init": "./init 600"}, "/proc/1/environ", "the environment of process 1 (init); give it only to the worker"),
        (
            {"prepare": "chmod 0711 init", "init": "./init 600 env COPY=$AMAS_TOKEN"},
            "/proc/1/cmdline",
            "the command line of process 1 (init); pass it in AMAS_TOKEN",
        ),
        (
            {"prepare": "mkdir -p /run/secrets/worker && echo $AMAS_TOKEN > /run/secrets/worker/api-key"},
            "/run/secrets/worker/api-key",
            "the file /run/secrets/worker/api-key; pass it in AMAS_TOKEN",
        ),
        ({"user": 0}, "/proc/1/environ", "runs as root; run it as an unprivileged user"),
    ],
    ids=["init", "command line", "file", "root"],
)
def test_a_readable_key_gets_one_warning(look, options, place, cause):
    found, _, (warning,) = look(**options)
    assert found == [place]
    assert cause in warning
