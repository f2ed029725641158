"""A small real model calls the tools of a built-in agent and of a framework's. Only shapes are asserted."""

import contextlib
import json
import os
import subprocess
import sys
import threading
from pathlib import Path

import agents
import amas
import openai
import pytest
from amas.adapters.openai_agents import install
from harness import PROJECT, eventually, execute, free_port_range, request, running_cluster, running_server

CONVERTER = PROJECT.parent / "shared/tools/granite_to_gguf.py"
CONTEXT_TOKENS = 4096
TIMEOUT_SECONDS = 600
OLD_PROMPT = "Help the customer with their orders."
NEW_PROMPT = "Help the customer with their orders. Be brief. If an order is late or damaged, refund it."
LABEL_PROMPT = "Classify the message. Reply with one word: refund, status or other."
NEW_LABEL_PROMPT = "Classify the message. Reply with one word: return, status or other."
QUESTIONS = [
    "Where is order A-17?",
    "Has order B-2 shipped?",
    "What is the status of order C-31?",
    "Please refund order D-4.",
    "I want my money back for order E-55.",
    "Cancel order F-6 and refund it.",
    "Order G-70 arrived damaged.",
    "Order H-8 is two weeks late.",
    "I got the wrong item in order J-9.",
    "Order K-10 is broken. What can you do?",
    "Hello!",
    "Thanks, that is all.",
]

pytestmark = [
    pytest.mark.skipif("TEST_SERVERS" not in os.environ, reason="installing llama.cpp requires micromamba"),
    pytest.mark.skipif(not CONVERTER.exists(), reason="../shared, which has the model's converter, is absent"),
]


@pytest.fixture
def providers(tmp_path):
    model = tmp_path / "model.gguf"
    execute(sys.executable, CONVERTER, os.environ["TEST_TOOL_MODEL"], model)
    port = free_port_range()
    url = f"http://127.0.0.1:{port}"
    options = f"--host 127.0.0.1 --port {port} --offline --no-ui --jinja -c {CONTEXT_TOKENS} -t 1 --poll 0 --temp 0"
    command = [Path(os.environ["TEST_SERVERS"]) / "llama.cpp/bin/llama-server", "--model", model, *options.split()]
    entry = {"id": "llama-cpp", "tier": 6, "dialect": "openai", "base_url": f"{url}/v1", "model": "granite"}
    entry |= {f"{name}_timeout_seconds": TIMEOUT_SECONDS for name in ["first_byte", "idle", "total"]}
    with running_server(command, lambda: request("GET", f"{url}/health"), tmp_path / "llama.log"):
        yield json.dumps([{**entry, "context_tokens": CONTEXT_TOKENS, "max_output_tokens": 200}])
    model.unlink()


def test_the_model_reads_a_file_and_writes_a_patch(providers, tmp_path):
    project = tmp_path / "project"
    project.mkdir()
    (project / "greeting.py").write_text('print("Helo")\n')
    # With this file the input is too large for the first prompt, so the model has to read.
    (project / "words.txt").write_text("word\n" * 10_000)
    settings = {"AMAS_PROVIDERS": providers, "AMAS_WORKSPACE_ROOTS": str(project), "AMAS_AGENTS_TURNS": "5"}
    with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), "--nodes", "1", **settings) as cluster:
        agent = {"name": "Editor", "task_types": ["edit"], "prompt": "You edit files."}
        cluster.api("POST", "/agents", {**agent, "tools": ["read_file", "edit_file"]})
        title = "First read greeting.py with read_file. Then call edit_file to replace Helo with Hello in greeting.py."
        task_id = cluster.submit(title, task_type="edit", target=".")
        results = eventually(lambda: cluster.api("GET", f"/tasks/{task_id}")["agent_results"], "it", TIMEOUT_SECONDS)
    (result,) = results.values()
    assert {tool["name"] for tool in result["tools"] if tool["ok"]} == {"read_file", "edit_file"}, result
    (patch,) = result["artifacts"]
    subprocess.run(["git", "apply"], input=patch["content"], text=True, cwd=project, check=True)


def test_the_openai_agents_example_continues_on_another_worker(providers, tmp_path):
    output = tmp_path / "output"
    with contextlib.ExitStack() as stack:
        program = Path(os.environ["TEST_AMAS"])
        cluster = stack.enter_context(
            running_cluster(program, None, free_port_range(), "--nodes", "1", AMAS_PROVIDERS=providers)
        )
        client = stack.enter_context(amas.Client(cluster.url, cluster.key))

        def start_worker():
            command = [sys.executable, PROJECT / "docs/examples/openai_agent.py"]
            environment = {**os.environ, "AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
            with output.open("a") as file:
                process = stack.enter_context(subprocess.Popen(command, env=environment, stdout=file))
            stack.callback(process.kill)
            return process

        def has_stopped():
            current = client.get(task.id)
            return current.finished or current.status == "waiting_approval"

        def journal():
            entries = client.journal(task.id)
            turns = [entry for entry in entries if entry["kind"] == "checkpoint" and " turn " in entry["name"]]
            calls = [entry for entry in entries if entry["kind"] == "model_call" and entry["status"] == "completed"]
            return len(calls) >= len(turns) and (turns, [call for call in calls if not call.get("replayed")])

        first = start_worker()
        eventually(
            lambda: cluster.send("GET", "/api/v1/agents/openai_support").status == 200, "the agent", TIMEOUT_SECONDS
        )
        task = client.submit("openai_support", {"question": "Please refund order A-17."})
        eventually(has_stopped, "the model to call refund", TIMEOUT_SECONDS)
        assert client.get(task.id).status == "waiting_approval", client.get(task.id)
        first.kill()
        start_worker()
        client.approve(task.id)
        assert client.wait(task.id, timeout=TIMEOUT_SECONDS).data
        turns, paid = eventually(journal, "the model calls in the journal")
    assert len(paid) == len(turns) >= 2
    assert output.read_text().count("refunding") == 1


def test_recorded_runs_are_backtested_with_another_prompt(providers, capsys):
    refunds = []

    @agents.function_tool
    def order_status(order: str) -> str:
        """Looks up where an order is."""
        return f"Order {order} has shipped."

    @agents.function_tool
    def refund(order: str) -> str:
        """Refunds an order."""
        refunds.append(order)
        return f"Order {order} is refunded."

    async def support(ctx):
        agent = agents.Agent("Support", instructions=ctx.prompt, tools=[order_status, refund])
        return (await agents.Runner.run(agent, ctx.description)).final_output

    install()
    # With prices, the backtest's spending shows which requests have reached the model.
    prices = {"input_usd_per_million_tokens": 1, "output_usd_per_million_tokens": 1}
    priced = json.dumps([entry | prices for entry in json.loads(providers)])
    with contextlib.ExitStack() as stack:
        program = Path(os.environ["TEST_AMAS"])
        cluster = stack.enter_context(
            running_cluster(program, None, free_port_range(), "--nodes", "1", AMAS_PROVIDERS=priced)
        )
        client = stack.enter_context(amas.Client(cluster.url, cluster.key))
        worker = amas.Worker("support", url=cluster.url, token=cluster.key, slots=1, lease_seconds=60, grace_seconds=0)
        worker.agent(record_days=1, gateway_only=True, prompt=OLD_PROMPT, read_only_tools=["order_status"])(support)
        threading.Thread(target=worker.run, daemon=True).start()
        stack.callback(worker.stop)
        eventually(lambda: cluster.send("GET", "/api/v1/agents/support").status == 200, "the agent", TIMEOUT_SECONDS)
        ids = [client.run("support", description=question, timeout=TIMEOUT_SECONDS).id for question in QUESTIONS]
        recorded_refunds = list(refunds)
        unchanged = client.backtest("support", task_ids=ids, budget_usd=1, timeout=TIMEOUT_SECONDS)
        changed = client.backtest("support", task_ids=ids, prompt=NEW_PROMPT, budget_usd=1, timeout=2 * TIMEOUT_SECONDS)
    with capsys.disabled():
        print(f"\n{len(ids)} tasks with {len(recorded_refunds)} refunds; with another prompt: {changed['outcomes']}")
        for run in changed["runs"]:
            print(f"{QUESTIONS[ids.index(run['task_id'])]} {run['outcome']}: {run['first_difference']}")
    assert (unchanged["outcomes"]["same"], unchanged["spent_usd"]) == (len(ids), 0), unchanged
    assert {run["outcome"] for run in changed["runs"]} <= {"same", "different", "diverged"}
    assert all(run["spent_usd"] > 0 for run in changed["runs"])
    assert refunds == recorded_refunds != []


def test_repeat_shows_a_change_beside_the_variation_of_the_model(providers, capsys):
    def label(ctx):
        model = openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key)
        messages = [{"role": "system", "content": ctx.prompt}, {"role": "user", "content": ctx.description}]
        reply = model.chat.completions.create(model=ctx.model, messages=messages, temperature=0.8, max_tokens=3)
        return "refund" if "refund" in reply.choices[0].message.content.lower() else "other"

    def triage(ctx):
        return ctx.step(amas.Checkpoint("label", read_only=True), label, ctx)

    with contextlib.ExitStack() as stack:
        program = Path(os.environ["TEST_AMAS"])
        cluster = stack.enter_context(
            running_cluster(program, None, free_port_range(), "--nodes", "1", AMAS_PROVIDERS=providers)
        )
        client = stack.enter_context(amas.Client(cluster.url, cluster.key))
        worker = amas.Worker("triage", url=cluster.url, token=cluster.key, slots=1, lease_seconds=60, grace_seconds=0)
        worker.agent(record_days=1, gateway_only=True, prompt=LABEL_PROMPT)(triage)
        threading.Thread(target=worker.run, daemon=True).start()
        stack.callback(worker.stop)
        eventually(lambda: cluster.send("GET", "/api/v1/agents/triage").status == 200, "the agent", TIMEOUT_SECONDS)
        ids = [client.run("triage", description=question, timeout=TIMEOUT_SECONDS).id for question in QUESTIONS]
        options = {"task_ids": ids, "repeat": 3, "budget_usd": 1, "timeout": TIMEOUT_SECONDS}
        reports = [client.backtest("triage", prompt=prompt, **options) for prompt in (LABEL_PROMPT, NEW_LABEL_PROMPT)]
    with capsys.disabled():
        for report in reports:
            print(f"\n{report['prompt']}\n  change: {report['outcomes']}\n  unchanged: {report['control']['outcomes']}")
    assert reports[0]["outcomes"]["same"] == len(ids)
    for report in reports:
        control = report["control"]["outcomes"]
        assert control["same"] + control["different"] == 3 * len(ids)
