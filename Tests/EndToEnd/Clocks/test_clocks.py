"""Wall clocks that are wrong on one node, and on all of them."""

import os
import re
import subprocess
import time
from datetime import datetime

import pytest
from harness import PASSWORD, eventually, unique

DAY = 86_400
YEAR = 365 * DAY
TASK = {"title": "tick", "task_type": "code_analysis", "parameters": {"code": "x = 1\n"}}


def is_near(text, offset=0):
    return abs(datetime.fromisoformat(text).timestamp() - time.time() - offset) < 600


def doctor(cluster):
    environment = {**os.environ, **cluster.variables}
    return subprocess.run([cluster.amas, "doctor"], env=environment, capture_output=True, text=True, check=False).stdout


def is_stored(cluster, task_id):
    return cluster.psql("-c", f"SELECT status FROM tasks WHERE task_id = '{task_id}'") == "completed"


def stored_task(cluster):
    task_id = cluster.api("POST", "/tasks", TASK)["task_id"]
    eventually(lambda: is_stored(cluster, task_id), "the task's row")
    return task_id


def run_retention(cluster):
    """Returns once retention has deleted a task that is really old."""
    old = stored_task(cluster)
    cluster.psql("-c", f"UPDATE tasks SET completed_at = now() - interval '3 years' WHERE task_id = '{old}'")
    cluster.api("PATCH", "/cluster/settings", {"task_retention_days": 30})
    eventually(lambda: not is_stored(cluster, old), "retention")
    cluster.api("PATCH", "/cluster/settings", {"task_retention_days": 0})


@pytest.fixture
def schedule(cluster):
    paths = []

    def create(**timing):
        created = cluster.api("POST", "/schedules", {"name": unique("s"), "overlap": "allow", "task": TASK, **timing})
        path = f"/schedules/{created['schedule_id']}"
        paths.append(path)
        return lambda: cluster.api("GET", path)

    yield create
    for path in paths:
        cluster.send("DELETE", f"/api/v1{path}")


def test_outvoted_leader_stamps_the_right_time_and_hands_over(cluster, clocks):
    node = cluster.leader()
    url = cluster.node_url(node)
    token = cluster.token("admin")
    clocks.shift(node, YEAR)
    assert is_near(cluster.send("POST", "/api/v1/tasks", TASK, token, url=url).json["created_at"])
    eventually(lambda: cluster.leader() != node, "the handover")

    assert cluster.api("GET", "/cluster")["alarms"] == [{"alarm": "clock_skew", "member": node}]
    metrics = cluster.send("GET", "/metrics", url=url).text
    assert float(re.search(r"^amas_clock_skew_seconds (\S+)", metrics, re.MULTILINE)[1]) == pytest.approx(YEAR, abs=5)
    assert re.search(f"clock of {node}.*clock skew", doctor(cluster))


def test_jumps_of_all_clocks_delete_no_task(cluster, clocks):
    before = stored_task(cluster)
    clocks.shift_all(YEAR)
    run_retention(cluster)
    assert is_stored(cluster, before)

    clocks.shift_all(-YEAR)
    assert "cluster clock" in doctor(cluster)
    backdated = stored_task(cluster)
    clocks.shift_all(0)
    run_retention(cluster)
    for task_id in (before, backdated):
        assert is_stored(cluster, task_id)
        assert cluster.api("GET", f"/tasks/{task_id}")["status"] == "completed"


def test_refresh_under_a_wrong_clock_does_not_end_the_login(cluster, clocks):
    login = cluster.api("POST", "/auth/login", {"name": "admin", "password": PASSWORD})
    body = {"refresh_token": login["refresh_token"]}
    clocks.shift_all(YEAR)
    assert cluster.send("POST", "/api/v1/auth/refresh", body).status == 401
    clocks.shift_all(0)
    assert cluster.send("POST", "/api/v1/auth/refresh", body).status == 200


@pytest.mark.parametrize("error", [DAY // 8, -YEAR])
def test_schedule_fires_during_a_jump_and_after_its_correction(clocks, schedule, error):
    read = schedule(every_seconds=1)

    def fires_at(offset):
        clocks.shift_all(offset)
        eventually(lambda: any(is_near(run["scheduled_for"], offset) for run in read()["recent_runs"][:1]), "a run")

    fires_at(error)
    fires_at(0)


def test_corrected_setback_repeats_no_run(clocks, schedule):
    # The last instant is twelve hours ago, within the catch-up window.
    read = schedule(cron=f"0 {(time.gmtime().tm_hour + 12) % 24} * * *")
    upcoming = read()["next_times"][0]
    clocks.shift_all(-3 * DAY)
    eventually(lambda: read()["next_times"][0] < upcoming, "the schedule to follow the clock")
    clocks.shift_all(0)
    eventually(lambda: read()["next_times"][0] == upcoming, "the schedule to return")
    assert not any(read()["counts"].values())
