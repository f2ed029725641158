"""Who may use a conversation."""

import amas
import pytest
from harness import eventually
from members import CODE, Member, catch_up, waiting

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
    assert "analyst, manager or admin" in junior.send("GET", path + team).text
    for scope in "task:read", "task:create", "task:execute":
        assert statuses(alice.with_key(scopes=[scope]), path, "") == [403] * 5
    assert statuses(colleague, path, team) == [200, 200, 200, 201, 204]
    cluster.api("DELETE", f"/agents/{agent}")


def test_the_client_does_not_take_a_hidden_owner_for_an_empty_conversation(cluster, alice, outsider):
    with amas.Client(cluster.url, outsider.token) as client:
        chat = client.conversation("support", "key", team=alice.team)
        for call in chat.state, chat.history, chat.accept_loss, chat.delete:
            with pytest.raises(amas.APIError, match="owner not found"):
                call()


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


def start_child(owner, sender):
    """Returns an agent, and a function with which the child of its completed turn sends a message."""
    agent = owner.agent(conversation=True)
    child = {"title": "job", "task_type": owner.agent(queue=agent)}
    sender.api("POST", f"/agents/{agent}/conversations/key/messages", {"value": 1})
    (turn,) = owner.claim(agent, protocol=2, conversations=True)
    owner.api("POST", "/work/spawn", {"lease": turn["lease"], "name": "job", "task": child, "detached": True})
    owner.complete(turn)
    (job,) = owner.claim(agent, protocol=2)

    def send(name, **fields):
        return owner.send(
            "POST", "/work/send", {"lease": job["lease"], "name": name, "message": {"value": 2, **fields}}
        )

    return agent, send


def test_the_turn_that_a_child_sends_ends_with_the_key_of_the_first_one(cluster, alice):
    program = alice.with_key()
    agent, send = start_child(alice, program)
    for field in "key", "team", "target", "secret", "callback_url", "if_busy":
        assert send("other", **{field: "x"}).status == 422
    (turn,) = {send("report").json["value"]["task_id"] for _ in range(2)}
    assert alice.api("GET", f"/agents/{agent}/conversations/key")["turns"] == 2
    alice.api("DELETE", f"/auth/api-keys/{program.key_id}")
    assert alice.claim(agent, protocol=2, conversations=True) == []
    assert waiting(cluster, turn).startswith("Held") and send("later").status == 409
    # The held descendants would keep the first turn in memory, and other tests wait for its eviction.
    alice.api("DELETE", f"/agents/{agent}/conversations/key")


def test_a_child_reaches_neither_its_deleted_conversation_nor_the_next_one_of_its_key(alice):
    agent, send = start_child(alice, alice)
    path = f"/agents/{agent}/conversations/key"
    alice.api("DELETE", path)
    assert send("report").status in (409, 422) and alice.send("GET", path).status == 404
    alice.api("POST", f"{path}/messages", {"value": 1})
    assert send("report").status in (409, 422) and alice.api("GET", path)["turns"] == 1


def test_a_rule_sends_to_its_team_with_the_rights_of_its_owner(alice, outsider):
    agent = alice.agent(conversation=True)
    rule = {
        "name": agent,
        "source": "tasks",
        "events": ["task.completed"],
        "filter": {"task.title": agent},
        "conversation": {"agent": agent, "key": "key", "value": "{{task.id}}"},
    }
    assert "agent not found" in outsider.send("POST", "/rules", rule).text
    limited = alice.with_key(scopes=["integration:admin", "task:read", "task:create"])
    assert "task:execute is required" in limited.send("POST", "/rules", rule).text
    rule_id = alice.api("POST", "/rules", rule)["rule_id"]
    task = alice.submit(**CODE, title=agent)
    path = f"/agents/{agent}/conversations/key/turns?team={alice.team}"
    (turn,) = eventually(lambda: alice.send("GET", path).json.get("turns"), "the turn")
    assert (turn["sender"], turn["message"]) == (f"rule:{rule_id}", task)
    alice.api("DELETE", f"/rules/{agent}")
