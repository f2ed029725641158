"""The changes to a directory commit with their checkpoint, and another worker continues on an empty disk."""

import os
import subprocess
import tempfile
from pathlib import Path

import pytest
from harness.transport import fetch
from scenarios import scenario


@scenario("editor")
def test_each_change_happens_once_and_that_of_an_error_not_at_all(run):
    run.fail("second", "declined")
    run.submit("editor").send("note", "go")
    assert run.finish().data == {"log": ["first", "third"]}


@scenario("nester")
def test_an_enclosing_function_starts_again_as_it_first_found_the_directory(run):
    run.fail("outer", "declined", times=1)
    assert run.submit("nester").finish().data == {"log": ["before", "inner", "after"], "other": ["beside"]}


def test_an_enclosing_function_that_raises_is_rolled_back_without_its_sibling(queue):
    queue.start("nester")
    declined, busy = queue.new_run(), queue.new_run()
    declined.fail("outer", "declined")
    busy.fail("outer", "later", times=1)
    for run in declined, busy:
        run.submit("nester", max_attempts=2)
    assert declined.finish().data == {"other": ["beside"]}
    # The second attempt replays the inner checkpoint, so its change must come back.
    assert busy.finish().data == {"log": ["before", "inner", "after"], "other": ["beside"]}
    assert busy.acts.count("inner") == 1


def test_a_resume_starts_from_the_directory_before_its_checkpoint(queue):
    queue.start("editor")
    run = queue.new_run()
    run.fail("third", "fatal", times=1)
    run.submit("editor").send("note", "go")
    run.finish("failed")
    # The suite expects that a marked checkpoint never runs again.
    run.reports.clear()
    run.fail("second", "declined")
    queue.client.resume(run.id, from_checkpoint="second")
    assert run.finish().data == {"log": ["first", "third"]}


@scenario("diary")
def test_it_passes_from_turn_to_turn_and_a_failed_turn_changes_nothing(run):
    def say(text, status="completed"):
        conversation = run.client.conversation(run.queue.agent_id("diary"), run.title)
        run.id = conversation.send(text, title=run.title, max_attempts=1).id
        return run.finish(status).data

    assert say("one") == {"log": ["one"]}
    say("fail", "failed")
    assert say("two") == {"log": ["one", "two"]}


def build(queue):
    queue.start("builder", idle_seconds=0)
    run = queue.new_run().submit("builder")
    run.await_suspension()
    return run


def test_a_restore_keeps_modes_times_links_and_names_but_no_excluded_path(queue):
    run = build(queue)
    run.send("note", "go")
    names = [name.hex() for name in (b"bin", b"empty", b"latest", b"n\xff")]
    assert run.finish().data == {"names": names, "mode": 0o755, "time": 10**9, "target": "bin/run"}


@pytest.mark.needs_server("a cluster in memory has no API for packs")
def test_plain_tar_restores_the_packs(queue):
    run = build(queue)
    path = f"/tasks/{run.id}/directory"
    headers = {"Authorization": f"Bearer {queue.cluster.key}"}
    with tempfile.TemporaryDirectory() as name:
        target = Path(name)
        first, second = queue.cluster.api("GET", path)["packs"]
        for pack in first, second:
            _, content = fetch(f"{queue.cluster.url}/api/v1{path}/{pack['id']}", headers)
            subprocess.run(["tar", "-xzpf", "-", "-C", target], input=content, check=True, capture_output=True)
        assert sorted((target / "deleted").read_bytes().split(b"\0")) == [b"", b"files/gone", b"files/gone/file"]
        files = target / "files"
        assert sorted(os.listdir(os.fsencode(files))) == [b"bin", b"empty", b"gone", b"latest", b"n\xff"]
        assert (files / "latest").is_symlink()
        assert (files / "latest").read_text() == "run\n"
        status = (files / "bin/run").stat()
        assert (status.st_mode & 0o777, status.st_mtime) == (0o755, 10**9)
