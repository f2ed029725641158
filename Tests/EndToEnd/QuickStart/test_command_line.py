"""The command line and the Python package, as a new user of `amas dev` meets them."""

import contextlib
import http.server
import json
import os
import pty
import select
import subprocess
import sys
import threading

import pytest
from harness import PROJECT

AMAS = os.environ["TEST_AMAS"]
TIMEOUT = 60
NO_NODE_REACHABLE = 4
TIMED_OUT = 5
API_HEADERS = [("X-Request-Id", "1"), ("Cross-Origin-Resource-Policy", "same-origin")]


class ModelServer(http.server.BaseHTTPRequestHandler):
    """Serves one chat completion, echoes a submitted task, and has a web page for everything else.

    Under /json, it responds to every request with JSON that is not the API's.
    """

    def do_GET(self):
        if self.path.startswith("/json/"):
            return self.respond("application/json", '{"a": 1}')
        self.respond("text/html", "<p>Welcome</p>")

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path.startswith("/json/"):
            return self.do_GET()
        if self.path == "/api/v1/tasks":
            return self.respond("application/json", json.dumps({"task_id": "task_1", **request}), API_HEADERS)
        message = {"role": "assistant", "content": f"I am {request['model']}"}
        choice = {"index": 0, "message": message, "finish_reason": "stop"}
        self.respond("application/json", json.dumps({"id": "1", "model": request["model"], "choices": [choice]}))

    def respond(self, kind, text, headers=()):
        self.send_response(200)
        for name, value in headers:
            self.send_header(name, value)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


@pytest.fixture(scope="module")
def other_server():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), ModelServer) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def home(tmp_path_factory):
    return tmp_path_factory.mktemp("home")


@pytest.fixture(scope="module")
def environment(home):
    return {"HOME": str(home), "PATH": os.environ["PATH"]}


@pytest.fixture(scope="module")
def url(home, environment, other_server):
    command = [AMAS, "dev", "--port", "0", "--no-postgres", "--provider", f"llama.cpp:tiny:1b@{other_server}/v1"]
    with subprocess.Popen(command, cwd=home, env=environment, stdout=subprocess.PIPE, text=True) as node:
        try:
            yield node.stdout.readline().removeprefix("AMAS is ready at ").strip()
        finally:
            node.terminate()


@pytest.fixture
def amas(url, home, environment):
    def run(*arguments, code=0, **options):
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **options}
        done = subprocess.run([AMAS, *arguments], cwd=home, env=environment, text=True, timeout=TIMEOUT, **options)
        assert done.returncode == code, done.stderr
        return done.stderr if code else done.stdout

    return run


def python(code, environment):
    return subprocess.run([sys.executable, "-c", code], env=environment, capture_output=True, text=True)


def stored_parameters(amas, task_type, *pairs):
    options = [word for pair in pairs for word in ("--parameter", pair)]
    return json.loads(amas("task", "submit", "--type", task_type, "--hold", *options, "-o", "json"))["parameters"]


def test_parameters_are_json_unless_that_would_change_them(amas):
    amas("agents", "create", "--name", "values", "--queue", "values")
    texts = {"code": "[1, 2]", "rate": "0.5", "none": "null", "quoted": '"7"'}
    unchanged = {"version": "1.10", "agent": "007", "huge": "[12345678901234567890123]", "open": "{", "empty": ""}
    pairs = [f"{name}={text}" for name, text in (texts | unchanged).items()]
    expected = {name: json.loads(text) for name, text in texts.items()} | unchanged
    assert stored_parameters(amas, "values", *pairs) == expected
    for code in "[1,  2.50]", '"text"', "null", "0.5":
        assert stored_parameters(amas, "code_analysis", f"code={code}") == {"code": code}


def test_true_and_false_in_capitals_are_booleans_where_the_agent_takes_one(amas):
    for text, value in ("True", True), ("FALSE", False):
        stored = stored_parameters(amas, "code_analysis", f"code={text}", f"include_info={text}")
        assert stored == {"code": text, "include_info": value}


def test_an_ambiguous_parameter_stays_text_if_the_agent_cannot_be_read(amas, home, other_server):
    (home / "key").write_text("made-up")
    submit = ["task", "submit", "--type", "code_analysis", "--hold", "--parameter", "code=[1,  2.50]", "-o", "json"]
    task = json.loads(amas(*submit, "--url", other_server, "--token-file", "key"))
    assert task["parameters"] == {"code": "[1,  2.50]"}


def test_a_parameter_that_is_almost_json_causes_a_note(amas):
    amas("agents", "create", "--name", "prices", "--queue", "prices")
    error = amas("run", "prices", "--parameter", "prices=[1200,350", "--timeout", "1s", code=5)
    assert "the parameter prices is not valid JSON" in error
    assert "the task is still pending; follow it with: amas task watch task_" in error


def test_run_says_that_an_own_agent_needs_a_cluster(tmp_path):
    done = subprocess.run([AMAS, "run", "refund"], env={"HOME": str(tmp_path)}, capture_output=True, text=True)
    assert (done.returncode, "start amas dev" in done.stderr) == (2, True)


def test_run_uploads_a_target_outside_the_workspace_for_an_own_agent(amas, tmp_path):
    amas("agents", "create", "--name", "outside", "--queue", "outside")
    (tmp_path / "notes.txt").write_text("notes")
    amas("run", "outside", str(tmp_path / "notes.txt"), "--timeout", "1", code=TIMED_OUT)
    (task,) = json.loads(amas("task", "list", "--type", "outside", "-o", "json"))["tasks"]
    assert task["target"].startswith("upload:")


def test_commands_have_other_spellings_and_suggestions(amas):
    amas("agent", "add", "--name", "spelled", "--queue", "spelled")
    amas("agents", "edit", "spelled", "--description", "edited", "--cancel-grace-seconds", "1h")
    shown = amas("agent", "get", "spelled")
    assert [line.split(None, 1)[1] for line in shown.splitlines() if line.startswith(("desc", "cancel"))] == [
        "edited",
        "grace        1 h",
    ]
    amas("agents", "remove", "spelled")
    assert "spelled: custom agent not found; see amas agents list" in amas("agents", "show", "spelled", code=1)
    assert amas("tasks", "ls").startswith("TASK")
    assert amas("worker", "list").startswith("NAME")
    assert 'did you mean "amas task"?' in amas("taks", "list", code=2)
    assert 'did you mean "amas task submit"?' in amas("submit", code=2)
    assert 'did you mean "amas task cancel"?' in amas("task", "cancle", code=2)


@pytest.mark.parametrize("command", ["task get", "task cancel", "task resume", "agents show"])
def test_an_empty_id_is_named_as_the_cause(amas, command):
    assert "the ID or name is empty" in amas(*command.split(), "", code=1)


def test_a_dry_run_says_that_it_has_selected_nothing(amas):
    output = amas("task", "resume", "--dry-run", "--error", "no such error", stderr=subprocess.STDOUT)
    assert "no failed task matches" in output


def test_the_task_list_has_the_filters_of_the_api(amas):
    submit = ["task", "submit", "--type", "code_analysis", "--parameter", "code=x", "--hold", "--quiet"]
    task = amas(*submit, "--title", "zebra", "--priority", "2", "--deadline", "1h30m").strip()

    def listed(*options):
        return [each["task_id"] for each in json.loads(amas("task", "list", *options, "-o", "json"))["tasks"]]

    assert listed("--search", "zebra", "--priority", "2", "--agent", "code_analysis", "--created-after", "5m") == [task]
    assert listed("--created-before", "5m") == listed("--created-by", "nobody") == []


def test_show_prints_for_people_and_keeps_json_for_pipes(amas):
    amas("schedules", "create", "often", "--every", "36h", "--type", "code_analysis", "--parameter", "code=x")
    assert json.loads(amas("schedules", "show", "often"))["every_seconds"] == 36 * 3_600
    assert ["every", "36", "h"] in map(str.split, amas("schedule", "show", "often", "-o", "table").splitlines())


def test_a_link_to_the_dashboard_names_the_cluster_and_another_server_is_an_error(amas, url, other_server):
    assert "code_analysis" in amas("agents", "list", "--url", f"{url}/ui/tasks/new")
    for command in ["task", "list"], ["doctor"]:
        problem = amas(*command, "--url", other_server, code=1)
        assert "is not the API of AMAS" in problem


@pytest.mark.parametrize(
    "command",
    ["task approve task_1", "task submit --type echo", "task show task_1", "task list", "doctor", "cluster status"],
)
def test_the_json_of_another_server_is_an_error(amas, other_server, command):
    code = NO_NODE_REACHABLE if command == "cluster status" else 1
    assert "is not the API of AMAS" in amas(*command.split(), "--url", f"{other_server}/json", code=code)


def test_the_python_client_does_not_take_the_json_of_another_server_for_a_task(environment, other_server):
    done = python(f"import amas; amas.Client('{other_server}/json', 'made-up').approve('task_1')", environment)
    assert "the response is not a task" in done.stderr


def test_a_setting_in_days_takes_a_duration_of_whole_days(amas):
    settings = json.loads(amas("cluster", "settings", "task_retention_days=2w", "-o", "json"))
    assert settings["task_retention_days"] == 14
    assert "whole days" in amas("cluster", "settings", "task_retention_days=6h", code=2)
    amas("cluster", "settings", "task_retention_days=default")


def test_a_healthy_development_node_has_no_findings(amas):
    assert amas("doctor") == ""
    assert json.loads(amas("status", "--json"))["has_quorum"]


def test_a_task_is_named_by_a_prefix_or_as_last(amas):
    submit = ["task", "submit", "--type", "code_analysis", "--hold", "--json", "-p"]
    first, second = (json.loads(amas(*submit, f"code=x{number}"))["task_id"] for number in range(2))
    for name, expected in (first[:22], first), (first[5:22], first), (first[5:], first), ("last", second):
        assert json.loads(amas("task", "get", name, "--json"))["task_id"] == expected
    assert "starts several IDs" in amas("task", "cancel", first[:9], code=2)
    assert "not found" in amas("task", "get", "task_zzzzzz", code=1)
    assert json.loads(amas("task", "cancel", "last", "--json"))["status"] == "cancelled"


def test_tasks_are_cancelled_by_type_status_and_age(amas):
    def submit(task_type):
        return amas("task", "submit", "--type", task_type, "--hold", "--quiet").strip()

    def selected(*options):
        return amas("task", "cancel", "--dry-run", *options).split()

    def status(task_id):
        return json.loads(amas("task", "get", task_id, "--json"))["status"]

    for name in "flood", "wanted":
        amas("agents", "create", "--name", name, "--queue", name)
    old, wanted, middle, new = (submit(name) for name in ("flood", "wanted", "flood", "flood"))
    since = json.loads(amas("task", "get", middle, "--json"))["created_at"]
    assert selected("--type", "flood") == selected("--type", "flood", "--status", "pending") == [new, middle, old]
    assert selected("--type", "flood", "--status", "waiting_approval") == []
    assert selected("--since", since) == [new, middle]
    assert selected("--type", "flood", "--type", "wanted") == [new, middle, wanted, old]
    assert selected(old, new) == [old, new]
    assert "not found" in amas("task", "cancel", "--dry-run", old, "task_" + "0" * 26, code=1)

    lines = amas("task", "cancel", "--type", "flood", "--since", since, "--json").splitlines()
    assert [json.loads(line) for line in lines] == [{"task_id": each, "cancelled": True} for each in (new, middle)]
    assert selected("--type", "flood") == [old]
    assert "cancelled 1 of 2 tasks" in amas("task", "cancel", "task_" + "0" * 26, old, code=1)
    assert (status(old), status(wanted)) == ("cancelled", "pending")


@pytest.mark.parametrize("mistake", ["secuirty_scan", "security-scan", "code_analysi"])
def test_a_mistyped_task_type_gets_a_suggestion(amas, mistake):
    expected = "code_analysis" if mistake.startswith("code") else "security_scan"
    assert f"did you mean {expected}?" in amas("run", mistake, ".", code=2)


def test_a_development_node_is_stopped_by_a_command(tmp_path):
    options = {"cwd": tmp_path, "env": {"HOME": str(tmp_path)}, "text": True}
    with subprocess.Popen([AMAS, "dev", "--port", "0", "--no-postgres"], stdout=subprocess.PIPE, **options) as node:
        try:
            node.stdout.readline()
            for message in "stopped amas dev", "amas dev is not running":
                assert (
                    subprocess.check_output([AMAS, "dev", "--stop"], stderr=subprocess.STDOUT, **options).strip()
                    == message
                )
            assert node.wait(TIMEOUT) == 0
        finally:
            node.terminate()


def test_a_failed_write_fails_the_command(amas):
    with open("/dev/full", "w") as full:
        assert "cannot write the output" in amas("agents", "list", code=1, stdout=full)


@pytest.mark.parametrize(
    ("command", "note"),
    [
        ("pii scan -", b"reading from the terminal"),
        ("task stream TASK", b"waiting for the task's output"),
        ("task approve TASK --wait", b"waiting for a step to request approval"),
        ("worker", b"NAME"),
    ],
)
def test_no_command_waits_in_silence(amas, environment, command, note):
    task = amas("task", "submit", "--type", "code_analysis", "--parameter", "code=x", "--hold", "--quiet").strip()
    ours, theirs = pty.openpty()
    arguments = command.replace("TASK", task).split()
    with contextlib.ExitStack() as stack:
        stack.callback(os.close, ours)
        stack.callback(os.close, theirs)
        process = subprocess.Popen([AMAS, *arguments], env=environment, stdin=theirs, stdout=theirs, stderr=theirs)
        stack.enter_context(process)
        stack.callback(process.kill)
        assert select.select([ours], [], [], TIMEOUT)[0]
        assert note in os.read(ours, 4_096)


@pytest.mark.parametrize("command", ["task stream TASK", "task approve TASK --wait"])
def test_a_missing_worker_is_reported_to_a_pipe(amas, environment, command):
    name = f"unserved_{command.split()[1]}"
    amas("agents", "create", "--name", name, "--queue", name)
    task = amas("task", "submit", "--type", name, "--quiet").strip()
    arguments = command.replace("TASK", task).split()
    with subprocess.Popen([AMAS, *arguments], env=environment, stderr=subprocess.PIPE, text=True) as process:
        try:
            assert select.select([process.stderr], [], [], TIMEOUT)[0]
            assert process.stderr.readline() == f"There is no worker for {name}.\n"
        finally:
            process.kill()


def test_new_overwrites_nothing_and_refuses_unusable_names(amas, home):
    amas("new", "projects/My-Agent")
    assert '@worker.agent("my_agent")' in (home / "projects/My-Agent/agent.py").read_text()
    assert "already exists" in amas("new", "projects/My-Agent", code=1)
    assert "built-in" in amas("new", "code_analysis", code=2)
    assert "cannot name an agent" in amas("new", 'a"b', code=2)
    assert "only in Python" in amas("new", "site", "--template", "chat", "--language", "typescript", code=2)
    assert "'agent', 'chat' or 'coding'" in amas("new", "site", "--template", "shop", code=2)
    assert not (home / "site").exists()


@pytest.mark.parametrize(
    ("options", "package", "example"),
    [
        ([], "Python/amas", None),
        (["--language", "typescript"], "TypeScript", None),
        *[(["--template", name], "Python/amas", name) for name in ("agent", "chat", "coding")],
    ],
)
def test_new_copies_the_skill_of_the_language_and_the_whole_example(amas, tmp_path, options, package, example):
    amas("new", str(tmp_path / "project"), *options)
    sources = [PROJECT / "Sources" / package / "SKILL.md"]
    if example:
        sources += [path for path in (PROJECT / "docs/examples" / example).iterdir() if path.name != "__pycache__"]
    for source in sources:
        assert (tmp_path / "project" / source.name).read_bytes() == source.read_bytes()


def test_the_provider_of_the_flag_serves_a_client_that_has_found_the_node(url, environment):
    done = python(
        "import amas, openai; transport = amas.Client()._transport;"
        "client = openai.OpenAI(base_url=transport.url + '/v1', api_key=transport.token);"
        "messages = [{'role': 'user', 'content': 'Who are you?'}];"
        "print(client.chat.completions.create(model='auto', messages=messages).choices[0].message.content)",
        environment,
    )
    assert done.stdout == "I am tiny:1b\n", done.stderr


def test_a_provider_that_cannot_work_is_refused(amas):
    assert "set OPENAI_API_KEY" in amas("dev", "--provider", "openai", code=2)
    assert "give other:MODEL@URL" in amas("dev", "--provider", "other", code=2)


def test_the_key_of_the_node_goes_nowhere_else(url, home, environment, other_server, tmp_path):
    assert "no API key" in python(f"import amas; amas.Client({other_server!r})", environment).stderr
    (tmp_path / "amas").mkdir()
    (tmp_path / "amas/dev.json").write_bytes((home / ".config/amas/dev.json").read_bytes())
    unlocked = environment | {"XDG_CONFIG_HOME": str(tmp_path)}
    assert "no endpoint" in python("import amas; amas.Client()", unlocked).stderr
