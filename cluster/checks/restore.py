"""Whether compose/backup and compose/up --restore bring a cluster back, and harm none that is there."""

import json
import os
import shutil
import signal
import subprocess
from pathlib import Path

import image
import stack
from shipped import run, verify

RESTORE = ["--restore", "kept"]


def refuses(claim, words, *flags):
    done = subprocess.run(["./up", *flags], capture_output=True, text=True)
    verify(claim, [] if done.returncode and words in done.stderr else [done.stderr])


def losses(tasks):
    api = stack.ADMINISTRATION + "/api/v1"
    yield from (task["task_id"] for task in tasks if json.loads(stack.get(f"{api}/tasks/{task['task_id']}"))["result"] != task["result"])
    if not json.loads(stack.get(f"{api}/audit/verify"))["sound"]:
        yield "the audit chain is broken"


def check_secrets_stay():
    key = os.environ["AMAS_TOKEN"]
    os.remove("secrets/prometheus-key")
    stack.up()
    verify("a new key for Prometheus changes no other secret", ["the API key is new"] * (key != os.environ["AMAS_TOKEN"]))


def check_beside_database(tasks):
    later = image.submit(image.TASKS[-1])
    stack.eventually("PostgreSQL has all tasks", lambda: not stack.cluster()["tasks"]["unpersisted"])
    refuses("a backup is not restored over running nodes", "still exist", *RESTORE)
    run("docker-compose", "down", "--timeout", "0")
    refuses("nor over their volumes", "node1 is not lost", *RESTORE)
    run("podman", "volume", "rm", *(name for name in run("podman", "volume", "ls", "-q").split() if "_node" in name))
    shutil.rmtree("secrets")
    refuses("nor with a non-empty database unless --database is given", "--database keep", *RESTORE)
    refuses("a failed restore does not lead to a new cluster", "has not finished")
    stack.up(*RESTORE, "--database", "keep")
    verify("nodes and secrets are lost: a restore keeps what PostgreSQL got after the backup", losses([*tasks, later]))


def check_interrupted(tasks):
    run("docker-compose", "down", "--volumes", "--timeout", "0")
    with subprocess.Popen(["./up", *RESTORE], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True) as first:
        stack.eventually("node1 is restored", Path("secrets/restored").read_text)
        os.killpg(first.pid, signal.SIGTERM)
    stack.up(*RESTORE)
    verify("all volumes are lost: a restore that is interrupted and repeated brings back results and audit chain, and new tasks run",
           losses([*tasks, image.submit(image.TASKS[-1])]))


def check(tasks):
    check_secrets_stay()
    run("./backup", "kept")
    os.truncate(shutil.copytree("kept", "damaged") + "/postgres.dump", 1000)
    refuses("a damaged backup is refused", "is damaged", "--restore", "damaged")
    check_beside_database(tasks)
    check_interrupted(tasks)
