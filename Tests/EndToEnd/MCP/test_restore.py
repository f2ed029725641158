"""A restore lists the changes that it would undo, whichever feature made them."""

from harness import eventually, execute


def test_deletions_revocations_and_rejections_are_listed(amas, server, tmp_path):
    cluster = amas.cluster
    environment = cluster.environment | {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    name = amas.register(server)
    run = amas.run(name, [(f"{name}__write", {})])
    request = run.approval()["request"]
    agent = run.read()["task_type"]
    amas.api("POST", "/secrets", {"name": "withdrawn", "value": "made-up-value", "host": "localhost", "users": ["*"]})
    execute(cluster.amas, "backup", "create", tmp_path / "backup", env=environment)

    cluster.submit("routine", parameters={"code": "x = 1"})
    run.decide("reject", request)
    run.ended("failed")
    amas.change(name, "echo", policy="disabled")
    for path in f"/agents/{agent}", f"/mcp/servers/{name}", "/secrets/withdrawn":
        amas.api("DELETE", path)
    eventually(lambda: cluster.psql("-c", "SELECT 1 FROM audit_logs WHERE action = 'secret.delete'"), "the projection")

    options = ["--config", cluster.data / "nodes/node1/amas.yaml", "--dry-run", "--allow-connected-nodes"]
    output = execute(cluster.amas, "backup", "restore", tmp_path / "backup", *options, env=environment)
    actions = [line.split()[-2] for line in output.splitlines() if line.startswith("undone")]
    assert actions == ["step.reject", "mcp_tool.change", "agent.delete", "mcp_server.delete", "secret.delete"]
