"""A conversation token can do no more than its creator."""

from members import Member, catch_up

TOKENS = "/auth/conversation-tokens"


def test_only_those_who_may_use_a_conversation_have_tokens_for_it(cluster, alice, outsider):
    def send(token):
        return cluster.send("POST", f"/api/v1{path}/messages", {"value": 1}, token)

    agent = alice.agent(conversation=True)
    path = f"/agents/{agent}/conversations/key"
    personal = {"agent": agent, "key": "key"}
    name = personal | {"team": alice.team}
    refused = [Member(cluster, alice.team, role="user"), alice.with_key(scopes=["task:create", "task:execute"])]
    for route in TOKENS, f"{TOKENS}/revoke":
        assert [member.send("POST", route, name).status for member in (outsider, *refused)] == [404, 403, 403]
    creator = Member(cluster, alice.team)
    token = creator.api("POST", TOKENS, name)["token"]
    task = send(token).json["task_id"]
    assert alice.api("GET", f"{path}/turns?team={alice.team}")["turns"][0]["task_id"] == task
    assert (
        cluster.send("GET", f"/api/v1/tasks/{task}", None, creator.api("POST", TOKENS, personal)["token"]).status == 404
    )
    cluster.api("PATCH", f"/users/{creator.name}", {"teams": []})
    catch_up(cluster)
    assert send(token).status == 403
