"""Whether clients of HAProxy and nginx notice what happens to nodes."""

import contextlib
import json
import os
import re
import ssl
import subprocess
import urllib.parse
import uuid
from pathlib import Path

import stack
from shipped import run, verify
from websockets.sync.client import connect

TASK = json.dumps({"title": "Balanced", "task_type": "code_analysis", "parameters": {"code": "x = 1\n"}})
TASKS_PER_SECOND = 5
# Both balancers allow 30 a minute.
TOO_MANY_LOGINS = 70
# And 2,000 of any kind at once.
TOO_MANY_REQUESTS = 5000


def curl(*arguments):
    return ["curl", "-sS", "--cacert", os.environ["SSL_CERT_FILE"], "--max-time", str(stack.PATIENCE_SECONDS),
            "--oauth2-bearer", os.environ["AMAS_TOKEN"], *arguments]


def submission(url, *arguments):
    return curl("--json", TASK, *arguments, f"{url}/api/v1/tasks")


def key():
    return f"-HIdempotency-Key: {uuid.uuid4()}"


def check_protocols(name, url):
    with connect(url.replace("https", "wss") + "/api/v1/ws", additional_headers=stack.authorization(), proxy=None,
                 max_queue=None, open_timeout=stack.PATIENCE_SECONDS) as socket:
        socket.send(json.dumps({"type": "subscribe", "channel": "tasks"}))
        while "subscribed" not in socket.recv(stack.PATIENCE_SECONDS):
            pass
        body, version = run(*submission(url, key(), "--fail-with-body", "-w", "\n%{http_version}")).rsplit("\n", 1)
        stack.eventually("the task's event arrives", lambda: json.loads(body)["task_id"] in socket.recv(1))
    verify(f"{name}: a task is submitted over TLS and HTTP/2, and its event arrives over a WebSocket", {version} - {"2"})


def check_no_administration(name, url):
    paths = ["/api/v1/users", "/api/v1/system/backup", "/api/v1/audit/verify"]
    verify(f"{name}: clients cannot reach admin routes with any key",
           [path for path in paths if run(*curl("-o", "/dev/null", "-w", "%{http_code}", url + path)) != "404"])


def check_rate_limit(name, url):
    answers = run(*curl("-i", f"{url}/api/v1/auth/login?attempt=[1-{TOO_MANY_LOGINS}]"))
    verify(f"{name}: too many logins from one address get 429",
           [f"no {text}" for text in ["HTTP/2 405", "HTTP/2 429", "retry-after: 10", "from this address"] if text not in answers])


def weight(node):
    """Of a hundred, in HAProxy; 0 while it holds the node not to be ready."""
    metrics = stack.get("http://172.29.71.2:8404/metrics?scope=server")
    if f'server="readyz-{node}",state="UP"}} 1' not in metrics:
        return 0
    return int(re.search(rf'haproxy_server_weight{{proxy="nodes",server="readyz-{node}"}} (\d+)', metrics)[1])


def bring_back(node):
    """Gives its first weight."""
    run("podman", "start", stack.container(node))
    # It may have another hardware address now, and its neighbours would remember the old one for half a minute.
    run(*"ip -all netns exec ip neighbour flush all".split())
    return stack.eventually(f"HAProxy finds {node} ready", lambda: weight(node))


def await_tasks():
    for file in (Path(f"{name}.accepted") for name in stack.BALANCERS):
        file.write_text("")
        stack.eventually(f"tasks come to {file}", lambda: len(file.read_text().split()) >= TASKS_PER_SECOND)


@contextlib.contextmanager
def load(occasion):
    clients = {
        name: subprocess.Popen([stack.CLUSTER / "lib/load", url, "--rate", str(TASKS_PER_SECOND), "--accepted", f"{name}.accepted"],
                               stdout=subprocess.PIPE)
        for name, url in stack.BALANCERS.items()}
    await_tasks()
    yield
    for name, client in clients.items():
        client.terminate()
        counts = json.loads(client.communicate()[0])
        verify(f"{name}: {occasion}, none of {counts['requests']} requests fails (the longest: {counts['longest_ms']} ms)",
               [str(counts)] if client.returncode else [])


def check_rolling_restart():
    codes, weights = [], []
    with load("with every node restarted in turn"):
        for node in stack.NODES:
            run("podman", "stop", "--time", "60", stack.container(node))
            codes.append(stack.state(node)["ExitCode"])
            stack.eventually(f"HAProxy marks {node} as down", lambda: not weight(node))
            weights.append(bring_back(node))
            await_tasks()
    verify("each container stopped with exit code 0", [str(code) for code in codes if code])
    verify("haproxy: a node that is back starts slowly", [] if min(weights) < 100 else [f"weights {weights}"])


def check_death():
    with load("with the leader killed"):
        leader = stack.eventually("somebody leads", lambda: stack.cluster()["leader"])
        run("podman", "kill", stack.container(leader))
        await_tasks()
    bring_back(leader)


def check_new_certificate():
    """It is signed with the former one's key, so that clients trust both."""
    run(*"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=renewed -CA secrets/site.crt
        -CAkey secrets/site.pem -addext subjectAltName=IP:127.0.0.1 -keyout renewed.key -out renewed.crt""".split())
    renewed = Path("renewed.crt").read_text()
    with load("with its certificate replaced"):
        Path("secrets/site.pem").write_text(Path("renewed.key").read_text() + renewed)
        for name, signal in ("haproxy", "USR2"), ("nginx", "HUP"):
            run("podman", "kill", "--signal", signal, stack.container(name))
            address = "127.0.0.1", urllib.parse.urlsplit(stack.BALANCERS[name]).port
            stack.eventually(f"{name} shows the new certificate", lambda: ssl.get_server_certificate(address) == renewed)
        await_tasks()


def status_after_reset(request):
    """What a client is told whose request reached node1 and lost its connection there.

    A packet filter resets it. Killing a node seldom meets a request, and a balancer may see that coming.
    """
    mark = uuid.uuid4().hex
    iptables = ["nsenter", "--net", "--target", str(stack.state("node1")["Pid"]), "iptables"]
    run(*iptables, *f"-I INPUT -p tcp --dport 8080 -m string --algo kmp --string {mark} -j REJECT --reject-with tcp-reset".split())

    def attempt():
        answer = subprocess.run([*request(), f"-HX-Mark: {mark}", "-o", os.devnull, "-w", "%{http_code}"], capture_output=True, text=True)
        resets = int(run(*iptables, "-nvxL", "INPUT", "1").split()[0])
        return resets and answer.stdout

    return stack.eventually("a request goes to node1", attempt)


def check_retries(name, url):
    requests = [lambda: curl(f"{url}/api/v1/agents"), lambda: submission(url, key()), lambda: submission(url)]
    statuses = [status_after_reset(request) for request in requests]
    verify(f"{name}: a GET and a keyed POST that lose their node are retried on another; a POST without a key is not repeated",
           [] if statuses == ["200", "201", "502"] else [str(statuses)])


def check_flood(name, url):
    """Shuts this address out for a while. The nodes set no limit on the path."""
    codes = run(*curl("--parallel", "-o", "/dev/null", "-w", "%{http_code} ", f"{url}/livez?attempt=[1-{TOO_MANY_REQUESTS}]"))
    verify(f"{name}: a flood from one address gets 429", set(codes.split()) ^ {"200", "429"})
