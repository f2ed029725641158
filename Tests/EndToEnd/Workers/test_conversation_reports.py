"""Messages from the descendants of a turn to its conversation."""

import datetime
import threading

import amas
import pytest
from amas.testing import Environment
from harness import eventually, execute, unique
from support import TIMEOUT, await_agent
from token_holder import Holder

# A turn and its child are two of the 16 ancestors that a task can have.
LONGEST_CHAIN = 9


def reporting_worker(name, **options):
    worker = amas.Worker(name, grace_seconds=0, **options)

    @worker.agent(name, conversation=True)
    def chat(ctx):
        ctx.history.append([ctx.sender, ctx.message])
        if isinstance(ctx.message, list):
            method, argument = ctx.message
            return getattr(ctx, method)(argument)
        if ctx.message == "self":
            ctx.send_to_conversation("again")
        if ctx.message in ("start", "nested", "loop"):
            try:
                return ctx.spawn(f"{name}_job", {"mode": ctx.message}, detached=True)
            except amas.NonRetryableError as error:
                ctx.state["refusal"] = str(error)
        return ctx.budget_left_usd

    @worker.agent(f"{name}_job")
    async def job(ctx):
        if ctx.parameters["mode"] == "nested":
            return await ctx.aspawn(ctx.task_type, {"mode": "start"})
        value = "loop" if ctx.parameters["mode"] == "loop" else await ctx.areceive("go")
        if value == "fail":
            raise amas.NonRetryableError("no")
        turn = await ctx.asend_to_conversation(value)
        # The join suspends the task, whose replay must not send again.
        return turn if value == "loop" else (await ctx.ajoin([turn]))[0].data

    return worker


@pytest.fixture
def chat(cluster, client):
    name = unique("chat_")
    worker = reporting_worker(name, url=cluster.url, token=cluster.key, idle_seconds=0)
    threading.Thread(target=worker.run, daemon=True).start()
    for agent in name, f"{name}_job":
        await_agent(cluster, agent)
    yield client.conversation(name, "key")
    worker.stop()


@pytest.mark.parametrize("interrupt", [False, True])
def test_reports_in_memory(interrupt):
    with Environment(reporting_worker("chat"), interrupt=interrupt) as environment:
        chat = environment.conversation("chat", "key")
        job = chat.send("nested").children[0].children[0]
        chat.ask("meanwhile")
        environment.advance(datetime.timedelta(days=3))
        job.send("go", "done")
        job.result()
        assert chat.history()[1:] == [["test", "meanwhile"], [f"task:{job.id}", "done"]]
        for run in chat.send("self"), environment.submit("chat_job", {"mode": "loop"}):
            assert "only a child of a turn" in run.error
        job = chat.send("start").children[0]
        assert "not a child" in environment.conversation("chat", "other").send(["cancel", job.id]).error
        chat.ask(["cancel", job.id])
        assert job.status == "cancelled"
        job = chat.send("start").children[0]
        chat.delete()
        assert job.status == "cancelled"
        chat.send("loop")
        assert len(chat.history()) == LONGEST_CHAIN and "16 ancestors" in chat.state()["refusal"]


def test_a_descendant_reports_once_and_spends_the_budget_of_the_first_turn(client, chat):
    job = client.wait(chat.ask("nested", budget_usd=2, timeout=TIMEOUT), timeout=TIMEOUT).data
    assert chat.ask("meanwhile", timeout=TIMEOUT) is None
    client.send(job, "go", {"done": None})
    assert client.wait(job, timeout=TIMEOUT).data == 2
    assert chat.history()[2:] == [[f"task:{job}", {"done": None}]]


def test_only_a_turn_of_its_conversation_cancels_a_job(client, chat):
    job = chat.ask("start", timeout=TIMEOUT)
    for sender, message in (client.conversation(chat.agent, "other"), ["cancel", job]), (chat, ["join", [job]]):
        with pytest.raises(amas.TaskFailed, match="not a child"):
            sender.ask(message, timeout=TIMEOUT)
    for _ in range(2):
        chat.ask(["cancel", job], timeout=TIMEOUT)
        assert client.wait(job, timeout=TIMEOUT).status == "cancelled"


def failed_job(client, chat):
    """Returns a turn, its failed child, and the message that has made that fail."""
    turn = chat.send("start")
    job = client.wait(turn.id, timeout=TIMEOUT).data
    client.send(job, "go", "fail")
    assert client.wait(job, timeout=TIMEOUT).status == "failed"
    return turn.id, job, client.journal(job, kinds=["message"])[0]["id"]


def test_a_child_reports_after_it_and_its_turn_have_left_memory(client, chat, archive):
    turn, job, message = failed_job(client, chat)
    archive(job)
    archive(turn)
    client.resume(job, drop_messages=[message])
    eventually(lambda: client.send(job, "go", "done") or True, "the restored task", ignoring=(amas.APIError,))
    assert client.wait(job, timeout=TIMEOUT).status == "completed"
    assert [value for _, value in chat.history()] == ["start", "done"]


def test_a_chain_of_reports_ends_and_other_tasks_cannot_send(client, chat):
    chat.send("loop")
    assert "16 ancestors" in eventually(chat.state, "the end of the chain", TIMEOUT)["refusal"]
    assert len(chat.history()) == LONGEST_CHAIN
    for task in chat.send("self"), client.submit(f"{chat.agent}_job", {"mode": "loop"}):
        assert "only a child of a turn" in client.wait(task.id, timeout=TIMEOUT).error


def test_a_report_can_be_public_and_spends_the_budget_of_the_token(cluster, queue):
    helper = unique("agent_")
    cluster.api("POST", "/agents", {"agent_id": helper, "name": helper, "queue": queue.name})
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    holder = Holder(cluster, queue.name, budget_usd=1)
    holder.send("start")
    turn = queue.job(None, conversations=True)
    queue.work("spawn", turn, name="child", detached=True, task={"title": "Job", "task_type": helper})
    queue.work("complete", turn, result=None)
    child = queue.job(None, conversations=True)
    for message in {"value": "private"}, {"value": "shown", "public": True}:
        queue.work("send", child, name=message["value"], message=message)
        report = queue.job(None, conversations=True)
        assert queue.chat(report, "word " * 200).status == 200
        queue.work("complete", report, result=None)
    queue.work("complete", child, result=None)
    assert [turn["message"] for turn in holder.get(f"{holder.path}/turns")["turns"]] == ["shown", "start"]
    holder.send("next")
    assert queue.job(None, conversations=True)["budget_left_usd"] < report["budget_left_usd"] < 1


def test_the_command_line_defines_an_agent_for_conversations(cluster):
    name = unique("chat_")
    words = ["agents", "create", "--name", name, "--queue", name, "--conversation", "--idle-seconds", "2d"]
    execute(cluster.amas, *words, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})
    agent = cluster.api("GET", f"/agents/{name}?consistency=strong")
    assert (agent["conversation"], agent["idle_seconds"]) == (True, 2 * 86_400)
