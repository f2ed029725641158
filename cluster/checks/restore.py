"""Whether compose/backup and compose/up --restore bring a cluster back on a machine that has nothing else of it."""

import json
import shutil
import subprocess

import image
import stack
from shipped import run, verify


def refusal():
    return subprocess.run(["./up", "--restore", "kept"], capture_output=True, text=True).stderr


def check(tasks):
    run("./backup", "kept")
    said = refusal()
    run("docker-compose", "down", "--timeout", "0")
    said += refusal()
    verify("no backup is restored over nodes that run, or that have their volumes",
           [said for words in ("still there", "node1 is not lost") if words not in said])
    run("docker-compose", "down", "--volumes")
    shutil.rmtree("secrets")
    stack.up("--restore", "kept")
    api = stack.BALANCERS["haproxy"] + "/api/v1"
    problems = [task["task_id"] for task in tasks if json.loads(stack.get(f"{api}/tasks/{task['task_id']}"))["result"] != task["result"]]
    if not json.loads(stack.get(stack.ADMINISTRATION + "/api/v1/audit/verify"))["sound"]:
        problems.append("the audit chain is broken")
    image.submit(image.TASKS[0])
    verify("all volumes and secrets are lost: a backup brings back the results and the audit chain, and new tasks run", problems)
