"""The rules of `ctx.directory`, and the traps of a real disk."""

import asyncio
import contextlib
import io
import os
import shutil
import subprocess
import sys
import tarfile
import threading
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from amas._checkpoints.directory import disk, location, working_copy
from amas._checkpoints.directory.options import Exclusions
from amas._checkpoints.directory.trees import MOST_PACKS
from amas.testing import Environment
from amas.testing._task import MemoryTask
from harness import eventually
from support import TIMEOUT

LOOK = amas.Checkpoint("look", read_only=True)


@pytest.fixture(autouse=True)
def root(tmp_path, monkeypatch):
    monkeypatch.setenv("AMAS_DIRECTORY_ROOT", str(tmp_path / "root"))
    return tmp_path / "root"


@pytest.fixture
def env():
    with Environment() as environment:
        yield environment


def submit(env, agent, directory=True, **fields):
    env.add(agent, "agent", directory=directory)
    return env.submit("agent", **fields)


def append(ctx, text, name="log"):
    with (ctx.directory / name).open("a") as file:
        file.write(text)


def read(ctx, name="log"):
    return (ctx.directory / name).read_text()


def packs_of(env):
    return [stored.content for stored in env._cluster.files._files.values()]


def members_of(pack):
    with tarfile.open(fileobj=io.BytesIO(pack)) as archive:
        return archive.getnames()


def test_only_changes_are_sent_and_a_replay_without_a_new_function_reads_nothing(env, monkeypatch):
    def agent(ctx):
        ctx.step("two", lambda: (append(ctx, "a", "a"), append(ctx, "b", "b")))
        ctx.step("nothing", lambda: (append(ctx, "", "temporary"), (ctx.directory / "temporary").unlink()))
        ctx.step("one", append, ctx, "more", "b")
        ctx.receive("note")
        return str(ctx.now())

    run = submit(env, agent)
    assert list(map(members_of, packs_of(env))) == [["files/a", "files/b"], ["files/b"]]
    assert run.directory(at="two") == {"a": b"a", "b": b"b"}
    monkeypatch.delattr(working_copy, "read_pack")
    run.send("note", None)
    assert run.status == "completed"


@pytest.mark.parametrize("large", [14, MOST_PACKS - 2, MOST_PACKS])
def test_a_long_history_has_few_packs_and_does_not_rewrite_a_large_one(env, large):
    def agent(ctx):
        for number in range(100):
            ctx.step("add", append, ctx, "x" * (1_000_000 if number == large else 1), str(number))
        ctx.delay(1)
        return len(ctx.step(LOOK, os.listdir, ctx.directory))

    run = submit(env, agent)
    assert run.result() == 100
    assert (
        max(len(each["directory"]["packs"]) for each in run._task.checkpoints.values() if "directory" in each)
        == MOST_PACKS
    )
    assert sum(f"files/{large}" in members_of(pack) for pack in packs_of(env)) == 1
    assert sum(len(members_of(pack)) for pack in packs_of(env)) <= 2 * 100


def test_two_changes_within_one_tick_are_both_stored(env, monkeypatch):
    scan = disk.scan
    monkeypatch.setattr(disk, "scan", lambda *args: {path: (*each[:2], 0, 0, 0) for path, each in scan(*args).items()})
    monkeypatch.setattr(location.Location, "now", lambda _: 0)

    def agent(ctx):
        for text in "ab":
            ctx.step("write", (ctx.directory / "file").write_text, text)

    assert submit(env, agent).directory() == {"file": b"b"}


@pytest.mark.parametrize("change", [os.unlink, lambda path: os.truncate(path, 1)], ids=["vanishes", "shrinks"])
@pytest.mark.parametrize("is_new", [True, False])
def test_a_file_may_change_between_the_scan_and_its_pack(env, monkeypatch, change, is_new):
    write_pack = working_copy.write_pack
    pending = []

    def late(*args):
        while pending:
            change(pending.pop())
        return write_pack(*args)

    def agent(ctx):
        ctx.step("first", append, ctx, "old", "other" if is_new else "log")
        ctx.step("second", lambda: (append(ctx, "old"), pending.append(ctx.directory / "log")))

    monkeypatch.setattr(working_copy, "write_pack", late)
    run = submit(env, agent)
    assert run.status == "completed"
    assert run.directory().get("log") == (None if change is os.unlink else b"o")


def test_read_only_directories_pipes_and_links_survive_a_rollback_and_a_restore(env, tmp_path, root):
    outside = tmp_path / "outside"
    outside.mkdir()

    def create(directory):
        (directory / "locked").mkdir()
        (directory / "locked/file").write_text("kept")
        os.utime(directory / "locked/file", ns=(1_700_000_000_123_456_789,) * 2)
        (directory / "locked").chmod(0o555)
        (directory / "link").symlink_to(outside)
        os.mkfifo(directory / "pipe")

    def damage(directory):
        (directory / "locked").chmod(0o755)
        shutil.rmtree(directory)
        directory.mkdir()
        (directory / "locked").symlink_to(outside)
        raise ValueError

    def look(directory):
        return [(directory / "locked").stat().st_mode & 0o777, (directory / "locked/file").stat().st_mtime_ns]

    def agent(ctx):
        ctx.step("create", create, ctx.directory)
        with contextlib.suppress(ValueError):
            ctx.step("damage", damage, ctx.directory)
        first = ctx.step(LOOK, look, ctx.directory)
        ctx.delay(1)
        return [first, ctx.step(LOOK, look, ctx.directory)]

    assert submit(env, agent).result() == [[0o555, 1_700_000_000_123_456_789]] * 2
    assert not list(outside.iterdir())
    eventually(lambda: not list(root.iterdir()), "the worker to remove the directory", TIMEOUT, interval=0.01)


@pytest.mark.parametrize(
    "names", [["files/../escaped"], ["/escaped"], ["other/file"], ["files/link", "files/link/file"]]
)
def test_a_restore_refuses_a_pack_that_would_write_elsewhere(env, tmp_path, names):
    def agent(ctx):
        ctx.step("write", append, ctx, "a")
        ctx.receive("note")
        ctx.step(LOOK, read, ctx)

    run = submit(env, agent)
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as archive:
        for name in names:
            member = tarfile.TarInfo(name)
            if name == "files/link":
                member.type, member.linkname = tarfile.SYMTYPE, str(tmp_path)
            archive.addfile(member)
    files = env._cluster.files._files
    ((key, stored),) = files.items()
    files[key] = stored._replace(content=content.getvalue())
    run.send("note", None)
    assert (run.status, run.attempts) == ("failed", 2)
    assert repr(names[-1]) in run.error
    assert os.listdir(tmp_path) == ["root"]


@pytest.mark.parametrize(
    "pattern, excluded, kept",
    [
        ("node_modules", ["node_modules", "a/node_modules/b"], ["node_modules2", "my_node_modules"]),
        ("*.log", ["a.log", "a/b.log"], ["a.logs", "alog"]),
        ("/build/", ["build", "build/a"], ["a/build"]),
        ("a/*/?", ["a/b/c"], ["a/b/cd", "a/b/b2/c", "x/a/b/c"]),
    ],
)
def test_patterns(pattern, excluded, kept):
    exclusions = Exclusions()
    exclusions.add("files", [pattern])
    assert [path for path in excluded + kept if exclusions.matches(f"files/{path}")] == excluded


@pytest.mark.parametrize(
    "limit, problem", [({"max_megabytes": 1}, "'large' (1.0 MiB)"), ({"max_files": 2}, "it has 3 files")]
)
def test_beyond_a_limit_the_step_fails_and_names_the_largest_paths(env, limit, problem):
    def agent(ctx):
        ctx.step("at the limit", lambda: (append(ctx, "x" * 2**20, "large"), append(ctx, "", "empty")))
        with contextlib.suppress(Exception):
            ctx.step("beyond", append, ctx, "x")

    run = submit(env, agent, amas.Directory(**limit))
    assert (run.status, run.attempts, list(run.checkpoints)) == ("failed", 1, ["at the limit"])
    assert problem in run.error


@pytest.mark.parametrize("pattern", ["**/.env", "./.env", "a/../.env", "!keep.log"])
def test_an_exclusion_that_would_not_match_as_in_git_is_rejected(pattern):
    amas.Directory(exclude=[".env", "/.env", "..data", "*.d/*", "a!"])
    with pytest.raises(ValueError, match="not supported"):
        amas.Directory(exclude=["node_modules", pattern])


@pytest.mark.parametrize("place", ["before a checkpoint", "before a wait", "at the end", "read_only"])
def test_a_change_that_a_replay_would_lack_fails_the_test(env, place):
    def agent(ctx):
        if place == "read_only":
            ctx.step(LOOK, append, ctx, "a")
        else:
            append(ctx, "a")
        if place == "before a checkpoint":
            ctx.step("write", append, ctx, "b")
        elif place == "before a wait":
            ctx.delay(1)

    run = submit(env, agent)
    assert "'log' changed outside a checkpoint" in run.error
    assert not run.checkpoints


def test_an_agent_and_a_cluster_must_have_directories(env, monkeypatch):
    assert "directory=True" in submit(env, lambda ctx: ctx.directory, directory=False).error
    job = MemoryTask.job
    monkeypatch.setattr(MemoryTask, "job", lambda task: job(task) | {"features": ["files"]})
    assert "the feature 'directories'" in submit(env, lambda ctx: None).error


def test_writers_take_turns_and_a_reader_runs_beside_them(env):
    async def write(ctx, letter, has_read):
        append(ctx, letter)
        await has_read.wait()
        append(ctx, letter)

    async def look(has_read):
        has_read.set()

    async def agent(ctx):
        has_read = asyncio.Event()
        await asyncio.gather(
            *(ctx.astep(each, write, ctx, each, has_read) for each in "abc"), ctx.astep(LOOK, look, has_read)
        )

    assert submit(env, agent).directory() == {"log": b"aabbcc"}


def test_a_function_that_waits_holds_no_turn_and_repeats_no_change(env):
    def waiter(ctx):
        append(ctx, "a")
        ctx.receive("first")
        append(ctx, "c")

    def sibling(ctx):
        ctx.receive("second")
        ctx.step("sibling", append, ctx, "b")

    def agent(ctx):
        with ThreadPoolExecutor() as pool:
            jobs = [pool.submit(ctx.step, "waiter", waiter, ctx), pool.submit(sibling, ctx)]
        return [job.result() for job in jobs]

    run = submit(env, agent)
    run.send("second", None)
    run.send("first", None)
    assert (run.status, run.directory()) == ("completed", {"log": b"abc"})


def test_reading_the_clock_does_not_tie_a_function_to_an_old_snapshot(env):
    def stamp(ctx):
        ctx.now()
        append(ctx, "b")
        if ctx.attempt == 1:
            env._cluster.expire(ctx._lease.token)

    def agent(ctx):
        if ctx.attempt > 1:
            ctx.step("sibling", append, ctx, "a")
        ctx.step("stamp", stamp, ctx)

    run = submit(env, agent)
    assert (run.error, run.directory()) == (None, {"log": b"ab"})


def test_a_next_try_replaces_the_changes_before_an_inner_checkpoint_that_failed(env):
    tries = iter("ab")

    def inner(ctx):
        if read(ctx) == "a":
            raise OSError

    def outer(ctx):
        append(ctx, next(tries))
        ctx.step("inner", inner, ctx)

    run = submit(env, lambda ctx: ctx.step(amas.Checkpoint("outer", amas.RetryPolicy(2, 0)), outer, ctx))
    assert (run.status, run.directory()) == ("completed", {"log": b"b"})


@pytest.mark.parametrize("name, files", [("other", {"log": b"ab", "other": b"s"}), ("log", None)])
def test_the_changes_of_a_forgotten_error_come_back_unless_they_conflict(env, name, files):
    def outer(ctx):
        ctx.step("inner", append, ctx, "a")
        if ctx.attempt == 1:
            raise OSError
        append(ctx, "b")

    def agent(ctx):
        try:
            ctx.step("outer", outer, ctx)
        except OSError as error:
            ctx.step("cleanup", append, ctx, "s", name)
            raise amas.RetryLater("later", 0) from error

    run = submit(env, agent)
    if files:
        assert (run.status, run.directory()) == ("completed", files)
    else:
        assert "'log' has also been changed" in run.error


def test_a_cancelled_function_and_a_value_that_cannot_be_stored_are_rolled_back(env):
    async def hang(ctx, has_written):
        append(ctx, "b")
        has_written.set()
        await asyncio.Event().wait()

    async def agent(ctx):
        ctx.step("first", append, ctx, "a")
        has_written = asyncio.Event()
        task = asyncio.create_task(ctx.astep("hang", hang, ctx, has_written))
        await has_written.wait()
        task.cancel()
        await asyncio.wait([task])
        with contextlib.suppress(amas.NonRetryableError):
            ctx.step("object", lambda: append(ctx, "c") or object())
        return ctx.step(LOOK, read, ctx)

    assert submit(env, agent).result() == "a"


def test_a_resume_is_refused_if_a_kept_snapshot_has_discarded_changes(env):
    async def outer(ctx, has_written, may_end):
        await ctx.astep("inner", asyncio.to_thread, append, ctx, "a")
        has_written.set()
        await ctx.astep(LOOK, may_end.wait)

    async def agent(ctx):
        has_written, may_end = asyncio.Event(), asyncio.Event()
        task = asyncio.create_task(ctx.astep("outer", outer, ctx, has_written, may_end))
        if ctx.attempt == 1:
            await has_written.wait()
        await ctx.astep("sibling", asyncio.to_thread, append, ctx, "b")
        may_end.set()
        await task
        raise amas.NonRetryableError("stop")

    run = submit(env, agent)
    run.resume(from_checkpoint="outer")
    assert "Resume the task from 'sibling'" in run.error


@pytest.mark.parametrize("contestant", ["checkpoint", "own code", "reader"])
def test_a_race_between_writers_is_refused(env, contestant):
    def agent(ctx):
        ctx.step("write", append, ctx, "a")
        work = {
            "checkpoint": lambda: ctx.step("work", append, ctx, "b"),
            "own code": lambda: append(ctx, "b"),
            "reader": lambda: ctx.step(LOOK, read, ctx),
        }
        return ctx.race("race", {"work": work[contestant]}).value

    run = submit(env, agent)
    assert run.directory() == {"log": b"a"}
    if contestant == "reader":
        assert run.result() == "a"
    else:
        assert "the loser of a race" in run.error


@pytest.mark.parametrize("works_inside", [True, False])
def test_a_program_that_outlives_its_attempt_is_stopped(env, works_inside):
    programs = []

    def start(directory):
        command = [sys.executable, "-c", "import time; time.sleep(600)", "." if works_inside else directory]
        programs.append(subprocess.Popen(command, cwd=directory if works_inside else None, start_new_session=True))

    def agent(ctx):
        ctx.step("start", start, ctx.directory)
        ctx.delay(1)
        return ctx.step(LOOK, programs[0].wait, TIMEOUT)

    try:
        assert submit(env, agent).result() == -9
    finally:
        programs[0].kill()


def test_an_attempt_waits_for_the_function_of_one_that_has_lost_its_lease(env, monkeypatch):
    is_waiting = threading.Event()
    lock = location._lock
    monkeypatch.setattr(location, "_lock", lambda path: lock(path) or is_waiting.set())

    def write(ctx):
        if ctx.attempt == 1:
            env._cluster.expire(ctx._lease.token)
            assert is_waiting.wait(TIMEOUT)
        append(ctx, str(ctx.attempt))

    assert submit(env, lambda ctx: ctx.step("write", write, ctx)).directory() == {"log": b"2"}


def test_only_abandoned_directories_are_removed_from_the_root(env, root):
    for name in "abandoned/files", "foreign/files":
        (root / name).mkdir(parents=True)
    (root / "abandoned/owner").write_text("0")
    submit(env, lambda ctx: None)
    eventually(lambda: os.listdir(root) == ["foreign"], "the sweep", TIMEOUT, interval=0.01)


def test_an_adapter_s_home_is_stored_without_what_it_excludes(env):
    def program(ctx):
        append(ctx, "0")
        for name in "session", "key.lock":
            (ctx._attempt.directory.home / name).write_text(name)

    def agent(ctx):
        ctx._attempt.directory.exclude_from_home("*.lock")
        ctx.step("program", program, ctx)

    assert submit(env, agent).directory() == {"log": b"0"}
    assert list(map(members_of, packs_of(env))) == [["files/log", "home/session"]]
