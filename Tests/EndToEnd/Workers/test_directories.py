"""`ctx.directory` on a cluster. The conformance suite has resumes and conversations."""

import os
import signal
import threading
from pathlib import Path

import amas
from generated_directories import expected, generate
from harness import eventually, unique
from support import TIMEOUT, await_agent, awaited_approval

SEEDS = [0, 4, 5, 6]


def test_generated_agents_finish_on_another_disk_after_a_kill(cluster, client, spawn, tmp_path, monkeypatch):
    def start(disk, held_tasks):
        monkeypatch.setenv("AMAS_DIRECTORY_ROOT", str(tmp_path / disk))
        return spawn(Path(__file__).with_name("directory_worker.py"), name, str(held_tasks))

    name = unique("agent_")
    first = start("first", len(SEEDS))
    await_agent(cluster, name)
    tasks = [client.submit(name, {"seed": seed, "point": 12 + seed}) for seed in SEEDS]
    assert first.wait(TIMEOUT) == -signal.SIGKILL
    start("second", 1)
    for seed, task in zip(SEEDS, tasks, strict=True):
        (root := tmp_path / str(seed)).mkdir()
        finished = client.wait(task.id, timeout=TIMEOUT)
        assert (finished.error, finished.data) == (None, expected(generate(seed, may_fail=False), root)[0])


def test_the_journal_lists_the_changes_and_a_lost_pack_fails_the_step(cluster, client, tmp_path, monkeypatch):
    def write(directory):
        for name in os.fsdecode(b"\xff"), *map(str, range(60)):
            (directory / name).write_text("text")

    def agent(ctx):
        ctx.step("write", write, ctx.directory)
        ctx.request_approval("go")
        return ctx.step("list", os.listdir, ctx.directory)

    monkeypatch.setenv("AMAS_DIRECTORY_ROOT", str(tmp_path))
    worker = amas.Worker(name := unique("agent_"), url=cluster.url, token=cluster.key, grace_seconds=0)
    worker.agent(name, directory=True)(agent)
    threading.Thread(target=worker.run, daemon=True).start()
    try:
        await_agent(cluster, name)
        task = client.submit(name, max_attempts=3)
        awaited_approval(cluster, task.id)
        (entry,) = eventually(lambda: client.journal(task.id, kinds=["checkpoint"]), "the checkpoint")
        assert (len(entry["changed_files"]), entry["changed_file_count"]) == (50, 61)

        (pack,) = cluster.api("GET", f"/tasks/{task.id}/directory")["packs"]
        row = f"(SELECT file_id FROM files WHERE reference_id = '{pack['id']}')"
        cluster.psql("-c", f"UPDATE file_chunks SET data = overlay(data placing 'xx' from 20) WHERE file_id = {row}")
        client.approve(task.id)
        failed = client.wait(task.id, timeout=TIMEOUT)
    finally:
        worker.stop()
    assert "the cluster has lost one of its packs" in failed.error
    assert len(client.journal(task.id, kinds=["attempt"])) == 2
