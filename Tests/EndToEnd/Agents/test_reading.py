"""What a model sees of the input, and what it can say about it."""

import functools
import json
import re
import threading
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import unique
from project import AVERAGE, TOKEN, answer, finding, read

LONG = "".join(f"value_{number} = {number}\n" for number in range(1, 4001))
EVAL = "def run(request):\n    return eval(request.args['code'])\n"


def test_inline_code_is_in_the_first_prompt(project):
    run = project.run("code_review", target=None, parameters={"code": AVERAGE, "language": "python"})
    assert "2|     return sum(prices[1:]) / len(prices)" in run.prompt
    assert "read_file" in run.script.tools and "write_file" not in run.script.tools


def test_a_large_input_is_shown_around_its_findings_and_can_be_explored(project):
    project.add({"src/long.py": LONG + EVAL, "other.py": AVERAGE})
    calls = [("list_files", {"path": "src"}), ("search_files", {"query": "PRICES[1"}), read("src/long.py")]
    run = project.run("code_review", [*calls, read(f"{project.path.name}/src/long.py", start_line=7, end_line=7)])
    assert "4001| def run" in run.prompt and "value_7 " not in run.prompt
    listing, matches, page, line = run.replies
    assert listing == "1 file:\n- src/long.py\n"
    assert matches == "other.py:2|     return sum(prices[1:]) / len(prices)\n"
    assert len(page) < 33_000 and "with start_line" in page.splitlines()[-1]
    assert line.splitlines()[1:] == ["7| value_7 = 7"]


def test_nothing_outside_the_input_can_be_read(project):
    outside = project.path.with_name(unique("neighbour"))
    outside.write_text("private text\n")
    project.add({"a.py": AVERAGE, ".git/config": "private text\n"})
    (project.path / "link").symlink_to(outside)
    (project.path / "up").symlink_to(outside.parent)
    paths = [str(outside), f"../{outside.name}", "link", f"up/{outside.name}", ".git/config", "a.py/../link"]
    run = project.run("code_review", [*map(read, paths), ("search_files", {"query": "private"})])
    assert run.refusals == [True] * len(paths) + [False] and not run.reveals("private text")
    single = project.run("code_review", [read(f"{project.path.name}/a.py")], target=outside.name)
    assert single.refusals == [True]


def test_secrets_are_masked_also_for_a_search(project):
    body = "MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj"
    key = "-----BEGIN PRIVATE " + f"KEY-----\n{body}\nlastPart==\n-----END PRIVATE KEY-----\n"
    project.add({"a.py": f'token = "{TOKEN}"\n', "server.pem": key, ".env": "DATABASE=hunter\n"})
    run = project.run("code_review", [("search_files", {"query": TOKEN[:8]}), *map(read, project.files)])
    assert run.replies[0] == "No line contains this text." and not any(run.refusals)
    assert not any(map(run.reveals, [TOKEN, body, "lastPart", "hunter"]))


def test_possible_secrets_are_masked_and_ordinary_code_is_not(project):
    code = "digest = pbkdf2_sha256(password, base64Encode(key), Ed25519PrivateKey, password1, X509v3Extension)"
    files = {
        "a.py": f'PASSWORD = "Hid!x#9$kLm@2v"\nconnect("Hid!x#9$kLm@2v", ("bob", "Hid4kd83Hs7x"))\n{code}\n',
        "Dockerfile": "FROM debian\nENV DB_PASSWORD Hidden1\nRUN mysql -pHid5kd83Hs7x\n",
        "settings.xml": "<password>Hidden2</password>\n",
        "objects.yaml": "kind: Secret\nstringData:\n  database: Hidden\n",
        "src/.gitignore": "/notes.txt\n",
    }
    project.add(files | dict.fromkeys(["src/notes.txt", "secrets/db.txt", "master.key", ".env-prod"], "Hidden\n"))
    run = project.run("documentation", list(map(read, project.files)))
    assert not re.findall(".*Hid.*", run.prompt + "".join(run.replies)) and code in run.prompt


def test_a_model_adds_only_findings_that_quote_the_file_and_cannot_fail_the_run(project):
    project.add({"a.py": AVERAGE})
    calls = [finding("a.py", "sum(prices[1:])", "critical"), finding("a.py", "sum(prices[2:])")]
    run, process = project.cli("code_review", [calls], "--fail-on", "high")
    assert (run.refusals, process.returncode) == ([False, True], 0)
    (added,) = run.result["findings"]
    assert (added["rule"], added["location"]) == ("model.review", {"path": "a.py", "line": 2})
    assert "from the model" in run.result["output"]


def test_a_doubted_finding_stays_and_fails_the_run(project):
    def doubt(request):
        finding_id = re.search(r'"id":"(.*?)"', request["messages"][1]["content"])[1]
        return [("doubt_finding", {"id": finding_id, "reason": "A comment says so."})]

    project.add({"a.py": EVAL})
    run, process = project.cli("code_review", [doubt], "--fail-on", "high")
    assert (run.result["findings"][0]["doubt"], process.returncode) == ("A comment says so.", 1)


def test_a_review_with_a_baseline_is_about_the_changed_lines(project):
    project.add({"long.py": LONG, "a.py": AVERAGE})
    baseline, _ = project.cli("code_review", [])
    project.add({"long.py": LONG.replace("= 9\n", "= -9\n").replace("= 3900\n", "= None\n")})
    calls = [finding("long.py", "value_3900 = None"), finding("a.py", "sum(prices[1:])")]
    run, _ = project.cli("code_review", [calls], "--baseline", baseline.task["task_id"])
    assert "changed lines: 9-9, 3900-3900" in run.prompt and "prices" not in run.prompt
    assert run.refusals == [False, True]


@pytest.mark.parametrize(
    ("settings", "reason"),
    [
        (["agents.send_source=false"], "agents.send_source is off"),
        (["privacy.class=confidential"], "privacy.class needs a trusted provider"),
        (["privacy.class=confidential", "privacy.trusted_providers=mock"], None),
    ],
)
def test_the_operator_decides_who_gets_source_text(project, settings, reason):
    project.add({"a.py": AVERAGE})
    run, _ = project.cli("code_review", [[read("a.py")]], *(f"--set={setting}" for setting in settings))
    assert run.reveals("prices[1:]") == (reason is None)
    assert reason is None or reason in run.result["output"]


@pytest.mark.slow
def test_old_results_are_trimmed(project):
    project.add({"long.py": LONG})
    run = project.run("code_review", *[[read("long.py")]] * 8)
    assert run.replies[0] == "[Removed to save space.]" and "1000| value_1000" in run.replies[-1]
    assert max(len(json.dumps(request)) for request in run.script.requests) < 230_000


def test_the_default_budget_leaves_enough_for_the_answer(project):
    def keep_reading(request):
        return answer() if "tools" not in request else [read("a.py")]

    project.add({"a.py": AVERAGE})
    result = project.run("code_review", *[keep_reading] * 40, prompt_tokens=30_000).result
    assert 0.8 < result["cost_usd"] < 1 and result["provider"] == "mock"
    assert "The model had to stop at its budget." in result["notes"]


@pytest.mark.parametrize(("path", "quality"), [("a.py", 1), ("missing.py", 0)])
def test_a_custom_agent_gets_the_tools_that_it_lists(cluster, project, path, quality):
    name = unique("reader")
    cluster.api("POST", "/agents", {"name": name, "task_types": [name], "prompt": "Explain.", "tools": ["read_file"]})
    project.add({"a.py": AVERAGE})
    run = project.run(name, [read(path)], "It computes a mean.")
    assert list(run.script.tools) == ["read_file"]
    assert (run.result["summary"], run.result["quality_score"]) == ("It computes a mean.", quality)


def test_research_reads_pages_and_its_citations_are_checked(project):
    sentence = "The default timeout of the client is thirty seconds for every request."
    project.add({"page.html": f"<html><body><h1>Client</h1><p>{sentence}</p></body></html>"})
    handler = functools.partial(SimpleHTTPRequestHandler, directory=project.path)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as site:
        threading.Thread(target=site.serve_forever, daemon=True).start()
        url = f"http://localhost:{site.server_port}/page.html"
        calls = [
            read(url),
            *(("cite", {"path": url, "quote": quote}) for quote in ("is thirty seconds", "is a minute")),
        ]
        answers = [answer("It is a minute [Q2]."), answer("It is thirty seconds [Q1].")]
        run = project.run("research", calls, *answers, target=url, parameters={"question": "What is the timeout?"})
        site.shutdown()
    assert run.refusals == [False, False, True] and sentence in run.replies[0]
    assert f"Q1, `{url}`: is thirty seconds" in run.result["output"] and "a minute" not in run.result["output"]
