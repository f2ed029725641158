"""Attaching and saving files on the command line."""

import json
import re
import subprocess

import pytest
from harness import unique
from harness.files import pdf, photo, read_file, send_file, store_file

PHOTO = photo(1_500_000)
TURNS = {"conversation": True}


@pytest.fixture
def amas(cluster, tmp_path):
    """Runs a command in a directory that has bag.png and an empty file."""
    (tmp_path / "bag.png").write_bytes(PHOTO)
    (tmp_path / "empty ü&?.txt").touch()

    def run(*words, code=0, text=""):
        environment = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
        options = {"env": environment, "cwd": tmp_path, "input": text, "capture_output": True, "text": True}
        result = subprocess.run([cluster.amas, *words], **options)
        assert result.returncode == code, result.stderr
        return result

    return run


def contents(directory):
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def copies(ctx):
    return {"copies": [ctx.create_file(file.read(), name=f"copy of {file.name}") for file in ctx.files]}


def reference_with(ctx, content, **changes):
    """The cluster trusts only the ID of a reference, so a result can say anything in its other fields."""
    file = ctx.create_file(content, name="a.txt")
    fields = {name: getattr(file, name) for name in ("id", "name", "media_type", "size", "sha256")}
    return {"type": "amas.file", **fields, **changes}


def test_run_attaches_files_and_saves_those_of_the_result(amas, serve, tmp_path):
    attach = "--attach", "bag.png", "--attach", "empty ü&?.txt"
    amas("run", serve(copies), *attach, "--artifacts", "out/new")
    assert contents(tmp_path / "out/new") == {"copy of bag.png": PHOTO, "copy of empty ü--.txt": b""}


def test_files_are_listed_with_the_command_that_saves_them(amas, serve, tmp_path):
    agent = serve(copies)
    listed = amas("run", agent, "--attach", "bag.png").stderr
    file_id = re.search(r"copy of bag.png \(1.4 MiB\); amas files download (\w+)", listed)[1]
    assert amas("files", "download", file_id).stdout == "./copy of bag.png\n"
    assert amas("files", "download", file_id).stdout == "./2-copy of bag.png\n"
    amas("files", "download", file_id, "--to", "other.png")
    assert (tmp_path / "other.png").read_bytes() == (tmp_path / "copy of bag.png").read_bytes() == PHOTO
    assert "already exists" in amas("files", "download", file_id, "--to", "other.png", code=1).stderr

    submit = "task", "submit", "--type", agent, "--attach", "bag.png", "--idempotency-key", unique("key")
    task_id = json.loads(amas(*submit, "--wait", "-o", "json").stdout)["task_id"]
    assert amas(*submit, "--quiet").stdout.strip() == task_id
    report = amas("task", "get", task_id, "--artifacts", "out").stdout
    assert re.search(r"^attached +bag.png", report, re.M) and re.search(r"^file +copy of bag.png", report, re.M)
    assert contents(tmp_path / "out") == {"copy of bag.png": PHOTO}


def test_names_neither_leave_the_directory_nor_replace_a_file(amas, serve, tmp_path):
    names = ["../escaped", "..", "-rf", "a\x1b[2J\n\u202e.txt", "same.txt", "same.txt", "link", "é" * 300 + ".pdf"]

    def agent(ctx):
        files = [reference_with(ctx, b"%d" % place, name=name) for place, name in enumerate(names)]
        # The text makes the result too large for the task's document.
        return {"files": [*files, files[0]], "text": "padding " * 200_000}

    out = tmp_path / "out"
    out.mkdir()
    (out / "same.txt").write_bytes(b"earlier")
    (out / "link").symlink_to(tmp_path / "target")
    result = amas("run", serve(agent), "--artifacts", "out")
    assert not {"\x1b", "\u202e"} & set(result.stdout + result.stderr)
    (out / "link").unlink()
    saved = [
        "file..-escaped",
        "file..",
        "file-rf",
        "a--2J--.txt",
        "2-same.txt",
        "3-same.txt",
        "2-link",
        "é" * 90 + ".pdf",
    ]
    assert contents(out) == {"same.txt": b"earlier"} | {name: b"%d" % place for place, name in enumerate(saved)}
    assert not (tmp_path / "target").exists()


def test_a_wrong_digest_or_a_missing_file_does_not_cost_the_other_files(amas, serve, tmp_path):
    def agent(ctx):
        wrong = reference_with(ctx, b"wrong", sha256="0" * 64)
        return [wrong, wrong | {"id": "file_" + "0" * 32}, ctx.create_file(b"right", name="right.txt")]

    error = amas("run", serve(agent), "--artifacts", "out", code=1).stderr
    assert "was not saved: its SHA-256" in error and f"cannot download file_{'0' * 32}" in error
    assert contents(tmp_path / "out") == {"right.txt": b"right"}


def test_a_chat_attaches_to_its_first_message_and_saves_emitted_and_returned_files(amas, serve, tmp_path):
    def reply(ctx):
        ctx.emit(f"{[file.size for file in ctx.files]}")
        ctx.emit({"draft": ctx.create_file(b"the same in each turn", name="draft.txt")})
        return ctx.create_file(pdf(ctx.message), name="claim.pdf")

    agent = serve(reply, TURNS)
    output = amas("chat", agent, "key", "--attach", "bag.png", "--artifacts", "out", text="one\ntwo\n").stdout
    assert re.findall(r"^\[\d*\]$", output, re.M) == [f"[{len(PHOTO)}]", "[]"]
    expected = {"draft.txt": b"the same in each turn", "claim.pdf": pdf("one"), "2-claim.pdf": pdf("two")}
    assert contents(tmp_path / "out") == expected
    assert re.findall(r"^file: (\S+)", amas("chat", agent, "key", text="three\n").stderr, re.M) == [
        "draft.txt",
        "claim.pdf",
    ]


def test_a_file_beyond_the_limit_is_named(amas, serve, tmp_path):
    with (tmp_path / "film.mov").open("wb") as film:
        film.truncate(101 << 20)
    error = amas("run", serve(copies), "--attach", "film.mov", code=2).stderr
    assert "cannot attach film.mov" in error and "inputs.file_megabytes" in error


def test_only_a_token_with_file_megabytes_uploads(cluster, amas, serve):
    agent = serve(copies, TURNS)
    route = f"/agents/{agent}/conversations/key/files"
    plain = amas("conversations", "token", agent, "key").stdout.strip()
    assert send_file(cluster, route, "a.txt", b"text", plain).status == 403
    token = amas("conversations", "token", agent, "key", "--file-megabytes", "1").stdout.strip()
    assert read_file(cluster, store_file(cluster, route, "a.txt", b"text", token)["id"], token) == b"text"


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("run agent --attach absent.png", "cannot attach absent.png: No such file"),
        ("chat agent --attach .", "it is a directory"),
        ("task submit --type agent --attach /dev/null", "not a regular file"),
        ("run agent --local --attach bag.png", "need a cluster"),
        ("files download bag.png", "is not a file ID"),
    ],
)
def test_invalid_arguments(amas, words, message):
    assert message in amas(*words.split(), code=2).stderr
