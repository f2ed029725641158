"""Runs programs/backtests.ts against a real node."""

import os
import subprocess
from pathlib import Path

import pytest
from harness import free_port_range, running_cluster, typescript
from harness.provider import Provider, Script


@pytest.mark.skipif(not typescript.NODE, reason=typescript.MISSING)
def test_backtests():
    provider = Provider()
    provider.scripts = {prompt: Script([prompt[0]]) for prompt in ("a", "again", "b", "mutate", "no")}
    node, program = typescript.command(Path(__file__).with_name("programs") / "backtests.ts", oldest=True)
    amas = Path(os.environ["TEST_AMAS"])
    with running_cluster(amas, None, free_port_range(), "--nodes", "1", AMAS_PROVIDERS=provider.setting) as cluster:
        environment = {**os.environ, "AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
        subprocess.run([node, "--test-reporter=spec", program], env=environment, timeout=900, check=True)
