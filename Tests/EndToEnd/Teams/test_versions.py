"""Sharing an agent lets other teams give it tasks. It does not let them choose its code or read its checkpoints."""

from harness import Cluster, unique
from members import Member, catch_up


def test_only_the_team_of_a_queue_chooses_versions_and_exports(cluster: Cluster) -> None:
    owner = Member(cluster, unique("team"))
    customer = Member(cluster, unique("team"))
    queue = owner.agent()
    cluster.api("PATCH", f"/agents/{queue}", {"shared": True})
    catch_up(cluster)
    task = customer.submit(queue)
    (job,) = owner.claim(queue, version="v1")
    forced = {"version": "v2", "force": True}
    for method, path, body in [
        ("PUT", f"/queues/{queue}/deployment", forced),
        ("DELETE", f"/queues/{queue}/deployment", None),
        ("POST", f"/queues/{queue}/rollback", {}),
        ("POST", f"/tasks/{task}/move", forced),
        ("GET", f"/tasks/{task}/export", None),
    ]:
        assert customer.send(method, path, body).status == 403, path
    assert owner.send("GET", f"/tasks/{task}/export").status == 404
    assert owner.api("PUT", f"/queues/{queue}/deployment", forced)["current"] == "v2"

    owner.api("POST", "/work/complete", {"lease": job["lease"], "error": {"message": "changed", "diverged": True}})
    assert customer.send("POST", f"/tasks/{task}/resume", {"version": "v2"}).status == 403
    assert customer.api("POST", f"/tasks/{task}/resume", {})["execution_metadata"]["version"] == "v1"
