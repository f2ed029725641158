"""The pull-request recipe against a real Gitea: its webhook, its private repository and its API."""

import base64
import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from client import eventually
from harness import send, unique
from mocks.server import credential
from repository import NEW_FLAW, OLD_FLAW

pytestmark = [
    pytest.mark.only_all,
    pytest.mark.skipif(not os.environ["TEST_GITEA"], reason="the Gitea test needs --all and micromamba"),
]

CONFIGURATION = """
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://localhost:{port}/
LOCAL_ROOT_URL = http://127.0.0.1:{port}/
OFFLINE_MODE = true
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[actions]
ENABLED = false
[webhook]
ALLOWED_HOST_LIST = loopback
[log]
LEVEL = Warn
"""


class Gitea:
    platform = "github"

    def __init__(self, port: int, tokens: dict[str, str]) -> None:
        self.url, self.tokens = f"http://localhost:{port}", tokens
        self.config = {"base_url": f"{self.url}/api/v1", "repositories": ["acme/shop"]}
        self.credentials = {"token": tokens["bot"], "webhook_secret": credential()}

    def api(self, method: str, path: str, body: object = None):
        headers = {"Authorization": f"token {self.tokens['acme']}", "Content-Type": "application/json"}
        reply = send(method, f"{self.url}/api/v1{path}", body and json.dumps(body).encode(), headers)
        assert 200 <= reply.status < 300, reply
        return reply.json

    def commit(self, path: str, content: str, **branches: str) -> str:
        body = {"content": base64.b64encode(content.encode()).decode(), **branches}
        return self.api("POST", f"/repos/acme/shop/contents/{path}", body)["commit"]["sha"]


@pytest.fixture
def gitea(amas):
    port = amas.cluster.port + 83
    with tempfile.TemporaryDirectory(prefix="amas-gitea-") as name:
        home = Path(name)
        (home / "app.ini").write_text(CONFIGURATION.format(port=port))
        # Gitea does not run as root, and another user may be unable to reach the original.
        command = [shutil.copy(os.environ["TEST_GITEA"], home), "--work-path", home, "--config", home / "app.ini"]
        options = {"env": {"PATH": os.defpath, "HOME": name}, "cwd": home, "text": True}
        if os.getuid() == 0:
            options |= {"user": "nobody", "group": "nogroup", "extra_groups": []}
            for path in (home, home / "app.ini"):
                shutil.chown(path, "nobody")
        subprocess.run([*command, "migrate"], check=True, **options)
        tokens = {}
        for user in ("acme", "bot"):
            account = ["--username", user, "--email", f"{user}@acme.example", "--random-password"]
            create = [*command, "admin", "user", "create", *account, "--must-change-password=false", "--access-token"]
            tokens[user] = credential(subprocess.check_output(create, **options).partition("created...")[2].split()[0])
        with subprocess.Popen([*command, "web"], **options) as server:
            try:
                eventually(lambda: send("GET", f"http://127.0.0.1:{port}/api/healthz", None, {}).status == 200, "Gitea")
                yield Gitea(port, tokens)
            finally:
                server.terminate()


def test_a_pull_request_is_reviewed_at_each_commit(amas, gitea):
    shop, secret = "/repos/acme/shop", unique("gitea-")
    gitea.api("POST", "/user/repos", {"name": "shop", "private": True, "auto_init": True, "default_branch": "main"})
    gitea.api("PUT", f"{shop}/collaborators/bot", {"permission": "write"})
    gitea.commit("old.py", OLD_FLAW, branch="main")
    commits = [gitea.commit("app.py", NEW_FLAW, branch="main", new_branch="topic")]

    integration = amas.connect(gitea)
    amas.cli("integrations", "test", integration["name"])
    amas.cli("secrets", "set", secret, "--host", gitea.url, "--username", "bot", stdin=gitea.tokens["bot"])
    amas.cli("recipes", "review-pull-requests", integration["name"], "--secret", secret)
    hook = {"url": integration["webhook_url"], "content_type": "json", "secret": gitea.credentials["webhook_secret"]}
    events = ["pull_request", "issues", "issue_comment", "push"]
    gitea.api("POST", f"{shop}/hooks", {"type": "gitea", "config": hook, "events": events, "active": True})

    number = gitea.api("POST", f"{shop}/pulls", {"title": "Add a calculator", "head": "topic", "base": "main"})[
        "number"
    ]
    amas.deliveries(integration, 1)
    commits.append(gitea.commit("more.py", NEW_FLAW, branch="topic"))
    amas.deliveries(integration, 2)

    reviews = gitea.api("GET", f"{shop}/pulls/{number}/reviews")
    assert [(review["user"]["login"], review["commit_id"]) for review in reviews] == [("bot", sha) for sha in commits]
    for review, paths in zip(reviews, (["app.py"], ["app.py", "more.py"]), strict=True):
        comments = gitea.api("GET", f"{shop}/pulls/{number}/reviews/{review['id']}/comments")
        assert sorted((comment["path"], comment["position"]) for comment in comments) == [(path, 2) for path in paths]
        assert "old.py" not in review["body"]

    amas.perform(integration, "create_issue", title="From AMAS", body="Text")
    amas.perform(integration, "add_comment", number=number, body="From AMAS")
    gitea.api("POST", f"{shop}/issues", {"title": "From a person"})
    eventually(lambda: "From a person" in repr(amas.events(integration)), "the person's issue")
    assert "From AMAS" not in repr(amas.events(integration))
    assert len(gitea.api("GET", f"{shop}/issues?type=issues")) == 2


def test_a_patch_becomes_a_pull_request(amas, gitea):
    shop = "/repos/acme/shop"
    gitea.api("POST", "/user/repos", {"name": "shop", "private": True, "auto_init": True, "default_branch": "main"})
    gitea.api("PUT", f"{shop}/collaborators/bot", {"permission": "write"})
    gitea.commit("src/a.py", "old\n", branch="main")
    patch = "--- a/src/a.py\n+++ b/src/a.py\n@@ -1,1 +1,1 @@\n-old\n+new\n"
    patch += "--- /dev/null\n+++ b/tests/b.py\n@@ -0,0 +1,1 @@\n+pass\n"
    amas.perform(amas.connect(gitea), "propose_patch", title="Fix", base="main", patch=patch)
    (pull,) = gitea.api("GET", f"{shop}/pulls")
    for path, expected in {"src/a.py": b"new\n", "tests/b.py": b"pass\n"}.items():
        stored = gitea.api("GET", f"{shop}/contents/{path}?ref={pull['head']['ref']}")
        assert base64.b64decode(stored["content"]) == expected
