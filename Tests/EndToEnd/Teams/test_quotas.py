"""What a user sees of the quotas, and what happens to log lines beyond theirs."""

import os
from concurrent.futures import ThreadPoolExecutor

from harness import eventually
from members import amas, catch_up

LINE = "the same response again " * 660


def report(member):
    return member.api("GET", "/quotas")


def quota(member, name):
    return next(row for row in report(member)["quotas"] if row["name"] == name)


def start_task(member):
    agent = member.agent()
    task = member.submit(agent)
    return task, member.claim(agent, wait=30, protocol=2)[0]


def log(member, job, numbers, message=LINE):
    lines = [{"number": number, "at": 1, "message": message} for number in numbers]
    member.send("POST", "/work/log", {"lease": job["lease"], "lines": lines}).require_success("log")


def test_log_lines_beyond_the_quota_leave_a_gap(cluster, alice, outsider):
    task, job = start_task(alice)
    log(alice, job, range(1, 71))
    eventually(lambda: quota(alice, "log_lines")["used"] >= 1 << 20, "a full quota")
    for number in range(71, 81):
        log(alice, job, [number])

    def settled_gaps():
        entries = alice.api("GET", f"/tasks/{task}/journal?kind=log,gap&limit=100")["entries"]
        gaps = [entry for entry in entries if entry["kind"] == "gap"]
        return gaps if (len(entries) - len(gaps), sum(gap["count"] for gap in gaps)) == (65, 15) else None

    gaps = eventually(settled_gaps, "gaps for all dropped lines")
    assert len(gaps) <= 3 and all("quotas.log_megabytes" in gap["reason"] for gap in gaps)
    used = quota(alice, "log_lines")["used"]
    assert report(alice)["largest_tasks"] == [
        {"task_id": task, "value_bytes": 0, "log_bytes": used, "history_bytes": 0}
    ]

    # Another user's line is stored, and counts once although it is sent twice.
    other = start_task(outsider)[1]
    log(outsider, other, [1])
    once = eventually(lambda: quota(outsider, "log_lines")["used"], "the first line")
    log(outsider, other, [1, 2])
    assert eventually(lambda: quota(outsider, "log_lines")["used"] - once, "the second line") == once
    outsider.complete(other).require_success("complete")

    alice.complete(job).require_success("complete")
    cluster.api("DELETE", f"/tasks/{task}")
    eventually(lambda: quota(alice, "log_lines")["used"] == 0, "a free quota")
    assert report(alice)["largest_tasks"] == []


def test_large_values_and_agents_are_reported(cluster, alice, outsider):
    task, job = start_task(alice)
    result = os.urandom(1_000_000).hex()
    alice.send("POST", "/work/complete", {"lease": job["lease"], "result": result}).require_success("complete")
    used = quota(alice, "files")["used"]
    assert used >= len(result) and alice.api("GET", "/uploads")["used_bytes"] == used
    assert report(alice)["largest_tasks"] == [
        {"task_id": task, "value_bytes": used, "log_bytes": 0, "history_bytes": 0}
    ]
    assert report(alice.with_key(team=alice.team))["largest_tasks"] is None
    assert quota(alice, "agents")["used"] == 1
    assert {row["used"] for row in report(outsider)["quotas"]} == {0}
    assert "log_lines" in amas(cluster, "quotas")


def test_mcp_servers_have_a_reserve(cluster, alice, outsider, outside):
    def add(member, name):
        return member.send("POST", "/mcp/servers", {"name": name, "url": outside.url}).status

    catch_up(cluster)
    names = [f"shared{number}" for number in range(quota(alice, "mcp_servers")["limit"])]
    with ThreadPoolExecutor(8) as pool:
        try:
            assert set(pool.map(lambda name: add(alice, name), names)) == {201}
            assert add(alice, "further") == 409
            assert add(outsider, "further") == 201
        finally:
            list(pool.map(lambda name: cluster.send("DELETE", f"/api/v1/mcp/servers/{name}"), [*names, "further"]))
