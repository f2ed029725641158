"""One pod of a StatefulSet, run as the kubelet would, but for resource limits and seccomp."""

import base64
import http.client
import math
import os
import re
import shutil
import signal
import subprocess
import threading
import time
import urllib.request
from pathlib import Path

from manifests import PROJECT, at, container_port, named

ENTRY_POINT = "/usr/local/bin/amas"
SETPRIV = "/usr/bin/setpriv"
CLIENT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def image(program, folder):
    """Arguments of bwrap for the root of the image, and setpriv, which does what a container runtime would."""
    subprocess.run([PROJECT / "cluster/image/make-root", folder, program, SETPRIV], check=True)
    return ["--bind", folder, "/"]


def mount(source, target, read_only=True):
    # Folders that bwrap makes by itself are for root alone.
    return ["--dir", os.path.dirname(target), "--ro-bind" if read_only else "--bind", source, target]


class Pod:
    def __init__(self, stateful_set, ordinal, objects, network, root):
        template = at(stateful_set, "spec.template")
        self.name, self.subdomain = f"{at(stateful_set, 'metadata.name')}-{ordinal}", at(stateful_set, "spec.serviceName")
        self.labels = at(template, "metadata.labels") | {"apps.kubernetes.io/pod-index": str(ordinal)}
        self.spec, (self.container,) = template["spec"], template["spec"]["containers"]
        self.objects, self.network = objects, network
        self.folder, self.claims, self.log = (network.folder / f"{self.name}.{end}" for end in ("pod", "claims", "log"))
        self.ready, self.deleted_at, self.exits = False, math.inf, []
        self.root = root + mount(network.hosts, "/etc/hosts")
        for each in self.container["volumeMounts"]:
            self.root += mount(self.volume(each["name"]), each["mountPath"], each.get("readOnly", False))
        self.environment = self.variables()
        network.attach(self)
        self.runner = threading.Thread(target=self.run, daemon=True)
        self.runner.start()

    def volume(self, name):
        source = next((each for each in self.spec["volumes"] if each["name"] == name), None)
        folder, files = (self.folder if source else self.claims) / name, {}
        if config := at(source, "configMap.name"):
            files = {key: text.encode() for key, text in named(self.objects, "ConfigMap", config)["data"].items()}
        if secret := at(source, "secret.secretName"):
            files = {key: base64.b64decode(text) for key, text in named(self.objects, "Secret", secret)["data"].items()}
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, at(self.spec, "securityContext.fsGroup", 0))
        folder.chmod(0o2775)
        for key, content in files.items():
            (folder / key).write_bytes(content)
            (folder / key).chmod(at(source, "secret.defaultMode", 0o644))
        return folder

    def variables(self):
        fields = {"metadata.name": self.name} | {f"metadata.labels['{key}']": value for key, value in self.labels.items()}
        variables = {"PATH": os.path.dirname(ENTRY_POINT)}
        for source in self.container["envFrom"]:
            variables |= named(self.objects, "ConfigMap", at(source, "configMapRef.name"))["data"]
        for each in self.container["env"]:
            variables[each["name"]] = each["value"] if "value" in each else fields[at(each, "valueFrom.fieldRef.fieldPath")]
        return variables

    def execute(self, *command):
        """Starts a process 1 with the container's network, files, variables and user."""
        user = self.spec["securityContext"]
        variables = [word for pair in self.environment.items() for word in ("--setenv", *pair)]
        # A session stands for its cgroup: Linux gives each a share of the processors.
        with self.log.open("a") as log:
            return subprocess.Popen([
                "nsenter", f"--net={self.namespace}", "bwrap", "--unshare-pid", "--as-pid-1", "--clearenv", *variables,
                *self.root, "--proc", "/proc", "--dev", "/dev", "--remount-ro", "/", "--chdir", "/",
                SETPRIV, f"--reuid={user['runAsUser']}", f"--regid={user['runAsGroup']}", f"--groups={user['fsGroup']}",
                "--inh-caps=-all", "--bounding-set=-all", *command,
            ], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def run(self):
        arguments = [re.sub(r"\$\((\w+)\)", lambda name: self.environment[name[1]], each) for each in self.container["args"]]
        while self.deleted_at == math.inf:
            self.process = self.execute(ENTRY_POINT, *arguments)
            threading.Thread(target=self.watch, args=(self.process,), daemon=True).start()
            code = self.process.wait()
            self.ready = False
            self.exits.append(code)
            time.sleep(0.5)

    def verdicts(self, probe, process):
        """Yields True for each success, and False for each failure from the threshold on."""
        probe, failures = self.container[probe], 0
        url = f"http://{self.address}:{container_port(self.container, at(probe, 'httpGet.port'))}{at(probe, 'httpGet.path')}"
        while process.returncode is None:
            try:
                CLIENT.open(url, timeout=probe["timeoutSeconds"]).close()
                failures = 0
            except (OSError, http.client.HTTPException):
                failures += 1
            if failures == 0 or failures >= probe["failureThreshold"]:
                yield failures == 0
            time.sleep(probe["periodSeconds"])

    def watch(self, process):
        def watch_readiness():
            for verdict in self.verdicts("readinessProbe", process):
                self.ready = verdict

        if next(self.verdicts("startupProbe", process), False):
            threading.Thread(target=watch_readiness, daemon=True).start()
            if all(self.verdicts("livenessProbe", process)):
                return
        if process.returncode is None:
            self.stop()

    def send(self, number):
        for child in Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split():
            os.kill(int(child), number)

    def stop(self):
        """Ends the container: the hook, SIGTERM, and SIGKILL when the grace is over."""
        hook = at(self.container, "lifecycle.preStop.sleep.seconds", 0)
        time.sleep(hook)
        self.send(signal.SIGTERM)
        try:
            self.process.wait(self.spec["terminationGracePeriodSeconds"] - hook)
        except subprocess.TimeoutExpired:
            self.send(signal.SIGKILL)

    def delete(self, gracefully):
        self.deleted_at = time.monotonic()
        if gracefully:
            self.stop()
        else:
            self.send(signal.SIGKILL)
        self.runner.join()
        shutil.rmtree(self.folder)
