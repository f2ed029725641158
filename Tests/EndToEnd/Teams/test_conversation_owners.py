"""Who may use a conversation."""

from members import Member, catch_up, waiting

ROUTES = [("GET", ""), ("GET", "/history"), ("GET", "/turns"), ("POST", "/messages"), ("DELETE", "")]


def statuses(member: Member, path: str, query: str) -> list[int]:
    return [
        member.send(method, path + suffix + query, {"value": 1} if method == "POST" else None).status
        for method, suffix in ROUTES
    ]


def owners(member: Member) -> list[str]:
    return [one["user"] or one["team"] for one in member.api("GET", "/conversations")["conversations"]]


def test_a_key_is_unique_within_its_owner(cluster, alice, colleague, outsider):
    agent = alice.agent(conversation=True)
    cluster.api("PATCH", f"/agents/{agent}", {"shared": True})
    catch_up(cluster)
    path = f"/agents/{agent}/conversations/key"
    team = f"?team={alice.team}"
    personal = f"?user={alice.name}"
    for member, query in (alice, ""), (alice, team), (colleague, team), (outsider, ""):
        member.api("POST", f"{path}/messages{query}", {"value": "hello"})
    assert [turn["sender"] for turn in alice.api("GET", f"{path}/turns{team}")["turns"]] == [colleague.name, alice.name]
    assert cluster.api("GET", path + personal)["turns"] == 1
    junior = Member(cluster, alice.team, role="user")
    listed = [owners(member) for member in (alice, colleague, outsider, junior)]
    assert listed == [[alice.team, alice.name], [alice.team], [outsider.name], []]
    for member, query in (outsider, team), (outsider, personal), (colleague, personal):
        assert statuses(member, path, query) == [404] * 5
    assert statuses(junior, path, team) == [403] * 5
    for scope in "task:read", "task:create", "task:execute":
        assert statuses(alice.with_key(scopes=[scope]), path, "") == [403] * 5
    assert statuses(colleague, path, team) == [200, 200, 200, 201, 204]
    cluster.api("DELETE", f"/agents/{agent}")


def test_the_turn_of_a_revoked_key_is_held_and_keeps_its_place(cluster, alice):
    agent = alice.agent(conversation=True)
    program = alice.with_key()
    path = f"/agents/{agent}/conversations/key/messages"
    held, later = (member.api("POST", path, {"value": 1})["task_id"] for member in (program, alice))
    alice.api("DELETE", f"/auth/api-keys/{program.key_id}")
    assert alice.claim(agent, protocol=2, conversations=True) == []
    assert waiting(cluster, held).startswith("Held") and "earlier turns" in waiting(cluster, later)
    alice.api("POST", f"/tasks/{held}/cancel", {})
    assert [job["task_id"] for job in alice.claim(agent, protocol=2, conversations=True)] == [later]
