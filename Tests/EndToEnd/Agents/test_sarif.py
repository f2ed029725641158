"""SARIF logs follow GitHub's rules."""

import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import execute

SOURCE = "def total(request):\n    return eval(request.args['formula'])\n"


def uris(run):
    return {result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"] for result in run["results"]}


def export(project, task, query=""):
    return project.cluster.api("GET", f"/tasks/{task['task_id']}/sarif{query}")["runs"][0]


@pytest.mark.parametrize(
    "directory, target",
    [("shop", "my services/api"), ("shop/my services", "api/views.py"), (".", "shop"), ("shop/docs", "../my services")],
)
def test_paths_start_at_the_root_of_the_repository(cluster, project, directory, target):
    project.add({"shop/my services/api/views.py": SOURCE, "shop/docs/index.md": "# Shop\n"})
    execute("git", "init", "--quiet", project.path / "shop")
    environment = {"PATH": os.environ["PATH"], "HOME": str(project.path)}
    environment |= {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}

    def cli(*words):
        output = execute(cluster.amas, *words, "-o", "sarif", cwd=project.path / directory, env=environment)
        return json.loads(output)["runs"][0]

    alone = cli("run", "security_scan", target, "--local")
    uploaded = cli("run", "security_scan", target)
    later = cli("task", "findings", uploaded["properties"]["task_id"], "--uploaded-from", target)
    assert uris(alone) == uris(uploaded) == uris(later) == {"my%20services/api/views.py"}


def test_rules_are_described_and_the_most_severe_results_are_kept(cluster, project):
    project.add({"a.py": "import hashlib\npassword_hash = hashlib.md5(password)\n", "views.py": SOURCE})
    task = project.run("security_scan").task
    whole = export(project, task)
    for rule in whole["tool"]["driver"]["rules"]:
        assert all(rule[name]["text"] for name in ("shortDescription", "fullDescription", "help"))
    assert len({result["properties"]["severity"] for result in whole["results"]}) > 1
    assert export(project, task, f"?max_results={len(whole['results'])}") == whole
    cut = export(project, task, "?max_results=1")
    assert uris(cut) == {f"{project.path.name}/views.py"} and len(cut["results"]) == 1
    assert f"max_results: {len(whole['results']) - 1}." in json.dumps(cut["invocations"])
    assert cluster.send("GET", f"/api/v1/tasks/{task['task_id']}/sarif?max_results=0").status == 400


class Site(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()


def test_a_url_becomes_a_relative_path(project):
    with ThreadingHTTPServer(("127.0.0.1", 0), Site) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        url = f"http://localhost:{server.server_port}/shop"
        run = export(project, project.run("security_scan", target=url).task)
        server.shutdown()
    assert "localhost/shop" in uris(run) and not any(":" in uri for uri in uris(run))
    assert url in [result["locations"][0].get("message", {}).get("text") for result in run["results"]]
