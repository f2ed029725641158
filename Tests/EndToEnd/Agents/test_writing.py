"""The patch that a model writes, as `git apply` and `amas run --apply` take it."""

import random
import re

import pytest
from harness import unique
from project import AVERAGE, TOKEN, answer, edit, read, write

SECRET_LINE = f'token = "{TOKEN}"\n'
APPLY = ["--parameter", "fix=true", "--apply"]


def shown_text(reply):
    return "".join(line + "\n" for line in re.findall(r"^\d+\| (.*)$", reply, re.MULTILINE))


def test_the_model_sees_its_changes_and_the_input_stays_as_it_is(project):
    project.add({"a.py": AVERAGE})
    changes = [edit("a.py", "[1:]", ""), write("docs/new page.md", "# Mean"), write("pkg/__init__.py", "")]
    run = project.fix(changes, [read("a.py"), ("search_files", {"query": "# mean"}), ("list_files", {"path": "pkg"})])
    fixed = AVERAGE.replace("[1:]", "")
    assert shown_text(run.replies[3]) == fixed and "new page.md:1" in run.replies[4] and "__init__" in run.replies[5]
    assert project.files == {"a.py": AVERAGE.encode()}
    project.git_apply(run.patch)
    assert project.files == {"a.py": fixed.encode(), "docs/new page.md": b"# Mean\n", "pkg/__init__.py": b"\n"}


@pytest.mark.parametrize("seed", range(3))
def test_rewritten_files_keep_masked_lines_and_their_spelling(project, seed):
    generator = random.Random(seed)
    masked = [SECRET_LINE.strip().encode(), b"caf\xe9", b"card 4111 1111 1111 1111", b"\x0c"]
    plain = [b"a", b"b", b"", b"-- a/x", b"++ b/x", b"@@ -1,1 +1,1 @@", "\u0301é".encode()]
    before, after, plans = {}, {}, {}
    for name in (f"{number}.txt" for number in range(30)):
        lines = [*generator.choices(plain + masked, k=generator.randint(1, 12)), b"end"]
        # A number stands for that line of the old file.
        plan = plans[name] = []
        for index, line in enumerate(lines):
            plan += generator.choices(plain, k=generator.choice([0, 0, 1, 2]))
            plan += [index] if line not in plain or generator.random() < 0.7 else []
        ending = generator.choice([b"\n", b"\r\n"])
        start = generator.choice([b"", b"\xef\xbb\xbf"]) if lines[0] in plain and plan[0] == 0 else b""
        end = generator.choice([b"", ending])
        before[name] = start + ending.join(lines) + end
        after[name] = start + ending.join(lines[item] if isinstance(item, int) else item for item in plan) + end

    def rewrite(request):
        calls = []
        for (name, plan), message in zip(plans.items(), request["messages"][3:], strict=True):
            shown = shown_text(message["content"]).split("\n")
            calls.append(write(name, "\n".join(shown[i] if isinstance(i, int) else i.decode() for i in plan)))
        return calls

    project.add(before)
    run, process = project.cli("code_review", [list(map(read, before)), rewrite], *APPLY)
    assert not any(run.refusals) and process.returncode == 0, (run.result["notes"], process.stderr)
    assert project.files == after and not run.reveals(TOKEN) and "masked" not in run.patch
    project.add(before)
    project.git_apply(run.patch)
    assert project.files == after


def test_masked_data_cannot_be_changed_or_written(project):
    project.add({"a.py": SECRET_LINE + AVERAGE})
    placeholders = [write("b.py", text) for text in ('x = "[36 characters masked]"', 'x = "<API_KEY>"', "\x1b[2J")]
    run = project.fix([write("a.py", AVERAGE), edit("a.py", "token", "key"), *placeholders])
    assert all(run.refusals) and not run.patch
    assert "A change to a.py was refused: line 1 is masked" in run.result["output"]


def test_writes_stay_inside_the_target(project):
    project.add({"a.py": AVERAGE})
    (project.path / "link").symlink_to("a.py")
    (project.path / "up").symlink_to("..")
    paths = [".git/hooks/pre-commit", "x/.GIT/config", "../b", str(project.path.parent / "b"), "link", "up/b", "a.py/b"]
    run = project.fix([write(path, "text") for path in [*paths, "b\nnew mode 100755", "."]])
    assert all(run.refusals) and not run.patch


def test_the_report_says_what_the_patch_removes_and_adds(project):
    project.add({"a.py": "def run(request):\n    return eval(request.args['x'])\n"})
    flaw = "import os\n\n\ndef run(request):\n    os.system('ls ' + request.args['x'])\n"
    output = project.fix([edit("a.py", "eval", "int"), write("ci/b.py", flaw)]).result["output"]
    assert re.search(r"removes 1 finding:\s+- .*`a.py:2`\s+The patch adds 1 finding:\s+- .*`ci/b.py:5`", output)
    assert "**CI configuration**" in output and "The tests were not run" in output


def test_findings_are_followed_through_the_patch(project):
    functions = (f"def {name}(request):\n    return eval(request.args['x'])\n\n\n" for name in "ab")
    project.add({"a.py": "".join(functions)})
    fix = edit("a.py", "a(request):\n    return eval", "a(request):\n    # A number.\n    return int")
    output = project.fix([fix, edit("a.py", "eval(request.args['x'])", "eval(request.args['y'])")]).result["output"]
    assert re.search(r"removes 1 finding:\s+- .*`a.py:2`\s+The patch adds no findings", output)


def test_the_deployment_agent_writes_a_first_dockerfile(project):
    project.add({"a.py": AVERAGE})
    assert "`Dockerfile:1`" in project.run("deployment", [write("Dockerfile", "FROM python")]).result["output"]


def test_a_patch_that_was_stopped_at_a_limit_is_not_applied(project):
    project.add({"a.py": AVERAGE})
    _, process = project.cli("code_review", [[write("b.py", "pass")]], *APPLY, "--set=agents.turns=2")
    assert (process.returncode, list(project.files)) == (1, ["a.py"]) and "reached a limit" in process.stderr


def test_a_patch_is_never_cut_to_fit_the_result(project):
    project.add({"a.py": AVERAGE})
    text = "One line of the page.\n" * 1_950
    run = project.fix([write("one.md", text), write("two.md", text)])
    assert run.refusals == [False, True] and "result_limit_bytes" in run.replies[1]
    project.git_apply(run.patch)
    assert project.files["one.md"] == text.encode()


def test_apply_keeps_the_mode(project):
    project.add({"a.py": AVERAGE})
    (project.path / "a.py").chmod(0o750)
    _, process = project.cli("code_review", [[edit("a.py", "[1:]", "")]], *APPLY, "--local")
    assert "changed a.py" in process.stderr and (project.path / "a.py").stat().st_mode & 0o777 == 0o750


@pytest.mark.parametrize("obstacle", ["has changed", "below a link"])
def test_apply_changes_nothing_if_one_file_does_not_fit(project, obstacle):
    outside = project.path.with_name(unique("outside"))
    outside.mkdir()

    def interfere(_):
        if obstacle == "has changed":
            project.add({"y.py": "pass\n"})
        else:
            (project.path / "z").symlink_to(outside)
        return answer()

    project.add({"a.py": AVERAGE, "y.py": AVERAGE})
    calls = [edit("a.py", "[1:]", ""), write("new/b.py", "pass"), edit("y.py", "[1:]", ""), write("z/c.py", "pass")]
    _, process = project.cli("code_review", [calls, interfere], *APPLY)
    assert process.returncode == 1 and obstacle in process.stderr
    assert sorted(project.files) == ["a.py", "y.py"] and project.files["a.py"] == AVERAGE.encode()
    assert not (project.path / "new").exists() and not list(outside.iterdir())
