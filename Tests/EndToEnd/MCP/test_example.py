"""Runs the example of docs/mcp.md, and approves its refund with the command that the CLI prints."""

import os
import re
import subprocess
import sys

from client import listening
from harness import PROJECT, eventually
from harness.provider import Script

EXAMPLES = PROJECT / "docs/examples"


def test_the_support_agent_refunds_a_lost_order(amas, tmp_path):
    commands = EXAMPLES / "mcp-agent.sh"
    prompt = re.search(r"<<'PROMPT'\n(.*)", commands.read_text())[1]
    order = {"order": "1002"}
    script = Script([[("shop__order_status", order)], [("shop__refund", order)], "The order was lost and is refunded."])
    amas.provider.scripts[prompt] = script
    (tmp_path / "amas").symlink_to(amas.cluster.amas)
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path)}
    environment |= {"AMAS_URL": amas.cluster.url, "AMAS_TOKEN": amas.cluster.key}
    log = tmp_path / "log"

    def approval() -> re.Match | None:
        assert process.poll() is None, log.read_text()
        return re.search(r"amas task approve \S+ --request=[\w.]+", log.read_text())

    with listening(amas.cluster.port + 84, sys.executable, "-B", EXAMPLES / "mcp_server.py") as url:
        with log.open("w") as output:
            process = subprocess.Popen([commands, url], env=environment, stdout=output, stderr=output)
        command = eventually(approval, "the approval request")[0]
        assert '"order":"1002"' in log.read_text()
        subprocess.run(command.split(), env=environment, check=True)
        assert process.wait(60) == 0, log.read_text()
    assert "The order was lost and is refunded." in log.read_text()
    assert "Order 1002 has not arrived." in script.requests[0]["messages"][1]["content"]
    assert script.results == [("lost in transit", False), ("order 1002 is refunded", False)]
