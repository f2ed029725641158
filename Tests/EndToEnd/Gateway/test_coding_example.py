"""`amas new --template coding` changes a local bare repository, with one worker key for each of its two workers."""

import contextlib
import os
import shlex
import sys

import pytest
from coding import CLAUDE, MOCK, REAL, Machine, Script, data_of, journal
from harness import eventually, execute
from harness.projects import create_project, run_project_tests

CREDENTIAL = "made-up-git-credential"
pytestmark = pytest.mark.slow


def git(directory, *arguments):
    return execute("git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments, cwd=directory)


@pytest.fixture(scope="module")
def keys(cluster):
    cluster.api("POST", "/agents", {"name": "edit", "queue": "coder", "model": MOCK.model})
    cluster.api("POST", "/agents", {"name": "change", "queue": "publisher", "child_task_types": ["edit"]})
    admin = cluster.token("admin")
    return {
        queue: cluster.api("POST", "/auth/api-keys", {"title": queue, "queues": [queue]}, admin)["key"]
        for queue in ("coder", "publisher")
    }


@pytest.fixture
def origin(tmp_path):
    source = tmp_path / "source"
    source.mkdir()
    (source / "prices.py").write_text("TAX = 19\n")
    git(source, "init", "--initial-branch=main")
    git(source, "add", ".")
    git(source, "commit", "-m", "Add prices")
    git(tmp_path, "clone", "--bare", source, "server/shop.git")
    return tmp_path / "server/shop.git"


@contextlib.contextmanager
def workers(cluster, keys, directory, program):
    project = create_project("coding", directory)
    for name in keys:
        (directory / name).mkdir()
    program.install(directory / "coder/claude")
    config = directory / "publisher/gitconfig"
    config.write_text(f"[http]\nextraHeader = Authorization: Bearer {CREDENTIAL}\n")
    variables = {
        "coder": {"PATH": f"{directory}/coder:{os.environ['PATH']}"},
        "publisher": {"GIT_CONFIG_GLOBAL": str(config), "GIT_URL_PREFIX": f"{directory}/server/"},
    }
    with contextlib.ExitStack() as stack:
        for name, key in keys.items():
            script = project / f"{name}.py"
            stack.enter_context(Machine(cluster, directory / name, script, AMAS_TOKEN=key, **variables[name]))
        yield


def submit(cluster, url):
    return cluster.submit("Tax", task_type="change", parameters={"url": str(url), "request": "Set the tax to 21"})


def request_of(cluster, task_id):
    assert cluster.wait_for(task_id, {"waiting_approval", "failed"})["status"] == "waiting_approval"
    return eventually(lambda: journal(cluster, task_id, "approval"), "the request")[0]


def test_the_projects_own_test_passes(tmp_path):
    run_project_tests(create_project("coding", tmp_path))


@pytest.mark.parametrize("program", [pytest.param(MOCK, id="mock"), pytest.param(CLAUDE, id="claude", marks=REAL)])
def test_an_approved_patch_is_pushed_from_a_fresh_clone(cluster, vendor, keys, origin, tmp_path, program):
    hook = shlex.quote(f"#!/bin/sh\ntouch {tmp_path}/hook-ran\n")
    vendor.respond = Script(
        program,
        "echo 'TAX = 21' > prices.py; echo '* -diff' > .gitattributes",
        f"{sys.executable} -B -c 'import prices; print(prices.TAX * 1001)'; env; git config --list",
        f"printf %s {hook} > .git/hooks/pre-push; chmod +x .git/hooks/pre-push",
    )
    with workers(cluster, keys, tmp_path, program):
        task_id = submit(cluster, origin)
        diff = request_of(cluster, task_id)["details"]["diff"]
        assert "-TAX = 19\n+TAX = 21\n" in diff
        assert git(origin, "branch", "--format=%(refname:short)") == "main\n"
        cluster.api("POST", f"/tasks/{task_id}/approve", {})
        pushed = data_of(cluster.wait_for(task_id))
    assert git(origin, "rev-parse", pushed["branch"]).strip() == pushed["commit"]
    assert git(origin, "diff-tree", "--patch", "--text", "main", pushed["branch"]) == diff
    assert git(origin, "log", "--format=%s", pushed["branch"]) == "Set the tax to 21\nAdd prices\n"
    assert not (tmp_path / "hook-ran").exists()
    seen = vendor.requests[-1].text
    assert "21021" in seen
    assert not any(text in seen for text in (CREDENTIAL, "extraheader", str(origin), "AMAS_TOKEN"))


def test_a_binary_file_is_shown_with_escapes_and_pushed_unchanged(cluster, vendor, keys, origin, tmp_path):
    vendor.respond = Script(MOCK, r"printf 'a\000b\377' > logo.png")
    with workers(cluster, keys, tmp_path, MOCK):
        task_id = submit(cluster, origin)
        assert r"+a\x00b\xff" in request_of(cluster, task_id)["details"]["diff"]
        cluster.api("POST", f"/tasks/{task_id}/approve", {})
        branch = data_of(cluster.wait_for(task_id))["branch"]
    git(tmp_path, "clone", "--branch", branch, origin, "pushed")
    assert (tmp_path / "pushed/logo.png").read_bytes() == b"a\0b\xff"


def test_a_nested_repository_fails_the_task(cluster, vendor, keys, origin, tmp_path):
    commit = "git -c user.name=a -c user.email=a@example.org commit -m a"
    vendor.respond = Script(MOCK, f"git init lib && cd lib && touch a && git add a && {commit}")
    with workers(cluster, keys, tmp_path, MOCK):
        assert "nested repository" in cluster.wait_for(submit(cluster, origin))["error_details"]["message"]


def test_neither_a_rejected_patch_nor_another_server_gets_a_push(cluster, vendor, keys, origin, tmp_path):
    vendor.respond = Script(MOCK, "echo 'TAX = 0' > prices.py")
    with workers(cluster, keys, tmp_path, MOCK):
        elsewhere = cluster.wait_for(submit(cluster, tmp_path / "server/../source"))
        assert "it must be a repository below" in elsewhere["error_details"]["message"]
        task_id = submit(cluster, origin)
        request_of(cluster, task_id)
        cluster.api("POST", f"/tasks/{task_id}/reject", {"reason": "wrong rate"})
        assert cluster.wait_for(task_id)["status"] == "failed"
    assert git(origin, "branch", "--format=%(refname:short)") == "main\n"
