"""What the cluster stores and shows. These tests run last."""

from client import eventually
from mocks.server import CREDENTIALS, Response
from mocks.slack import Slack


def test_integrations_and_deliveries_are_projected(amas, start, tmp_path):
    slack = start(Slack)
    (tmp_path / "token").write_text(f"{slack.token}\n")
    config = [f"--config={name}={value}" for name, value in slack.config.items()]
    amas.cli("integrations", "create", "team", "--platform=slack", *config, f"--credential=token=@{tmp_path}/token")
    amas.cli("integrations", "test", "team")
    amas.cli("integrations", "trigger", "team", "custom_message", "--parameter", "text=Hello")
    query = """SELECT i.platform, config->>'base_url', credential_names, action, status, result->>'ts'
        FROM integrations i JOIN integration_deliveries USING (integration_id) WHERE name = 'team'"""
    row = f'slack|{slack.url}|["token"]|custom_message|delivered|{slack.messages[0]["ts"]}'
    eventually(lambda: amas.sql(query) == [row], "the rows")


def test_no_credential_is_in_a_response_a_node_s_files_or_postgresql(amas, start, tmp_path):
    slack = start(Slack)
    slack.fail("POST .*postMessage", Response(200, {"ok": False, "error": f"bad token {slack.token}"}))
    integration = amas.connect(slack)
    delivery = amas.outcome(amas.trigger(integration, "custom_message", text="Hello"), "failed")
    amas.cli("integrations", "show", integration["name"])
    amas.cli("deliveries", "show", delivery["delivery_id"])
    amas.listed("/deliveries")
    query = f"SELECT status FROM integration_deliveries WHERE delivery_id = '{delivery['delivery_id']}'"
    eventually(lambda: amas.sql(query) == ["failed"], "the delivery's row")
    for name, text in [("database", amas.postgres("pg_dump")), ("responses", "\n".join(set(amas.outputs)))]:
        assert delivery["delivery_id"] in text
        (tmp_path / name).write_text(text)
    assert amas.files_with([delivery["delivery_id"]]), "the search cannot read the Raft log"
    assert amas.files_with(CREDENTIALS, tmp_path) == []
