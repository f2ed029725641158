"""Coding agents as durable agents: the real programs with --all, and otherwise a mock of Claude Code."""

import contextlib
import json
import sys
import threading
from types import SimpleNamespace

import pytest
from coding import CLAUDE, CODEX, HERE, MOCK, REAL, REAL_PROGRAMS, Machine, Script, count_results, data_of, journal
from dialects import RENDERERS, Turn, Usage
from harness import PROJECT, eventually, unique
from vendor import Rejection

sys.path.insert(0, str(PROJECT / "Sources/Python"))
import amas

real_programs = pytest.mark.parametrize("program", REAL_PROGRAMS)


def pause_once(marker):
    return f"if [ ! -e {marker} ]; then touch {marker}; sleep 600; fi"


@pytest.fixture
def start(cluster, tmp_path):
    with contextlib.ExitStack() as stack:
        client = stack.enter_context(amas.Client(cluster.url, cluster.key))

        def start_worker(program, afterwards=":", **variables):
            queue = unique("coder")
            executable = program.install(tmp_path / "program", afterwards)
            command = HERE / "coding_worker.py", queue, program.adapter, executable, program.model
            machine = stack.enter_context(Machine(cluster, tmp_path, *command, **variables))
            eventually(lambda: cluster.send("GET", f"/api/v1/agents/{queue}_chat").status == 200, "the worker")

            def submit(parameters=None, **fields):
                return client.submit(queue, parameters or {}, description="Do the steps.", **fields).id

            chat = client.conversation(f"{queue}_chat", "user")
            return SimpleNamespace(queue=queue, machine=machine, client=client, submit=submit, chat=chat)

        yield start_worker


def replace_machine(machine, marker):
    eventually(marker.exists, f"the pause at {marker.name}")
    assert machine.programs()
    machine.kill()
    eventually(lambda: not machine.programs(), "the end of the killed worker's programs", seconds=10)
    machine.start()


@pytest.mark.parametrize(
    ("program", "kills"),
    [
        pytest.param(MOCK, ["3"], id="mock"),
        # The backoff doubles with each lost lease, so one task does not get all the kills.
        *(
            pytest.param(*each.values, kills, id="-".join([each.id, *kills]), marks=REAL)
            for each in REAL_PROGRAMS
            for kills in (["1"], ["2", "3"], ["4"], ["end"])
        ),
    ],
)
def test_a_killed_agent_finishes_on_another_disk(cluster, vendor, start, tmp_path, program, kills):
    def pause(place):
        return pause_once(tmp_path / place) if place in kills else ":"

    runs = tmp_path / "runs"
    note = f"env | tee ~/env >> {tmp_path}/env"
    commands = [f"echo {n} >> {runs}; {note}; echo {n}a >> work.txt; {pause(n)}; echo {n}b >> work.txt" for n in "1234"]
    vendor.respond = script = Script(program, *commands)
    setup = start(program, afterwards=pause("end"), DATABASE_PASSWORD="made-up-password")
    task_id = setup.submit()

    def has_last_log_line():
        return any("echo 4a" in entry["message"] for entry in journal(cluster, task_id, "log"))

    for place in kills:
        if place == "end":
            # A killed worker loses the log lines of its last 250 ms, and a stored command does not run again.
            eventually(has_last_log_line, "the log line")
        replace_machine(setup.machine, tmp_path / place)

    files = {"work.txt": "".join(f"{n}a\n{n}b\n" for n in "1234")}
    assert data_of(cluster.wait_for(task_id)) == {"reply": "Done.", "files": files}
    assert runs.read_text().split() == sorted([*"1234", *(place for place in kills if place != "end")])
    assert script.positions == [0, 1, 2, 3, 4]
    assert setup.client.stream(task_id).text() == "Step 1. Step 2. Step 3. Step 4. Done."
    # A node writes model calls and log lines to PostgreSQL every 100 ms, and until then the other nodes lack them.
    eventually(lambda: len(journal(cluster, task_id, "model_call")) >= 5, "the model calls")
    assert len(journal(cluster, task_id, "model_call")) == 5

    tools = [entry for entry in journal(cluster, task_id, "checkpoint") if " tools[" in entry["name"]]
    assert [entry.get("changed_files", []) for entry in tools] == [["work.txt"]] * 4 + [[]]
    listed = [command for entry in tools for command in entry["value"]["commands"]]
    assert all(f"echo {n}a >> work.txt" in command for n, command in zip("1234", listed, strict=True))
    eventually(has_last_log_line, "the log line")

    variables = (tmp_path / "env").read_text()
    assert "AMAS_" not in variables
    assert "made-up-password" not in variables


@real_programs
def test_the_next_turn_continues_the_session(cluster, vendor, start, program):
    vendor.respond = script = Script(program, "echo first >> work.txt")
    setup = start(program)
    assert setup.chat.ask("Write the first line.")["files"] == {"work.txt": "first\n"}
    setup.machine.kill()
    setup.machine.start()
    script.commands.append("echo second >> work.txt")
    assert setup.chat.ask("Write the second line.")["files"] == {"work.txt": "first\nsecond\n"}
    assert script.positions == [0, 1, 1, 2]
    assert all(text in vendor.requests[-1].text for text in ("Write the first line.", "Done.", "the second line."))


@real_programs
@pytest.mark.parametrize("has_grace", [False, True])
def test_a_cancellation_leaves_no_process(cluster, vendor, start, tmp_path, program, has_grace):
    daemon = "(cd / && setsid sleep 600 >/dev/null 2>&1 &)"
    vendor.respond = Script(program, f"{daemon}; {pause_once(tmp_path / 'started')}")
    setup = start(program)
    task_id = setup.chat.send("Start a server.").id if has_grace else setup.submit()
    eventually((tmp_path / "started").exists, "the command")
    assert len(setup.machine.programs()) >= 4
    setup.client.cancel(task_id)
    eventually(lambda: not setup.machine.programs(), "the end of all processes", seconds=10)
    assert cluster.wait_for(task_id)["status"] == "cancelled"
    assert len(vendor.requests) == 1


@real_programs
def test_text_arrives_before_the_response_ends_and_a_broken_one_is_discarded(cluster, vendor, start, program):
    shown = threading.Event()

    def respond(request):
        if len(vendor.requests) > 1:
            return Turn("Done.")
        whole, events = RENDERERS[request.dialect](Turn("Half of a thought\n" * 20))
        return whole, [*events[:-5], shown]

    vendor.respond = respond
    setup = start(program)
    task_id = setup.submit(max_attempts=1)
    try:
        assert next(setup.client.stream(task_id)).value.startswith("H")
    finally:
        shown.set()
    assert data_of(cluster.wait_for(task_id))["reply"] == "Done."
    assert setup.client.stream(task_id).text() == "Done."


@real_programs
def test_a_spent_budget_fails_the_task_and_a_resume_continues_it(cluster, vendor, start, program):
    script = Script(program, "echo 1 >> work.txt", "echo 2 >> work.txt")

    def respond(request):
        turn = script(request)
        turn.usage = Usage(output=60_000)
        return turn

    vendor.respond = respond
    setup = start(program)
    task_id = setup.submit(budget_usd=1)
    assert cluster.wait_for(task_id)["error_details"]["reason"] == "budget"
    assert not setup.machine.programs()
    setup.client.resume(task_id, budget_usd=20)
    assert data_of(cluster.wait_for(task_id))["files"] == {"work.txt": "1\n2\n"}
    assert script.positions == [0, 1, 2]


@real_programs
@pytest.mark.parametrize(
    ("damage", "reason"),
    [("rm {}", "its transcript is missing"), ("sed -i /call_1_0/d {}", "without its last tool results")],
    ids=["removed", "shortened"],
)
def test_a_damaged_session_fails_the_turn(cluster, vendor, start, program, damage, reason):
    vendor.respond = script = Script(program, "true")
    setup = start(program, afterwards=damage.format("$(find ~ -name '*-*-*.jsonl')"))
    setup.chat.ask("Begin.")
    task = cluster.wait_for(setup.chat.send("Go on.").id)
    assert task["status"] == "failed"
    assert "cannot be continued" in task["error_details"]["message"]
    assert reason in task["error_details"]["message"]
    assert script.positions == [0, 1]


@real_programs
def test_a_crash_during_a_compaction_repeats_no_command(cluster, vendor, start, tmp_path, program):
    is_killed = threading.Event()

    def respond(request):
        if len(vendor.requests) == 1:
            call = program.tools.run(request, f"echo 1 >> work.txt; echo >> {tmp_path}/runs")
            return Turn(calls=[call], usage=Usage(plain=990_000))
        if "One line is written." in request.text:
            return Turn("Done.", number=len(vendor.requests))
        assert "summary" in json.dumps((request.body.get("messages") or request.body["input"])[-2:])
        (tmp_path / "compaction").touch()
        is_killed.wait(60)
        return Turn("<summary>One line is written.</summary>", number=len(vendor.requests))

    vendor.respond = respond
    setup = start(program)
    task_id = setup.submit()
    replace_machine(setup.machine, tmp_path / "compaction")
    is_killed.set()
    assert data_of(cluster.wait_for(task_id)) == {"reply": "Done.", "files": {"work.txt": "1\n"}}
    assert (tmp_path / "runs").read_text() == "\n"
    assert setup.client.stream(task_id).text() == "Done."


@real_programs
def test_a_rejected_request_fails_the_task_with_its_reason(cluster, vendor, start, program):
    def respond(request):
        raise Rejection("this model is retired")

    vendor.respond = respond
    task = cluster.wait_for(start(program).submit(max_attempts=1))
    assert task["status"] == "failed"
    assert "this model is retired" in task["error_details"]["message"]


@pytest.mark.parametrize("program", [pytest.param(CLAUDE, id="claude", marks=REAL)])
def test_a_sub_agent_is_one_tool_call(cluster, vendor, start, tmp_path, program):
    inner = Script(program, "echo 1 >> work.txt", f"{pause_once(tmp_path / 'inner')}; echo 2 >> work.txt")
    outer = []

    def respond(request):
        if "Do the steps." not in request.text:
            return inner(request)
        outer.append(count_results(request))
        call = "Agent", {"description": "Write", "prompt": "Write two lines.", "subagent_type": "general-purpose"}
        return Turn("Finished.", number=101) if outer[-1] else Turn(calls=[call], number=100)

    vendor.respond = respond
    setup = start(program)
    task_id = setup.submit()
    replace_machine(setup.machine, tmp_path / "inner")
    assert data_of(cluster.wait_for(task_id)) == {"reply": "Finished.", "files": {"work.txt": "1\n2\n"}}
    assert outer == [0, 1]
    assert inner.positions == [0, 1, 0, 1, 2]
    assert setup.client.stream(task_id).text() == "Finished."


@pytest.mark.parametrize("program", [pytest.param(CODEX, id="codex", marks=REAL)])
def test_a_snapshot_waits_for_a_command_that_outlasts_its_tool_call(cluster, vendor, start, tmp_path, program):
    slow = {"cmd": "echo 1 >> work.txt; sleep 3; echo 2 >> work.txt", "yield_time_ms": 250, "login": False}
    script = Script(program, "", pause_once(tmp_path / "next"))

    def respond(request):
        if count_results(request):
            return script(request)
        return Turn(calls=[program.tools.script(request, "exec_command", slow)], number=100)

    vendor.respond = respond
    setup = start(program)
    task_id = setup.submit()
    replace_machine(setup.machine, tmp_path / "next")
    assert data_of(cluster.wait_for(task_id))["files"] == {"work.txt": "1\n2\n"}
    assert "session_id" in json.dumps(vendor.requests[1].body["input"][-1]["output"])


@pytest.mark.slow
def test_an_async_agent_runs_two_sessions_side_by_side(cluster, vendor, start):
    vendor.respond = script = Script(MOCK, "basename ~ >> work.txt")
    setup = start(MOCK)
    files = setup.client.run(f"{setup.queue}_pair", timeout=60).data
    assert sorted(files["work.txt"].split()) == ["left", "right"]
    assert sorted(script.positions) == [0, 0, 1, 1]


@pytest.mark.slow
def test_a_missing_program_fails_the_task_at_once(cluster, start):
    task_id = start(MOCK).submit({"executable": "no-such-claude"})
    assert "Claude Code is not installed: 'no-such-claude'" in cluster.wait_for(task_id)["error_details"]["message"]
    assert len(journal(cluster, task_id, "attempt")) == 1


@pytest.mark.slow
def test_a_dry_replay_starts_no_program(cluster, vendor, start, tmp_path):
    vendor.respond = script = Script(MOCK, "echo 1 >> work.txt")
    setup = start(MOCK, afterwards=f"echo >> {tmp_path}/starts", AMAS_VERSION="v1")
    deployment = f"/api/v1/queues/{setup.queue}/deployment"
    eventually(lambda: cluster.send("PUT", deployment, {"version": "v1"}).status == 200, "the deployment")
    task_id = setup.submit({"review": True})
    cluster.wait_for(task_id, {"waiting_approval"})
    setup.machine.kill()
    setup.machine.environment["AMAS_VERSION"] = "v2"
    setup.machine.start()
    versions = f"/api/v1/queues/{setup.queue}/versions"
    eventually(lambda: '"v2"' in cluster.send("GET", versions).text, "the new worker")
    setup.client.move(task_id, "v2")
    setup.client.approve(task_id)
    assert data_of(cluster.wait_for(task_id)) == {"reply": "Done.", "files": {"work.txt": "1\n"}}
    assert script.positions == [0, 1]
    assert (tmp_path / "starts").read_text() == "\n"


@pytest.mark.slow
def test_a_backtest_starts_no_program_and_does_not_claim_to_have_tested_it(cluster, vendor, start, tmp_path):
    vendor.respond = script = Script(MOCK, "echo 1 >> work.txt")
    setup = start(MOCK, afterwards=f"echo >> {tmp_path}/starts", RECORD_DAYS="1")
    data_of(cluster.wait_for(setup.submit()))

    def outcomes(**change):
        report = setup.client.backtest(setup.queue, budget_usd=1, since="1h", timeout=60, **change)
        return [run["outcome"] for run in report["runs"]]

    assert eventually(lambda: outcomes(prompt="Be brief."), "the record", ignoring=(amas.APIError,)) == ["hidden"]
    assert outcomes(model="claude-opus-5-6-chat") == ["diverged"]
    assert script.positions == [0, 1]
    assert (tmp_path / "starts").read_text() == "\n"
