"""A framework's files are in `ctx.directory`, or a replay that lacks them fails."""

import asyncio
import contextlib
import inspect
import json
import os
import shutil

import amas
import pytest
from amas.adapters import langgraph as langgraph_adapter
from amas.adapters.pydantic_ai import DirectoryWorkspace, Durability, gateway_model
from amas.testing import Environment
from harness import eventually
from langchain_core.language_models import BaseChatModel
from langchain_core.messages import AIMessage
from langchain_core.outputs import ChatGeneration, ChatResult
from langchain_core.tools import tool
from pydantic_ai import Agent, ModelResponse, RunContext, TextPart, ToolCallPart
from pydantic_ai.capabilities import LocalWorkspace
from pydantic_ai.models.function import FunctionModel
from pydantic_ai.models.test import TestModel
from scripted import script

COMMANDS = ["echo first >> report.txt", None, "echo second >> report.txt; cat report.txt"]


def pydantic_writer(root):
    def model(messages, info):
        if (turn := len(messages) // 2) == len(COMMANDS):
            return ModelResponse([TextPart(messages[-1].parts[0].content)])
        call = ("shell", {"command": COMMANDS[turn]}) if COMMANDS[turn] else ("pause", {})
        return ModelResponse([ToolCallPart(*call, f"call-{turn}")])

    workspace = LocalWorkspace(root) if root else DirectoryWorkspace()
    writer = Agent(FunctionModel(model), name="Writer", capabilities=[Durability(), workspace])

    @writer.tool
    async def shell(run: RunContext, command: str) -> str:
        return (await run.workspace.run(command, shell=True)).stdout

    @writer.tool_plain(requires_approval=True)
    async def pause() -> str:
        return "approved"

    async def agent(ctx):
        return (await writer.run("Write the report.")).output.split()

    return agent


class DeepModel(BaseChatModel):
    @property
    def _llm_type(self):
        return "scripted"

    def bind_tools(self, tools, **options):
        return self

    def _generate(self, messages, stop=None, run_manager=None, **options):
        calls = [
            ("write_file", {"file_path": "/report.txt", "content": "first\n"}),
            ("pause", {}),
            ("execute", {"command": COMMANDS[-1]}),
        ]
        if (turn := sum(message.type == "ai" for message in messages)) == len(calls):
            message = AIMessage(messages[-1].content)
        else:
            message = AIMessage("", tool_calls=[{"name": calls[turn][0], "args": calls[turn][1], "id": f"call-{turn}"}])
        return ChatResult(generations=[ChatGeneration(message=message)])


def deep_graph(ctx, root):
    from deepagents import create_deep_agent
    from deepagents.backends import LocalShellBackend

    @tool
    def pause() -> str:
        """Waits for a user."""
        return ctx.request_approval("pause").reason

    return create_deep_agent(DeepModel(), [pause], backend=LocalShellBackend(root_dir=root or ctx.directory))


def deep_writer(root):
    pytest.importorskip("deepagents", reason="test_upgrades.py runs it with the newest frameworks")
    langgraph_adapter.install()
    return lambda ctx: deep_graph(ctx, root).invoke({"messages": "Write."})["messages"][-1].content.split()[:2]


def async_deep_writer(root):
    deep_writer(root)

    async def agent(ctx):
        return (await deep_graph(ctx, root).ainvoke({"messages": "Write."}))["messages"][-1].content.split()[:2]

    return agent


@pytest.fixture(params=[pydantic_writer, deep_writer, async_deep_writer])
def writer(request):
    return request.param


def test_a_backtest_has_a_scratch_copy_as_of_each_checkpoint(recorded):
    looks = []

    def look(path):
        looks.append((path, path.read_text()))

    def code(ctx):
        for text in "ab":
            ctx.step("write", (ctx.directory / "file").write_text, text)
            ctx.step(amas.Checkpoint("look", read_only=True), look, ctx.directory / "file")

    agent = recorded(code, version="1", directory=True)
    task = agent.record()
    agent.add_version("2")
    run = agent.backtest(task, version="2")
    assert (run.outcome, run.paid) == ("same", 0), run
    (real, *_, scratch), texts = zip(*looks, strict=True)
    assert (texts, real == scratch) == (("a", "b", "a", "b"), False)
    eventually(lambda: not scratch.exists(), "the worker to remove the scratch copy")


def test_a_backtest_finds_the_records_of_a_run_with_a_workspace(recorded):
    writer = Agent(gateway_model(), name="Writer", capabilities=[Durability(), DirectoryWorkspace()])

    @writer.tool
    async def save(run: RunContext) -> None:
        await run.workspace.write_bytes("file", b"saved")

    @writer.tool
    async def load(run: RunContext) -> str:
        return (await run.workspace.read_bytes("file")).decode()

    async def code(ctx):
        return (await writer.run(script([("save", {})], [("load", {})]))).output

    agent = recorded(code, version="1", directory=True, read_only_tools=["load"])
    task = agent.record()
    assert "saved" in task.data
    agent.add_version("2")
    run = agent.backtest(task, version="2")
    assert (run.outcome, run.paid) == ("same", 0), run


def test_its_files_survive_every_interruption(writer):
    with Environment(interrupt=True, approve_all=True) as env:
        env.add(writer(None), "writer", directory=True)
        run = env.submit("writer")
        assert run.result() == ["first", "second"]
        assert run.directory() == {"report.txt": b"first\nsecond\n"}


def test_a_replay_without_the_files_of_another_directory_fails_until_they_are_back(writer, tmp_path):
    root = tmp_path / "shared"
    root.mkdir()
    with Environment() as env:
        env.add(writer(root), "writer")
        run = env.submit("writer")
        root.rename(tmp_path / "other disk")
        root.mkdir()
        run.approve()
        assert run.status == "failed"
        assert "such as 'report.txt'" in run.error
        assert "directory=True" in run.error

        shutil.copytree(tmp_path / "other disk", root, dirs_exist_ok=True)
        run.resume()
        assert run.result() == ["first", "second"]


def check_out(root):
    root.mkdir()
    (root / "report.txt").write_text("draft\n")
    (root / "obsolete.txt").write_text("old\n")


def another_checkout(root):
    shutil.rmtree(root)
    check_out(root)


def another_revision(root):
    moved = root.rename(root.with_name("other disk"))
    shutil.copytree(moved, root)
    (root / "report.txt").write_text("upstream\n")


@pytest.mark.parametrize(
    ("disturb", "outcome"),
    [
        (another_checkout, "added.txt"),
        (another_revision, "report.txt"),
        (lambda root: (root / "report.txt").write_text("draft\n"), "report.txt"),
        (lambda root: (root / "added.txt").unlink(), "added.txt"),
        (lambda root: (root / "obsolete.txt").write_text("old\n"), "obsolete.txt"),
        (lambda root: None, ["first", "second"]),
        (lambda root: (root / "report.txt").write_text("first interrupted\n"), ["first", "interrupted", "second"]),
    ],
    ids=["checkout", "revision", "reverted edit", "lost file", "undeleted file", "shared", "shared and changed since"],
)
def test_a_replay_needs_every_change_to_a_checkout(disturb, outcome, tmp_path, monkeypatch):
    edits = ["sed -i s/draft/first/ report.txt; touch scratch", "rm obsolete.txt scratch; echo new > added.txt"]
    monkeypatch.setitem(globals(), "COMMANDS", [*edits, *COMMANDS[1:]])
    check_out(root := tmp_path / "checkout")
    with Environment() as env:
        env.add(pydantic_writer(root), "writer")
        run = env.submit("writer")
        disturb(root)
        run.approve()
        if isinstance(outcome, list):
            assert run.result() == outcome
        else:
            assert run.status == "failed"
            assert f"such as {outcome!r}" in run.error
            assert "DirectoryWorkspace()" in run.error


def test_another_directory_that_all_attempts_share_survives_every_interruption(writer, tmp_path):
    with Environment(interrupt=True, approve_all=True) as env:
        env.add(writer(tmp_path), "writer")
        assert env.submit("writer").result() == ["first", "second"]


def test_the_temporary_files_of_other_work_on_a_shared_disk_are_not_missed(tmp_path):
    writer = Agent(TestModel(), name="Writer", capabilities=[Durability(), LocalWorkspace(tmp_path)])

    @writer.tool_plain
    async def quick() -> None:
        while not (tmp_path / "temporary").exists():
            await asyncio.sleep(0.01)

    @writer.tool_plain
    async def slow() -> None:
        await asyncio.sleep(0.1)
        (tmp_path / "temporary").touch()
        await asyncio.sleep(0.3)
        (tmp_path / "temporary").unlink()

    async def agent(ctx):
        await writer.run("First.")
        await ctx.astep("another task", (tmp_path / "foreign").touch)
        await writer.run("Second.")
        await ctx.aapproval("go on")
        await writer.run("Third.")
        return "done"

    with Environment() as env:
        env.add(agent, "writer")
        run = env.submit("writer")
        (tmp_path / "foreign").unlink()
        run.approve()
        assert run.result() == "done"


@pytest.mark.parametrize("disk", ["shared", "another checkout", "empty"])
def test_the_agents_own_checkpoints_after_the_run_need_the_files_too(writer, disk, tmp_path):
    check_out(root := tmp_path / "checkout")
    (root / "report.txt").unlink()
    write = writer(root)

    async def agent(ctx):
        await (write(ctx) if inspect.iscoroutinefunction(write) else asyncio.to_thread(write, ctx))
        await ctx.astep("rename", os.rename, root / "report.txt", root / "final.txt")
        await ctx.astep("restore", (root / "report.txt").write_text, "next\n")
        await ctx.aapproval("push")
        return await ctx.astep("push", lambda: {path.name: path.read_text() for path in root.glob("[fr]*")})

    with Environment() as env:
        env.add(agent, "writer")
        run = env.submit("writer")
        run.approve()
        if disk == "another checkout":
            another_checkout(root)
        elif disk == "empty":
            shutil.rmtree(root)
            root.mkdir()
        run.approve()
        if disk == "another checkout":
            assert "such as 'report.txt'" in run.error
        else:
            assert run.result() == (
                {"final.txt": "first\nsecond\n", "report.txt": "next\n"} if disk == "shared" else {}
            )


def appender(root, command="echo line >> report.txt; cat report.txt"):
    writer = Agent(TestModel(), name="Writer", capabilities=[Durability(), LocalWorkspace(root)])

    @writer.tool
    async def shell(run: RunContext) -> str:
        return (await run.workspace.run(command, shell=True)).stdout

    return writer


async def append_line(root):
    """Returns the number of lines."""
    return (await appender(root).run("Append.")).output.count("line")


def test_a_turn_without_the_files_of_an_earlier_one_fails_until_they_are_back(writer, tmp_path):
    root = tmp_path / "shared"
    root.mkdir()
    write = writer(root)

    async def agent(ctx):
        assert set(ctx.state) <= {"turns"}
        ctx.state["turns"] = ctx.state.get("turns", 0) + 1
        if ctx.message == "write":
            await (write(ctx) if inspect.iscoroutinefunction(write) else asyncio.to_thread(write, ctx))

    with Environment(interrupt=True, approve_all=True) as env:
        env.add(agent, "writer", conversation=True)
        chat = env.conversation("writer", "key")
        chat.ask("write")
        root.rename(tmp_path / "other disk")
        root.mkdir()
        chat.ask("talk")
        run = chat.send("write")
        assert run.status == "failed"
        assert "lacks changes that turn 1 or an earlier one has made to files, such as 'report.txt'" in run.error
        assert "directory=True" in run.error
        assert not list(root.iterdir())

        shutil.copytree(tmp_path / "other disk", root, dirs_exist_ok=True)
        run.resume()
        assert run.status == "completed"
        assert chat.state() == {"turns": 3}


@pytest.fixture
def chat_with():
    with contextlib.ExitStack() as stack:

        def start(agent):
            env = stack.enter_context(Environment())
            env.add(agent, "writer", conversation=True)
            return env.conversation("writer", "key")

        yield start


def test_a_stale_copy_fails_a_turn_until_the_loss_is_accepted(chat_with, tmp_path):
    (root := tmp_path / "checkout").mkdir()
    chat = chat_with(lambda ctx: append_line(root))
    assert chat.ask("first") == 1
    shutil.copytree(root, tmp_path / "copy")
    assert chat.ask("second") == 2
    root.rename(tmp_path / "other disk")
    (tmp_path / "copy").rename(root)
    assert "'$workspaces'" in chat.send("third").error
    chat.set(chat.get()["revision"], state=chat.state())
    assert chat.ask("third") == 2


@pytest.mark.parametrize("has_attributes", [True, False])
def test_a_user_may_change_a_shared_directory_between_turns(chat_with, has_attributes, tmp_path, monkeypatch):
    if not has_attributes:
        monkeypatch.setattr("amas._conversations.workspaces.MARK", "unsupported.namespace")
    chat = chat_with(lambda ctx: append_line(tmp_path))
    assert chat.ask("first") == 1
    (tmp_path / "report.txt").write_text("line\n" * 5)
    assert chat.ask("second") == 6
    (tmp_path / "report.txt").unlink()
    run = chat.send("third")
    if has_attributes:
        assert run.result() == 1
    else:
        assert "such as 'report.txt'" in run.error


@pytest.mark.parametrize("scratch", ["new path", "emptied first", "removed last"])
def test_a_scratch_directory_may_be_new_in_each_turn(chat_with, scratch, tmp_path):
    async def agent(ctx):
        root = tmp_path / (ctx.task_id if scratch == "new path" else "scratch")
        shutil.rmtree(root, ignore_errors=True)
        root.mkdir()
        lines = await append_line(root)
        if scratch == "removed last":
            shutil.rmtree(root)
        return lines

    chat = chat_with(agent)
    # The notes of that many directories exceed their limit.
    turns = 40 if scratch == "new path" else 3
    assert [chat.ask("next") for _ in range(turns)] == [1] * turns
    assert len(json.dumps(chat.get()["state"], separators=(",", ":"))) <= (2 if scratch == "removed last" else 8 << 10)


def test_an_agent_may_restore_its_files_itself(chat_with, tmp_path):
    root = tmp_path / "checkout"
    (tmp_path / "backup").mkdir()

    async def agent(ctx):
        await ctx.astep("restore", shutil.copytree, tmp_path / "backup", root)
        await appender(root, "echo line >> report.txt; mkdir .cache; date +%N > .cache/time").run("Append.")
        await ctx.astep("save", shutil.copy, root / "report.txt", tmp_path / "backup")

    chat = chat_with(agent)
    for _ in range(2):
        chat.ask("next")
        shutil.rmtree(root)
    assert (tmp_path / "backup/report.txt").read_text() == "line\nline\n"


def test_a_turn_that_ends_on_another_disk_still_notes_its_files(chat_with, tmp_path):
    (root := tmp_path / "checkout").mkdir()

    async def agent(ctx):
        await append_line(root)
        await ctx.aapproval("reply")

    chat = chat_with(agent)
    run = chat.send("first")
    shutil.rmtree(root)
    root.mkdir()
    run.approve()
    assert run.status == "completed"
    assert "such as 'report.txt'" in chat.send("second").error


def test_a_full_state_leaves_out_the_notes_with_a_warning(chat_with, tmp_path, caplog):
    async def agent(ctx):
        ctx.state[ctx.message] = "x" * ((64 << 10) - 20)
        return await append_line(tmp_path)

    chat = chat_with(agent)
    assert chat.ask("full") == 1
    assert "ctx.state is too large for later turns to check" in caplog.text
    assert "is reserved" in chat.send("$workspaces").error


def test_the_cluster_carries_the_notes_and_a_backtest_leaves_the_same_state(recorded, client, tmp_path):
    (root := tmp_path / "checkout").mkdir()
    writer = Agent(gateway_model(), name="Writer", capabilities=[Durability(), LocalWorkspace(root)])

    @writer.tool
    async def save(run: RunContext) -> str:
        await run.workspace.write_bytes("file", b"saved")
        return "saved"

    async def code(ctx):
        return (await writer.run(script([("save", {})]))).output

    agent = recorded(code, version="1", conversation=True)
    chat = client.conversation(agent.name, "key")
    task = agent.finish(chat.send("first"))
    assert (chat.state(), list(chat.get()["state"])) == ({}, ["$workspaces"])
    shutil.rmtree(root)
    root.mkdir()
    agent.check_unchanged(task)
    with pytest.raises(amas.Error, match="such as 'file'"):
        chat.ask("second")
