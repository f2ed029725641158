"""The model loop when its node is killed."""

from client import Amas
from harness import eventually
from harness.provider import INPUT_PRICE, OUTPUT_PRICE, Script
from sdk_server import SDKServer


def assert_paid_once(task: dict, script: Script) -> None:
    used = task["execution_metadata"]
    prompt, completion = (sum(usage[key] for usage in script.usages) for key in ("prompt_tokens", "completion_tokens"))
    assert (used["tokens"]["input"], used["tokens"]["output"]) == (prompt, completion)
    assert round(used["cost_usd"] * 1_000_000) == prompt * INPUT_PRICE + completion * OUTPUT_PRICE


def test_ten_turns_continue_at_turn_seven_on_another_node(amas, server, kill):
    name = amas.register(server, "allowed")
    arguments = [{"text": f"entry {turn}"} for turn in range(1, 10)]
    script = Script([*([(f"{name}__write", entry)] for entry in arguments), "Done."], held_turn=7)
    run = amas.submit(amas.agent([f"{name}/write"], script))
    eventually(script.held.is_set, "turn seven")
    assert run.read("/progress")["steps"][0]["checkpoints"] >= 12
    killed = kill(run)
    script.released.set()

    task = run.ended()
    assert task["execution_metadata"]["node"] != killed
    assert script.requested_turns == [1, 2, 3, 4, 5, 6, 7, 7, 8, 9, 10]
    assert script.requests[7]["messages"] == script.requests[6]["messages"]
    assert server.calls == [("write", entry) for entry in arguments]
    assert script.results == [(entry["text"], False) for entry in arguments]
    assert "".join(item["value"] for item in run.read("/stream")["items"]) == "Done."
    assert_paid_once(task, script)


def test_an_interrupted_call_is_repeated_only_after_approval(amas, server, kill):
    name = amas.register(server, "allowed")
    run = amas.run(name, [(f"{name}__write", {}), (f"{name}__hold", {"text": "pay"})])
    eventually(lambda: len(server.calls) == 2, "the second call")
    kill(run)
    server.released.set()

    approval = run.approval()
    assert "may already have taken effect" in approval["subject"]
    assert approval["parameters"]["arguments"] == {"text": "pay"}
    assert [tool for tool, _ in server.calls] == ["write", "hold"]
    run.decide("approve", approval["request"])
    task = run.ended()
    assert [tool for tool, _ in server.calls] == ["write", "hold", "hold"]
    assert run.script.requested_turns == [1, 2]
    assert_paid_once(task, run.script)


def test_an_interrupted_read_only_call_is_repeated(amas, server, kill):
    name = amas.register(server, "read_only")
    run = amas.run(name, [(f"{name}__hold", {"text": "read"})])
    eventually(lambda: server.calls, "the call")
    kill(run)
    server.released.set()
    task = run.ended()
    assert (len(server.calls), run.script.results) == (2, [("read", False)])
    assert_paid_once(task, run.script)


def test_a_waiting_step_keeps_its_prompt(amas: Amas, server: SDKServer) -> None:
    name = amas.register(server)
    run = amas.run(name, [(f"{name}__write", {})])
    approval = run.approval()
    agent = run.read()["task_type"]
    amas.api("PATCH", f"/agents/{agent}", {"prompt": f"{agent} with an edit"})
    run.decide("approve", approval["request"])
    run.ended()
    before, after = run.script.requests
    assert after["messages"][0] == before["messages"][0] and agent in str(before["messages"][0])
