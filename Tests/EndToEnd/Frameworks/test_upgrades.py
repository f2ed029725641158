"""The suite has the oldest supported release of each framework, and TEST_NEWEST_FRAMEWORKS the newest."""

import contextlib
import importlib.metadata
import importlib.util
import os
import re
import subprocess
import sys
import warnings
from pathlib import Path

import agents
import pytest
from amas.adapters import _runs, _versions
from harness import PROJECT, eventually, unique
from packages import extract_package
from scripted import orders, script
from support import TIMEOUT, awaited_approval, node_urls
from support_agents import SUPPORTS

pytestmark = pytest.mark.three_nodes

RELEASE = "34e0ce8"
HERE = Path(__file__).parent
SOURCES = PROJECT / "Sources/Python"


def environment_with(package, **variables):
    return {**os.environ, "PYTHONPATH": f"{package}:{os.environ['PYTHONPATH']}", **variables}


def test_waiting_tasks_finish_after_upgrades_of_the_package_and_the_frameworks(cluster, client, model, tmp_path):
    queue = unique("upgrade_")

    @contextlib.contextmanager
    def worker(python, package, **variables):
        environment = environment_with(package, AMAS_URL=node_urls(cluster), AMAS_TOKEN=cluster.key, **variables)
        with subprocess.Popen([python, HERE / "upgrade_worker.py", queue, tmp_path], env=environment) as process:
            try:
                yield
            finally:
                process.terminate()

    def await_approvals(order):
        for task in tasks:
            eventually(lambda task=task: client.get(task).status in ("waiting_approval", "failed"), task, 3 * TIMEOUT)
            assert client.get(task).error is None
            assert awaited_approval(cluster, task)["parameters"]["arguments"] == {"order": order}

    first = script([*orders("look", "A"), ("delegate", {"input": script(orders("look", "B"))})])
    second = script(orders("look", "C"), orders("pay", "D"), orders("pay", "E"))
    extract_package(RELEASE, tmp_path)
    cluster.api("POST", "/agents", {"agent_id": queue, "name": queue, "queue": queue})
    parameters = [{"framework": name, "prompts": [first, second]} for name in [*SUPPORTS, "session", "cached"]]
    tasks = [client.submit(queue, each, max_attempts=1).id for each in parameters]
    for package, order in (tmp_path, "D"), (SOURCES, "E"):
        with worker(sys.executable, package):
            await_approvals(order)
        for task in tasks:
            client.approve(task)
    with worker(os.environ["TEST_NEWEST_FRAMEWORKS"], SOURCES, AMAS_VERSION="2"):
        for task in tasks:
            finished = client.wait(task, timeout=3 * TIMEOUT)
            assert (finished.error, finished.data) == (None, ["<A> <B>", "<C> <D> <E>"])
            assert sorted((tmp_path / task).read_text()) == list("ABCDE")
    assert len(model.requests) == 8 * len(tasks)


@pytest.mark.parametrize(
    "files",
    [
        "test_openai_agents.py test_pydantic_ai.py test_steering.py",
        # Only that environment has deepagents.
        "test_workspaces.py -k deep",
        pytest.param(
            "test_conformance.py test_langgraph.py test_run_state.py test_cancelled_runs.py test_changed_code.py",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_the_adapters_pass_their_tests_with_the_newest_frameworks(files):
    plugins = ["-p", "no:cacheprovider", "-p", "node_count"]
    command = [os.environ["TEST_NEWEST_FRAMEWORKS"], "-m", "pytest", "-q", *plugins, *files.split()]
    subprocess.run(command, cwd=HERE, env=environment_with(SOURCES), check=True)


@pytest.mark.parametrize("package", _versions.SUPPORT)
def test_the_supported_releases_are_the_tested_ones(package):
    support = _versions.SUPPORT[package]
    assert importlib.metadata.version(package).startswith(support.oldest)
    assert f"\n{package}=={support.newest}." in (HERE / "newest-constraints.txt").read_text()
    assert re.search(rf'"{package}(\[\w+\])?>={support.oldest},', (SOURCES / "pyproject.toml").read_text())


@pytest.mark.parametrize("package", _versions.SUPPORT)
def test_an_untested_release_gets_a_warning_and_an_old_one_is_refused(package, monkeypatch):
    def import_adapter(version):
        monkeypatch.setattr(importlib.metadata, "version", lambda _: version)
        spec = importlib.util.find_spec(f"amas.adapters.{support.extra.replace('-', '_')}")
        spec.loader.exec_module(importlib.util.module_from_spec(spec))

    support = _versions.SUPPORT[package]
    with warnings.catch_warnings(action="error"):
        import_adapter(f"{support.newest}.99")
    with pytest.warns(UserWarning, match=f"{package} {support.newest}0.0rc1 is untested"):
        import_adapter(f"{support.newest}0.0rc1")
    with pytest.raises(ImportError, match=f"cannot work with {package} 0.9.0: it is too old"):
        import_adapter("0.9.0")


@pytest.mark.parametrize("needed", [["missing"], ["run", "missing"]])
def test_a_release_without_a_wrapped_function_or_parameter_is_refused(needed):
    with pytest.raises(ImportError, match=r"openai-agents 0.*'missing'"), _versions.requiring("openai-agents"):
        _runs.wrap(agents.Runner, needed[0], print, *needed[1:])
