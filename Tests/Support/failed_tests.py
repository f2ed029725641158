"""A pytest plugin that shows the servers' logs beside a failed test, and runs only the failed tests again."""

from pathlib import Path

import pytest
from harness.server_logs import running_servers_tails

FAILED = pytest.StashKey[set[str]]()


def pytest_addoption(parser):
    parser.addoption(
        "--failed-tests",
        metavar="FILE",
        type=Path,
        help="if FILE exists, run only the tests that it lists; write the tests that fail to it",
    )


def pytest_configure(config):
    config.stash[FAILED] = set()


def pytest_collection_modifyitems(config, items):
    path = config.getoption("failed_tests")
    if not path or not path.exists():
        return
    failed = set(path.read_text().splitlines())
    # A failed test that was renamed may be any of the others.
    if failed <= {item.nodeid for item in items}:
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid not in failed])
        items[:] = [item for item in items if item.nodeid in failed]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed:
        item.config.stash[FAILED].add(item.nodeid)
        if lines := running_servers_tails():
            report.sections.append(("The logs of the servers end with", "\n".join(lines)))
    return report


def pytest_sessionfinish(session, exitstatus):
    if path := session.config.getoption("failed_tests"):
        # After an interrupt or a collection error, some tests have not run, so the next run needs all of them.
        if exitstatus == pytest.ExitCode.TESTS_FAILED:
            path.write_text("".join(f"{name}\n" for name in sorted(session.config.stash[FAILED])))
        else:
            path.unlink(missing_ok=True)
