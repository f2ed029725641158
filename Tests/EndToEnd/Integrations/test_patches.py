"""A pull request from the patch of an agent."""

import json

import pytest
import webhooks
from client import Amas
from harness import eventually, free_port_range, running_cluster
from harness.provider import Provider, Script
from mocks.github_git import GitHubWithGit
from repository import NEW_FLAW

WORKFLOW = ".github/workflows/check.yml"
CALLS = [
    ("edit_file", {"path": "app.py", "old_text": "eval", "new_text": "float"}),
    ("write_file", {"path": WORKFLOW, "content": "name: ${{ github.ref }}\n"}),
]


@pytest.fixture
def with_model(amas):
    settings = {name: value for name, value in amas.cluster.environment.items() if name.startswith("AMAS_EGRESS")}
    with Provider() as provider:
        provider.scripts["security_scan of acme/shop"] = Script([CALLS, "The formula is a number now."])
        settings["AMAS_PROVIDERS"] = provider.setting
        with running_cluster(amas.cluster.amas, None, free_port_range(), **settings) as cluster:
            yield Amas(cluster)
        provider.shutdown()


@pytest.mark.slow
def test_the_recipe_opens_a_pull_request_after_an_approval_of_the_diff(with_model, start, repository):
    amas = with_model
    github = start(GitHubWithGit)
    github.repository = repository
    (repository.directory / "app.py").touch(0o755)
    commit = repository.commit({"app.py": "# Far from the change.\n\n\n\n\n" + NEW_FLAW})
    integration = amas.connect(github, git_url=repository.server)
    amas.cli("recipes", "propose-patches", integration["name"], "--repository", "acme/shop", "--type", "security_scan")
    push = {"ref": "refs/heads/main", "after": commit, "repository": {"full_name": "acme/shop"}}
    webhooks.github(github.webhook_secret, "push", push).deliver(amas, integration)
    task_id = eventually(lambda: amas.listed("/tasks"), "the task")[0]["task_id"]
    approval = eventually(lambda: amas.api("GET", f"/tasks/{task_id}/progress")["steps"][1].get("approval"), "approval")
    assert "including CI configuration" in approval["subject"] and approval["parameters"]["ci_files"] == [WORKFLOW]
    assert "+    return float(" in approval["parameters"]["patch"]
    assert repository.git("branch") == "* main" and not github.pulls

    amas.api("POST", f"/tasks/{task_id}/approve", {"request": approval["request"]})
    (delivery,) = amas.deliveries(integration, 1)
    (pull,) = github.pulls
    branch = pull["head"]["ref"]
    assert repository.git("diff", "--summary", "main", branch) == f"create mode 100644 {WORKFLOW}"
    assert repository.git("show", f"{branch}:app.py").endswith("float(request.args['formula'])")
    assert "Far from the change" not in json.dumps(amas.delivery(delivery))


def test_a_patch_that_no_longer_applies_creates_nothing(amas, start, repository):
    github = start(GitHubWithGit)
    github.repository = repository
    repository.commit({"app.py": NEW_FLAW})
    patch = "--- a/app.py\n+++ b/app.py\n@@ -1,1 +1,1 @@\n-old\n+new\n"
    delivery = amas.trigger(amas.connect(github), "propose_patch", title="Fix", base="main", patch=patch)
    assert "app.py has changed near line 1" in amas.outcome(delivery, "failed")["error"]
    assert repository.git("branch") == "* main"
