"""The Python package from a git URL, and without what only Linux has."""

import asyncio
import shutil
import subprocess
import sys

import amas
from harness import PROJECT, unique
from support import TIMEOUT, create_agent

# Leaves what Windows has of the modules that differ between systems.
WITHOUT_POSIX = """
import os, select, signal, socket, sys
for name in "fcntl", "grp", "pwd", "resource", "termios":
    sys.modules[name] = None
missing = {
    os: "fork register_at_fork lockf getuid geteuid killpg uname sched_getaffinity O_CLOEXEC O_NONBLOCK",
    select: "epoll poll",
    signal: "SIGKILL SIGHUP SIGALRM SIGCHLD SIGUSR1 pthread_sigmask pthread_kill setitimer",
    socket: "AF_UNIX MSG_DONTWAIT SO_REUSEPORT TCP_QUICKACK TCP_USER_TIMEOUT TCP_CORK",
}
for module, names in missing.items():
    for name in names.split():
        delattr(module, name)
"""
PROGRAM = """
import threading
import amas, amas.testing

queue, url, key = sys.argv[1:]
worker = amas.Worker(queue, url=url, token=key)

@worker.agent(queue)
def agent(ctx):
    ctx.delay(0.01)
    return ctx.step("double", lambda: 2 * ctx.parameters["number"])

with amas.testing.Environment(worker, interrupt=True) as env:
    print(env.submit(queue, {"number": 2}).result())

def submit():
    try:
        with amas.Client(url, key) as client:
            print(client.run(queue, {"number": 3}).data)
    finally:
        worker.stop()

threading.Thread(target=submit).start()
worker.run()
"""


def test_a_worker_and_the_test_environment_need_nothing_of_posix(cluster):
    queue = unique("agent_")
    create_agent(cluster, queue, queue)
    command = [sys.executable, "-c", WITHOUT_POSIX + PROGRAM, queue, cluster.url, cluster.key]
    assert subprocess.check_output(command, text=True, timeout=TIMEOUT).split() == ["4", "6"]


def test_the_documented_git_url_installs_the_package(tmp_path):
    requirement = "amas-sdk @ git+https://HOST/amas.git#subdirectory=Sources/Python"
    assert requirement in (PROJECT / "docs/quick-start.md").read_text()
    repository = tmp_path / "amas.git"
    shutil.copytree(PROJECT / "Sources/Python", repository / "Sources/Python")
    for arguments in ["init"], ["add", "."], ["commit", "--message", "All"]:
        git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments]
        subprocess.run(git, cwd=repository, check=True, capture_output=True)
    # The tests' environment has the build backend, and the system's Python has pip.
    pip = [shutil.which("python3", path="/usr/local/bin:/usr/bin"), "-m", "pip", "--python", sys.executable, "install"]
    options = ["--quiet", "--no-index", "--no-build-isolation", "--target", tmp_path / "site"]
    subprocess.run([*pip, *options, requirement.replace("https://HOST", f"file://localhost{tmp_path}")], check=True)
    code = "import amas, importlib.metadata as m; print(amas.__file__, *(each.name for each in m.distributions()))"
    printed = subprocess.check_output([sys.executable, "-S", "-c", code], cwd=tmp_path / "site", text=True)
    assert printed.split() == [str(tmp_path / "site/amas/__init__.py"), "amas-sdk"]


def test_the_traceback_in_a_workers_log_starts_at_the_agent(serve, client, caplog):
    async def broken(ctx):
        raise amas.NonRetryableError("no")

    client.wait(client.submit(serve(broken)).id, timeout=TIMEOUT)
    (record,) = [record for record in caplog.records if record.exc_info]
    assert record.exc_info[2].tb_frame.f_code.co_name == "broken"


def test_the_traceback_of_a_task_in_a_group_starts_at_its_function(serve, client, caplog):
    async def member():
        raise ValueError("no")

    async def grouped(ctx):
        async with asyncio.TaskGroup() as group:
            group.create_task(member())

    client.wait(client.submit(serve(grouped), max_attempts=1).id, timeout=TIMEOUT)
    (record,) = [record for record in caplog.records if record.exc_info]
    assert record.exc_info[1].exceptions[0].__traceback__.tb_frame.f_code.co_name == "member"
