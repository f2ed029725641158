"""The scripts that amas-backup.service runs."""

import os
import subprocess
import time

import pytest
from harness import PROJECT, execute
from recovery import await_stored

PACKAGING = PROJECT / "cluster/packaging"
OLD_BACKUPS = ["20200101T021700Z", "20200102T021700Z"]


@pytest.fixture
def backups(tmp_path):
    directory = tmp_path / "nightly backups"
    for name in *OLD_BACKUPS, "not-a-backupZ":
        (directory / name).mkdir(parents=True)
    return directory


def names(directory):
    return sorted(path.name for path in directory.iterdir() if path.is_dir())


def back_up(cluster, directory, **variables):
    files = cluster.data / "nodes/node1/amas.yaml", cluster.data / "api-key"
    command = [PACKAGING / "rotate-backups", directory, PACKAGING / "write-backup", *files]
    path = f"{cluster.amas.parent}:{os.environ['PATH']}"
    environment = {**cluster.environment, "PATH": path, "AMAS_URL": cluster.url, "BACKUPS_KEPT": "2", **variables}
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


def test_a_backup_has_the_state_and_the_database_and_replaces_the_oldest(cluster, agent, backups):
    task_id = agent.run("done")
    await_stored(cluster, task_id)
    result = back_up(cluster, backups, BACKUP_POSTGRES_URL=cluster.variables["AMAS_PG"])
    assert result.returncode == 0, result.stderr
    kept, newest, other = names(backups)
    assert (kept, other) == (OLD_BACKUPS[1], "not-a-backupZ")
    backup = backups / newest
    assert backup.stat().st_mode & 0o077 == 0
    checked = execute("sha256sum", "--check", "SHA256SUMS", cwd=backup)
    assert checked.splitlines() == ["state.backup: OK", "postgres.dump: OK"]
    execute(cluster.amas, "backup", "verify", backup / "state.backup")
    assert task_id in execute("pg_restore", "--data-only", "--table=tasks", "--file=-", backup / "postgres.dump")


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        ({}, "set BACKUP_POSTGRES_URL"),
        ({"BACKUP_POSTGRES_URL": "postgresql://amas:hunter2@%2Fno-such-directory/amas"}, "pg_dump: error"),
        ({"BACKUP_POSTGRES_URL": "dbname=amas password=hunter2"}, "would show the password"),
        ({"BACKUPS_KEPT": "0"}, "BACKUPS_KEPT is 0"),
    ],
)
def test_a_failed_backup_leaves_the_earlier_ones(cluster, backups, variables, message):
    before = names(backups)
    result = back_up(cluster, backups, **variables)
    assert result.returncode != 0
    assert message in result.stderr
    assert "hunter2" not in result.stderr
    assert names(backups) == before


def test_the_report_is_readable_and_has_the_metric_of_the_alert(tmp_path):
    started = int(time.time())
    execute(PACKAGING / "report-backup", tmp_path, umask=0o077)
    (report,) = tmp_path.iterdir()
    assert report.suffix == ".prom"
    assert report.stat().st_mode & 0o004
    name, value = report.read_text().splitlines()[-1].split()
    assert f"absent({name})" in (PROJECT / "observability/prometheus/backup-alerts.yml").read_text()
    assert started <= int(value) <= time.time()
