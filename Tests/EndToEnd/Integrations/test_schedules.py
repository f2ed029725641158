"""Time zones, and schedules, rules and `run_at` tasks that depend on something outside the live state."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest
import webhooks
import zones
from client import eventually
from harness import unique
from mocks.n8n import N8n

HELD = {"title": "Scheduled", "task_type": "code_analysis", "auto_execute": False}
INLINE = {**HELD, "parameters": {"code": "x = 1\n"}}


def schedule(amas, task=INLINE, **fields):
    return amas.api("POST", "/schedules", {"name": unique("schedule-"), "task": task, **fields})


@pytest.mark.parametrize("name", zones.NAMES)
def test_newer_zone_rules_of_the_system_are_used(amas, name):
    with Path(amas.cluster.environment["TZDIR"], name).open("rb") as file:
        zone = ZoneInfo.from_file(file)
    for days in ("* 3 sat", "* 3 sun", "* 3 thu", "* 3 fri", "* 4 sun", "* 10 sat", "* 10 sun", "L 1,7 *"):
        times = schedule(amas, cron=f"0 9 {days}", timezone=name.lower(), enabled=False)["next_times"]
        assert {f"{datetime.fromisoformat(time).astimezone(zone):%H:%M}" for time in times} == {"09:00"}, times


def test_the_leader_logs_its_zone_rules(amas):
    assert amas.files_with([amas.cluster.environment["TZDIR"]])


@pytest.mark.parametrize(("zone", "status"), [("utc", 201), ("Asia/Kolkata", 201), ("BST", 422)])
def test_a_zone_needs_its_iana_name(amas, zone, status):
    body = {"name": unique("schedule-"), "task": INLINE, "cron": "@yearly", "timezone": zone}
    assert amas.request("POST", "/schedules", body).status == status


@pytest.mark.parametrize("kind", ["schedules", "rules"])
def test_an_upload_is_kept_while_it_is_named(amas, tmp_path, kind):
    task = {**HELD, "target": amas.upload(tmp_path / "a.py", "x = 1\n")}
    timing = {"cron": "@yearly"} if kind == "schedules" else {"source": "tasks", "events": ["task.failed"]}
    amas.api("POST", f"/{kind}", {"name": "keeper", "enabled": False, "task": task, **timing})
    path = f"/uploads/{task['target'].removeprefix('upload:')}"
    assert amas.request("DELETE", path).status == 409
    amas.api("DELETE", f"/{kind}/keeper")
    amas.api("DELETE", path)


@pytest.mark.slow
def test_schedules_and_rules_that_cannot_read_their_upload_hold_up_no_other(amas, start, tmp_path):
    n8n = start(N8n)
    source = amas.connect(n8n)
    task = {**HELD, "target": amas.upload(tmp_path / "a.py", "x = 1\n")}
    amas.rule(source["name"], ["*"], task=task)
    amas.rule(source["name"], ["*"], task=INLINE)
    stuck = [schedule(amas, task, every_seconds=1, overlap="allow") for _ in range(17)]

    def outcomes():
        return [[firing["outcome"] for firing in event["firings"]] for event in amas.events(source)]

    amas.sql("ALTER TABLE files RENAME TO unreadable_files")
    try:
        path = f"/schedules/{schedule(amas, every_seconds=1, overlap='allow')['name']}"
        for number in range(2):
            webhooks.n8n(n8n.webhook_secret, {"number": number}).deliver(amas, source)
        eventually(lambda: amas.api("GET", path)["counts"]["fired"] >= 2, "the schedule without an upload")
        eventually(lambda: outcomes() == [["submitted"]] * 2, "the rule without an upload")
        for item in stuck:
            amas.api("DELETE", f"/schedules/{item['name']}")
    finally:
        amas.sql("ALTER TABLE unreadable_files RENAME TO files")
    eventually(lambda: outcomes() == [["submitted", "submitted"]] * 2, "both rules")


def test_run_at_starts_a_task_whose_dependency_has_left_the_live_state(amas):
    short = {"retained_limit_bytes": 1, "tombstone_milliseconds": 1000}
    amas.api("PATCH", "/cluster/settings", short)
    try:
        first = amas.task(amas.submit("First"))["task_id"]
        run_at = datetime.now(UTC) + timedelta(seconds=4)
        amas.task(amas.submit("Later", depends_on=[first], run_at=run_at.isoformat()))
    finally:
        amas.api("PATCH", "/cluster/settings", dict.fromkeys(short))


def test_a_template_is_measured_before_it_is_rendered(amas, start):
    n8n = start(N8n)
    source = amas.connect(n8n)
    rule = amas.rule(source["name"], ["*"], task={**HELD, "parameters": {"code": "{{event}}" * 6000}})
    payload = {"text": "word " * 6000}
    (firing,) = amas.api("POST", f"/rules/{rule['name']}/dry-run", {"event": {"payload": payload}})["firings"]
    assert firing["task"] is None and "more than 2 MiB" in firing["error"]
    webhooks.n8n(n8n.webhook_secret, payload).deliver(amas, source)
    (firing,) = eventually(lambda: amas.events(source)[0]["firings"], "the rule to fail")
    assert "more than 2 MiB" in firing["error"]
