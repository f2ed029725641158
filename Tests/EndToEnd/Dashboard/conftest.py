"""All tests share one cluster. Each restores what it breaks."""

import os
import sys
from pathlib import Path

import pytest
from harness import free_port_range, is_listening, running_cluster, running_server
from harness.browser import DESKTOP, chromium
from harness.projects import create_project

ROLES = ["viewer", "user", "analyst", "manager", "cluster_admin"]


def pytest_collection_modifyitems(items):
    """The example's test kills the leader, so it runs last."""
    items.sort(key=lambda item: ("empty_cluster" not in item.name, item.path.name == "test_browser_chat.py"))


@pytest.fixture(scope="session")
def cluster(tmp_path_factory, node_count):
    secret = tmp_path_factory.mktemp("oidc") / "secret"
    secret.write_text("the client's secret")
    port = free_port_range()
    # Another site than the cluster's 127.0.0.1, as a real identity provider is.
    oidc = {
        "AMAS_ACCESS_OIDC_ISSUER": f"http://localhost:{port + 81}",
        "AMAS_ACCESS_OIDC_CLIENT_ID": "amas",
        "AMAS_ACCESS_OIDC_CLIENT_SECRET_FILE": str(secret),
        "AMAS_ACCESS_OIDC_REDIRECT_URL": f"http://127.0.0.1:{port}/api/v1/auth/oidc/callback",
        "AMAS_ACCESS_OIDC_DEFAULT_ROLES": "viewer",
        "AMAS_EGRESS_ALLOW_HTTP": "true",
        "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32",
        # The tests log in more often than people do.
        "AMAS_HTTP_LOGINS_PER_MINUTE": "1000",
        # A breaker that a test opens stays open until the test resets it.
        "AMAS_BREAKER_FIRST_WAIT_SECONDS": "3600",
        "AMAS_BREAKER_LONGEST_WAIT_SECONDS": "3600",
    }
    command = [sys.executable, "-m", "oidc_provider_mock", "--host", "127.0.0.1", "--port", str(port + 81)]
    amas, simulator = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    with (
        running_server(command, lambda: is_listening(port + 81)),
        running_cluster(amas, simulator, port, "--nodes", str(node_count), **oidc) as running,
    ):
        for role in ROLES:
            running.create_user(role, role)
        yield running


@pytest.fixture(scope="session")
def chat_project(tmp_path_factory):
    return create_project("chat", tmp_path_factory.mktemp("projects"))


@pytest.fixture(scope="session")
def browser():
    with chromium(headless_shell=True) as launched:
        yield launched


@pytest.fixture
def page(browser, cluster):
    """Fails the test after a script error, a policy violation, a native dialog or a request to another host."""
    problems = []
    with browser.new_context(viewport=DESKTOP, base_url=cluster.url) as context:
        context.on("weberror", lambda error: problems.append(error.error.stack))
        context.on("dialog", lambda dialog: (problems.append(dialog.message), dialog.dismiss()))
        context.on("console", lambda line: "Content Security Policy" in line.text and problems.append(line.text))
        context.on("request", lambda sent: "evil.invalid" in sent.url.split("/")[2] and problems.append(sent.url))
        yield context.new_page()
    assert problems == []
