"""Files in the Python package. Where a test has `place`, `amas.testing` must behave as a cluster does."""

import asyncio
import dataclasses
import hashlib
import json
import threading
from types import SimpleNamespace

import amas
import pydantic
import pytest
from amas.testing import Environment, ReplayError
from harness import eventually
from support import TIMEOUT, awaited_approval, fail_once

PHOTO = b"\xff\xd8\xff" + bytes(range(256)) * 2_000
LETTER = b"%PDF-1.7 letter"


@dataclasses.dataclass
class Claim:
    photos: list[amas.File]
    extra: dict


class Report(pydantic.BaseModel):
    letter: amas.File | None


class OnCluster:
    def __init__(self, client, serve):
        self.client = client
        self.add = lambda function, **definition: serve(function, definition, lease_seconds=TIMEOUT)
        self.conversation = client.conversation

    def run(self, agent, parameters=None, **fields):
        task = self.client.wait(self.client.submit(agent, parameters, **fields).id, timeout=TIMEOUT)
        emitted = self.client.stream(task.id).values()
        return SimpleNamespace(data=task.data, error=task.error, files=task.files, emitted=emitted)

    def error_of(self, turn):
        return self.client.wait(turn.id, timeout=TIMEOUT).error


class InMemory:
    def __init__(self, environment):
        self.client = environment
        self.conversation = environment.conversation

    def add(self, function, **definition):
        self.client.add(function, **definition)
        return function.__name__

    def run(self, agent, parameters=None, **fields):
        run = self.client.submit(agent, parameters, **fields)
        data = None if run.error else run.result()
        return SimpleNamespace(data=data, error=run.error, files=run.files, emitted=run.emitted)

    def error_of(self, turn):
        return turn.error


@pytest.fixture
def environment():
    with Environment(interrupt=True, timeout=TIMEOUT) as running:
        yield running


@pytest.fixture(params=["memory", "cluster"])
def place(request, node_count):
    if request.param == "memory":
        return InMemory(request.getfixturevalue("environment"))
    return OnCluster(request.getfixturevalue("client"), request.getfixturevalue("serve"))


@pytest.fixture
def photo(tmp_path):
    (tmp_path / "bag.jpg").write_bytes(PHOTO)
    return tmp_path / "bag.jpg"


def test_a_task_reads_its_files_and_returns_a_new_one(place, photo, tmp_path):
    def agent(ctx):
        assert ctx.files[0].save(f"{tmp_path}/in/").read_bytes() == PHOTO
        letter = ctx.step("letter", lambda: ctx.create_file(LETTER, name="claim.pdf"))
        ctx.emit({"letter": letter})
        fail_once(ctx)
        return {"letter": letter, "read": [file.read().decode() for file in (*ctx.files[1:], ctx.parameters["terms"])]}

    terms = place.client.create_file(b"terms", name="terms.txt")
    files = [photo, ("a.txt", b"a"), place.client.upload(b"b", name="b.csv")]
    task = place.run(place.add(agent), {"terms": terms}, files=files)
    assert task.error is None
    letter = task.data["letter"]
    assert (letter.name, letter.media_type, letter.size) == ("claim.pdf", "application/pdf", len(LETTER))
    assert letter.sha256 == hashlib.sha256(LETTER).hexdigest()
    assert task.data["read"] == ["a", "b", "terms"]
    assert [file.name for file in task.files] == ["bag.jpg", "a.txt", "b.csv"]
    assert task.emitted == [{"letter": letter}]
    assert place.client.download(letter) == letter.read() == task.emitted[0]["letter"].read() == LETTER
    assert task.files[0].save(tmp_path / "copy").read_bytes() == PHOTO


NAMES_AND_TYPES = [
    (("../../etc/passwd", b"x"), "passwd", "application/octet-stream"),
    (("C:\\a\\b\u202e\n.txt", b"x"), "b.txt", "text/plain"),
    (("a/", b""), "file", "application/octet-stream"),
    ((" ... ", b"x"), "file", "application/octet-stream"),
    (("ü" * 200 + ".csv", b"x"), "ü" * 125 + ".csv", "text/csv"),
    (("a b&c=+%20?.json", b"1"), "a b&c=+%20?.json", "application/json"),
    (("wrong.txt", PHOTO[:9], "text/plain"), "wrong.txt", "image/jpeg"),
    (("wrong.png", b"<script>"), "wrong.png", "application/octet-stream"),
    (("marked", b"\xef\xbb\xbf\n" + LETTER), "marked", "application/pdf"),
    (("wrong", b"<script>", "application/pdf"), "wrong", "application/octet-stream"),
    (("given", b"x", "image/svg+xml"), "given", "image/svg+xml"),
    (("malformed.csv", b"x", "no type\r\n"), "malformed.csv", "text/csv"),
]


def test_names_and_types_are_cleaned(place):
    def agent(ctx):
        return [[file.name, file.media_type, len(file.read())] for file in ctx.files]

    task = place.run(place.add(agent), files=[given for given, _, _ in NAMES_AND_TYPES])
    assert task.data == [[name, media_type, len(given[1])] for given, name, media_type in NAMES_AND_TYPES]


def test_a_reference_reads_nothing_of_another_owner(place):
    def owner(ctx):
        return ctx.create_file(b"secret", name="secret.txt")

    def other(ctx):
        file = amas.File(**json.loads(ctx.parameters["text"]))
        return ctx.spawn(ctx.agent, files=[file]) if ctx.parameters["spawns"] else file.read().decode()

    text = json.dumps(dataclasses.asdict(place.run(place.add(owner)).data))
    agent = place.add(other)
    assert "404" in place.run(agent, {"text": text, "spawns": False}).error
    assert "422" in place.run(agent, {"text": text, "spawns": True}).error


def test_children_share_the_files_of_their_root(place, photo):
    async def child(ctx):
        contents = [await file.aread() for file in (*ctx.files, ctx.parameters["first"])]
        return await ctx.acreate_file(b"".join(contents), name="joined")

    async def parent(ctx):
        first = ctx.files[0]
        task_id = await ctx.aspawn(child_type, {"first": first}, files=[photo, ("b", b"b"), first, ctx.target])
        # The replay runs without the local file.
        photo.unlink(missing_ok=True)
        fail_once(ctx)
        [joined] = await ctx.ajoin([task_id])
        return await joined.data.aread() == PHOTO + b"baca"

    child_type = place.add(child)
    upload = place.client.upload(b"c", name="c.txt")
    task = place.run(place.add(parent, child_task_types=[child_type]), target=upload, files=[("a", b"a")])
    assert (task.error, task.data) == (None, True)


def test_a_conversation_keeps_files_until_it_is_deleted(place, photo):
    def notify(ctx):
        ctx.send_to_conversation("report", files=[("report.txt", b"done")])

    def agent(ctx):
        if ctx.message == "fail":
            ctx.step("keep", lambda: ctx.files)
            raise amas.NonRetryableError("failed")
        if ctx.message == "report":
            ctx.history.append(ctx.files[0])
            return None
        [failed] = ctx.unfinished_turns
        assert failed.checkpoints == {"keep": failed.files}
        ctx.state["photo"] = failed.files[0]
        ctx.history.append({"note": ctx.message["note"]})
        ctx.spawn(notifier, detached=True)
        return ctx.message["note"].read().decode()

    notifier = place.add(notify)
    chat = place.conversation(place.add(agent, conversation=True, child_task_types=[notifier]), "key")
    assert place.error_of(chat.send("fail", files=[photo])) == "failed"
    note = place.client.create_file(b"note", name="note.txt")
    assert chat.ask({"note": note}) == "note"
    first, report = eventually(lambda: len(history := chat.history()) == 2 and history, "the report")
    assert (first, report.read()) == ({"note": note}, b"done")
    kept = chat.state()["photo"]
    assert [turn["files"] for turn in chat.turns()] == [[report], [], [kept]]
    assert kept.read() == chat.turns()[-1]["files"][0].read() == PHOTO
    chat.delete()
    with pytest.raises(amas.APIError, match="404"):
        kept.read()


def test_large_history_items_move_to_files_and_read_back_unchanged(place):
    def items_for(file):
        lookalike = {"type": "amas.history_item", "file": file}
        return ["small", {"text": "ü" * 500_000, "file": file}, "x" * 500_000, lookalike, "y" * 400_000]

    async def agent(ctx):
        if ctx.files:
            ctx.state["file"] = ctx.files[0]
            ctx.history.extend(items_for(ctx.files[0]))
            return None
        items = await ctx.history.alast(5) if ctx.message == "async" else list(ctx.history)
        ctx.history.replace(items)
        return items == items_for(ctx.state["file"])

    chat = place.conversation(place.add(agent, conversation=True), "key")
    chat.ask("", files=[("a.json", b'"not the item"')])
    assert [chat.ask("async"), chat.ask("sync")] == [True, True]
    assert chat.history() == items_for(chat.state()["file"])


@pytest.mark.parametrize(("excess", "moved"), [(0, []), (1, [1])])
def test_only_a_change_above_the_limit_moves_its_largest_item(environment, excess, moved):
    def agent(ctx):
        ctx.state["a"] = 1
        ctx.history.extend(
            ["x" * 1_000, "y" * ((768 << 10) - 1_000 - len('{"append":["",""],"state":{"a":1}}') + excess)]
        )

    environment.add(agent, conversation=True)
    environment.conversation("agent", "key").ask("")
    stored = environment._cluster.conversations["agent", "key"].history
    assert [index for index, item in enumerate(stored) if isinstance(item, dict)] == moved


def test_a_file_is_valid_wherever_a_value_is(environment):
    def agent(ctx):
        first, second = ctx.files

        def claim() -> Claim:
            return Claim([first], {"any": second})

        def report() -> Report:
            return Report(letter=first)

        def race() -> Report:
            return Report(letter=second)

        assert ctx.step("claim", claim) == Claim([first], {"any": second})
        assert ctx.step("report", report).letter.read() == b"1"
        assert ctx.step("keys", lambda: {first: {second}}) == {first: {second}}
        assert ctx.race("race", {"only": race}).value.letter == second
        almost = {**dataclasses.asdict(first), "size": "1"}
        assert ctx.step("almost", dict, almost) == almost
        ctx.approval("send", details={"file": first})
        ctx.request_approval("again", details={"file": second})
        return Claim([ctx.receive("more")], {"read": ctx.select(["more"]).value.read().decode()})

    environment.add(agent)
    run = environment.submit("agent", files=[("a", b"1"), ("b", b"2")])
    for file in run.files:
        assert run.approval.details == {"file": file}
        run.approve()
    more = environment.create_file(b"3", name="c")
    run.send("more", more)
    run.send("more", more)
    assert run.result() == {"photos": [more], "extra": {"read": "3"}}


def test_a_file_as_an_argument_identifies_its_checkpoint():
    def agent(ctx):
        files = ctx.files if ctx.attempt % 2 else ctx.files[::-1]
        return sorted([file.name, ctx.step("read", lambda each: each.read().decode(), file)] for file in files)

    with Environment(agent, interrupt="end", timeout=TIMEOUT) as replaying:
        assert replaying.submit("agent", files=[("a", b"1"), ("a", b"2")]).result() == [["a", "1"], ["a", "2"]]


def test_a_plain_thread_reads_through_the_context(environment):
    def agent(ctx):
        outcomes = []

        def read():
            outcomes.append(ctx.download(ctx.files[0]).decode())
            with pytest.raises(amas.Error, match=r"ctx\.download") as refusal:
                ctx.files[0].read()
            outcomes.append(refusal.typename)

        thread = threading.Thread(target=read)
        thread.start()
        thread.join()
        return outcomes

    environment.add(agent)
    assert environment.submit("agent", files=[("a", b"1")]).result() == ["1", "Error"]


def test_a_cluster_without_files_names_the_missing_feature(environment, monkeypatch):
    def agent(ctx):
        return ctx.create_file(b"", name="a") if ctx.message else ctx.history.append("x" * (768 << 10))

    job = amas.testing._task.MemoryTask.job
    monkeypatch.setattr(amas.testing._task.MemoryTask, "job", lambda task: job(task) | {"features": ["flush"]})
    environment.add(agent, conversation=True)
    chat = environment.conversation("agent", "key")
    assert "needs a cluster with the feature 'files'" in chat.send("create").error
    assert "the limit is 768 KiB" in chat.send("").error


def test_the_async_client_sends_files_once_and_downloads_them(cluster, serve, photo):
    async def main():
        async with amas.AsyncClient(cluster.url, cluster.key) as client:
            agent = serve(lambda ctx: ctx.files[0])
            task = await client.run(agent, files=[photo], idempotency_key=agent, timeout=TIMEOUT)
            assert (await client.submit(agent, files=[photo], idempotency_key=agent)).id == task.id
            assert await client.download(task["files"][0]) == await task.data.aread() == PHOTO
            assert await client.data(task.id) == task.data
            assert [each.files for each in await client.tasks(agent=agent)] == [[task.data]]

    asyncio.run(main())


def test_a_file_in_a_message_is_copied_for_its_task(client, serve):
    task = client.submit(serve(lambda ctx: ctx.receive("scan").read().decode()))
    client.send(task.id, "scan", client.create_file(b"text", name="scan.txt"))
    assert client.wait(task.id, timeout=TIMEOUT).data == "text"


def test_an_export_replays_with_the_files_that_the_test_supplies(cluster, client, serve, photo):
    def agent(ctx):
        copy = ctx.create_file(ctx.files[0].read()[:9], name="start.jpg")
        ctx.step("size", lambda: copy.size)
        ctx.request_approval("send", details={"file": copy})

    name = serve(agent)
    task = client.submit(name, files=[photo])
    awaited_approval(cluster, task.id)
    export = client.export(task.id)
    with Environment(timeout=TIMEOUT) as environment:
        environment.add(agent, name)
        with pytest.raises(ReplayError, match=r"export lacks the content.*files="):
            environment.replay(export)
        assert environment.replay(export, files=[photo]).status == "replayed"
