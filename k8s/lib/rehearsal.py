"""What k8s/rehearse does in its sandbox. usage: rehearsal.py PROGRAM"""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import eventually
from manifests import FOLDER, PROJECT, at, named, of_kind, render
from network import SUBNET, Network
from pod import CLIENT, Pod, image

# The sandbox has one of its own.
DATA = Path("/dev/shm")
# Nine nodes and their tools may have to share two processors.
TASKS_PER_SECOND = 2
BEGUN = time.monotonic()


def until(what, condition):
    return eventually(condition, what, seconds=180, interval=0.25, ignoring=(OSError,))


def passed(what):
    print(f"✓ {time.monotonic() - BEGUN:3.0f} s  {what}")


def require(condition, problem):
    if not condition:
        sys.exit(f"error: {problem}")


class Cluster:
    def __init__(self, program):
        self.objects, self.root = render(FOLDER / "overlays/prod"), image(program, DATA / "image")
        self.network = Network(DATA, of_kind(self.objects, "Service"))
        self.pods = self.network.pods
        secrets = DATA / "secrets"
        secrets.mkdir()
        (secrets / "pg_service.conf").write_bytes(subprocess.check_output([FOLDER / "lib/postgres", DATA, SUBNET]))
        subprocess.run([FOLDER / "secrets", "--certificates", secrets], check=True)
        self.objects += render(secrets)
        self.key = (secrets / "api-key").read_text().strip()
        self.replicas = {
            "voter": at(named(self.objects, "StatefulSet", "amas-voter"), "spec.replicas"),
            "gateway": at(named(self.objects, "HorizontalPodAutoscaler", "amas-gateway"), "spec.minReplicas"),
        }

    def url(self, service):
        return f"http://{self.network.addresses[service]}:{at(named(self.objects, 'Service', service), 'spec.ports.0.port')}"

    def get(self, path):
        request = urllib.request.Request(self.url("amas-admin") + path, headers={"Authorization": f"Bearer {self.key}"})
        with CLIENT.open(request, timeout=10) as answer:
            return json.load(answer)

    def leader(self):
        return self.pods[until("somebody leads", lambda: self.get("/api/v1/cluster")["leader"])]

    def voters(self):
        return [pod for pod in self.pods.values() if pod.subdomain == "amas-voter"]

    def delete(self, pods, gracefully=True):
        with ThreadPoolExecutor(len(self.pods)) as threads:
            list(threads.map(lambda pod: pod.delete(gracefully), pods))
        for pod in pods:
            require(pod.exits == [0] or not gracefully, f"{pod.name} exited with {pod.exits}")
            self.network.detach(pod)

    def reconcile(self):
        """Makes and deletes pods as the StatefulSet controller does. Returns the role of each."""
        roles = {}
        for role, count in self.replicas.items():
            stateful_set = named(self.objects, "StatefulSet", f"amas-{role}")
            first = at(stateful_set, "spec.ordinals.start")
            for ordinal in range(first, first + count):
                name = f"amas-{role}-{ordinal}"
                roles[name] = role
                if name not in self.pods:
                    Pod(stateful_set, ordinal, self.objects, self.network, self.root)
        self.delete([pod for name, pod in self.pods.items() if name not in roles])
        return roles

    def settle(self, what, **replicas):
        """Waits until the members are exactly the pods, each ready and in its role."""
        self.replicas |= replicas
        roles = self.reconcile()
        until(what, lambda: all(pod.ready for pod in self.pods.values())
              and {each["name"]: each["role"] for each in self.get("/api/v1/cluster")["members"]} == roles)
        passed(what)

    def expect_waiting(self, pods):
        until("the pods wait", lambda: all("waiting to join the cluster" in pod.log.read_text() for pod in pods))
        require(not any(list(pod.claims.glob("data/*")) for pod in pods), "a voter created a data directory without a cluster")


def found(cluster):
    cluster.reconcile()
    cluster.expect_waiting(cluster.pods.values())
    for pod in cluster.voters():
        code = pod.execute("amas", "init", "--new-cluster", "--config", "/etc/amas/amas.yaml").wait()
        require(code == 0, f"amas init has failed in {pod.name}")
    cluster.settle("empty voters waited for amas init; 3 gateways joined them")


def change(cluster):
    cluster.settle("scaled to 6 gateways", gateway=6)
    cluster.settle("scaled to 3 gateways: the others left the cluster", gateway=3)
    cluster.delete([cluster.leader(), cluster.pods["amas-gateway-101"]])
    cluster.settle("the leader and a gateway were evicted, and came back at other addresses")
    leader = cluster.leader()
    cluster.delete([leader], gracefully=False)
    shutil.rmtree(leader.claims)
    cluster.settle("the leader was killed and lost its volume: it was replaced, and votes again")
    restarted = {pod.name: pod.exits for pod in cluster.pods.values() if pod.exits}
    require(not restarted, f"containers exited unexpectedly: {restarted}")


def change_under_load(cluster):
    """Returns the ids of the accepted tasks."""
    accepted = DATA / "accepted"
    command = [PROJECT / "cluster/lib/load", cluster.url("amas"), f"--rate={TASKS_PER_SECOND}", f"--accepted={accepted}"]
    load = subprocess.Popen(command, env=os.environ | {"AMAS_TOKEN": cluster.key}, stdout=subprocess.PIPE, text=True)
    until("a task is accepted", accepted.read_text)
    change(cluster)
    load.terminate()
    figures = load.communicate()[0].strip()
    require(load.returncode == 0, f"requests have failed: {figures}")
    passed(f"no request failed: {figures}")
    return accepted.read_text().split()


def cut_power(cluster, tasks):
    for pod in cluster.pods.values():
        pod.send(signal.SIGKILL)
    until("all containers have exited", lambda: all(pod.exits for pod in cluster.pods.values()))
    cluster.settle("all containers were killed at once, and came back")
    for task in tasks:
        until(f"{task} is completed", lambda: cluster.get(f"/api/v1/tasks/{task}")["status"] == "completed")
    until("PostgreSQL has all tasks", lambda: at(cluster.get("/api/v1/cluster"), "tasks.unpersisted") == 0)
    passed(f"all {len(tasks)} tasks are completed, and in PostgreSQL")


def main():
    os.umask(0o022)
    try:
        cluster = Cluster(sys.argv[1])
        found(cluster)
        cut_power(cluster, change_under_load(cluster))
    except (Exception, SystemExit):
        for log in sorted(DATA.glob("amas-*.log")):
            lines = [re.sub('"logger".*"message":', "", line) for line in log.read_text().splitlines()
                     if '"level":"info"' not in line]
            print(f"--- {log.stem}", *lines[-12:], sep="\n", file=sys.stderr)
        raise


main()
