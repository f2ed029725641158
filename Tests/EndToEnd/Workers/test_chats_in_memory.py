"""The Python package's side of customers, other conversations and steering. The conformance suite has the rest."""

import dataclasses
import datetime

import amas
import pytest
from amas.testing import Environment
from amas.testing._task import MemoryTask


@dataclasses.dataclass
class Cart:
    items: list[str]
    opened: datetime.date


def store(ctx):
    if ctx.message == "fail":
        raise amas.NonRetryableError("the store is closed")
    if ctx.message == "hold":
        ctx.receive("go")
    ctx.state["cart"] = Cart([str(ctx.message)], datetime.date(2030, 1, 2))
    return [file.read().decode() for file in ctx.files]


@pytest.fixture
def start():
    """Returns a conversation of the function, which may reach `store`."""
    with Environment(interrupt=True, version="1") as environment:
        environment.add(store, conversation=True)

        def add(function):
            environment.add(function, "agent", conversation=True, conversation_agents=["store", "agent"])
            return environment.conversation("agent", "chat", customer="42")

        add.environment = environment
        yield add


def test_a_sync_agent_gets_the_types_of_the_state_and_sends_its_files(start):
    def agent(ctx):
        other = ctx.conversation("store", "cart")
        texts = other.ask("tea", files=ctx.files)
        return texts, other.state() == {"cart": Cart(["tea"], datetime.date(2030, 1, 2))}

    assert start(agent).ask("go", files=[("note.txt", b"green")]) == [["green"], True]
    assert len(start.environment.conversation("store", "cart").turns()) == 1


@pytest.mark.parametrize("message, expected", [("fail", "the store is closed"), ("hold", "timeout of ask")])
def test_an_error_of_ask_inside_a_checkpoint_is_replayed(start, message, expected):
    def agent(ctx):
        try:
            ctx.step("tool", ctx.conversation("store", "cart").ask, message)
        except amas.TaskFailed as failure:
            return failure.task.error
        except TimeoutError as error:
            return str(error)

    assert expected in start(agent).ask("go")
    assert start.environment.elapsed == datetime.timedelta(seconds=300 if message == "hold" else 0)


def test_the_timeout_ends_a_circle(start):
    def agent(ctx):
        if not ctx.message:
            return "the end"
        try:
            return ctx.conversation("agent", ctx.message[0]).ask(ctx.message[1:], timeout=10 * len(ctx.message))
        except TimeoutError:
            return f"{ctx.conversation_key} gave up"

    assert start(agent).ask(["other", "chat"]) == "other gave up"


def test_a_sent_turn_survives_the_deletion_of_its_sender(start):
    chat = start(lambda ctx: ctx.conversation("store", "cart").send("hold"))
    [sent] = chat.send("go").children
    chat.delete()
    sent.send("go", True)
    assert sent.result() == []


def test_an_erasure_covers_running_tasks_files_and_uploads_but_no_shared_conversation(start):
    def agent(ctx):
        ctx.conversation("store", "common", shared=True).ask("tea")
        ctx.receive("never")

    environment = start.environment
    chat = start(agent)
    turn = chat.send("go", files=[("note.txt", b"green")])
    erased = [chat.turns()[0]["files"][0], environment.create_file(b"a", name="a.txt", customer="42")]
    kept = environment.create_file(b"a", name="a.txt", customer="43")
    environment.upload(b"b", name="b.txt", customer="42")
    erasure = environment.erase_customer("42")
    assert [erasure[name] for name in ("conversations", "tasks", "files")] == [1, 1, 3]
    assert (turn.status, chat.get(), environment.download(kept)) == ("cancelled", None, b"a")
    for file in erased:
        with pytest.raises(amas.APIError, match="has no file"):
            environment.download(file)
    assert environment.conversation("store", "common").state() != {}


@pytest.mark.parametrize(
    "running, steering, is_taken",
    [
        ({}, {}, True),
        ({}, {"files": [("a.txt", b"a")]}, False),
        ({}, {"public": True}, False),
        ({"public": True}, {}, False),
        ({"public": True}, {"user": "token:1"}, False),
        ({"user": "token:1"}, {"user": "token:2"}, True),
        ({"user": "token:1"}, {"public": True}, True),
    ],
)
def test_which_messages_steer_a_turn(start, running, steering, is_taken):
    def agent(ctx):
        if ctx.turn == 1:
            ctx.delay(60)
        return [ctx.message, *ctx.new_messages()]

    chat = start(agent)
    chat.send("a", **running)
    assert chat.ask("b", if_busy="steer", **steering) == (["a", "b"] if is_taken else ["b"])


def test_a_taken_message_hides_no_unfinished_turn(start):
    def agent(ctx):
        if ctx.message == "take":
            ctx.delay(60)
            ctx.new_messages()
        if ctx.message == "fail" and not ctx.unfinished_turns:
            raise amas.NonRetryableError("the turn fails")
        return [turn.message for turn in ctx.unfinished_turns]

    chat = start(agent)
    chat.send("take")
    failed = chat.send("fail")
    chat.ask("steered", if_busy="steer")
    assert chat.get()["status"] == "failed"
    assert chat.retry(failed.id).result() == ["fail"]


def test_a_taken_message_that_passes_its_deadline_is_not_retried(start):
    def agent(ctx):
        ctx.delay(10)
        taken = ctx.new_messages()
        ctx.delay(60)
        return taken

    chat = start(agent)
    turn = chat.send("a")
    message = chat.send("b", if_busy="steer", deadline_seconds=30, on_deadline="cancel")
    assert (turn.result(), message.status, chat.turns()[0]["taken_by"]) == (["b"], "cancelled", turn.id)
    with pytest.raises(amas.APIError, match="handled twice"):
        chat.retry()


def test_a_turn_that_was_stopped_inside_a_once_checkpoint_is_not_retried(start):
    chat = start(lambda ctx: ctx.step(amas.Checkpoint("mail", once=True), ctx.receive, "never"))
    chat.send("go").cancel()
    with pytest.raises(amas.APIError, match="'mail' is unknown"):
        chat.retry()


def test_a_child_cannot_ask_the_conversation_of_its_turn(start):
    start.environment.add(lambda ctx: ctx.conversation("agent", "chat").ask("hi"), "job", conversation_agents=["agent"])
    assert "its own conversation" in start(lambda ctx: ctx.join([ctx.spawn("job")])[0].error).ask("go")


def test_the_refusal_of_a_conversation_without_a_customer_names_the_remedy(start):
    chat = start(lambda ctx: ctx.conversation("store", "common").state())
    start.environment.conversation("store", "common").ask("tea")
    with pytest.raises(amas.TaskFailed, match="without a customer only as shared"):
        chat.ask("go")


def test_long_reasoning_is_split(start):
    turn = start(lambda ctx: ctx.emit_reasoning("\0" * 25_000)).send("go")
    assert [len(item["text"]) for item in turn.emitted] == [10_000, 10_000, 5_000]


async def blocking_ask(ctx):
    ctx.conversation("store", "cart").ask("tea")


@pytest.mark.parametrize(
    "agent, problem",
    [
        (lambda ctx: ctx.conversation("store", None), "of type NoneType"),
        (lambda ctx: ctx.conversation("store", "k" * 257), "has 257 bytes"),
        (lambda ctx: ctx.conversation("store", "cart", shared="no"), "True or False"),
        (lambda ctx: ctx.conversation("store", "cart").ask("tea", timeout=None), "must be seconds"),
        (lambda ctx: ctx.conversation("store", "cart").send(object()), "cannot be stored"),
        (lambda ctx: ctx.conversation("store", "cart").send("tea", customer="43"), "cannot have customer"),
        (blocking_ask, "aask"),
        (lambda ctx: ctx.race("first", {"steered": ctx.new_messages}), "loser of a race"),
        (lambda ctx: ctx.emit_data("an order", 1), "1 to 64 letters"),
        (lambda ctx: ctx.emit_data("order", 1, id=7), "must be text"),
        (lambda ctx: ctx.emit_data("order", object()), "cannot be stored"),
        (lambda ctx: ctx.emit_source(""), "is empty"),
        (lambda ctx: ctx.emit_reasoning(None), "must be text"),
    ],
)
def test_an_invalid_call_fails_the_turn_and_sends_nothing(start, agent, problem):
    with pytest.raises(amas.TaskFailed, match=problem):
        start(agent).ask("go")
    assert start.environment.conversation("store", "cart").turns() == []


@pytest.mark.parametrize(
    "agent, problem",
    [
        (lambda ctx: ctx.new_messages(), "ctx.new_messages needs state machine version 14"),
        (lambda ctx: ctx.conversation("store", "cart"), "ctx.conversation needs state machine version 14"),
        (lambda ctx: ctx.approval("go", timeout=1), "has timed out"),
    ],
)
def test_an_older_cluster_gets_no_new_call_or_field(start, monkeypatch, agent, problem):
    job = MemoryTask.job
    monkeypatch.setattr(MemoryTask, "job", lambda task: job(task) | {"features": ["flush"]})
    with pytest.raises(amas.TaskFailed, match=problem) as failure:
        start(agent).ask("go")
    assert failure.value.task["error_details"]["reason"] == "agents_failed"


@pytest.mark.parametrize("customer", ["", "x" * 257, "a\nb", ".", "..", 42])
def test_an_invalid_customer_is_refused_before_any_request(start, customer):
    client = amas.Client("http://127.0.0.1:9", "key", retry_seconds=0)
    for call in (
        lambda: client.submit("agent", customer=customer),
        lambda: client.conversation("agent", "key", customer=customer),
        lambda: client.conversation("agent", "key").token(customer=customer),
        lambda: client.upload(b"a", name="a.txt", customer=customer),
        lambda: client.erase_customer(customer),
        lambda: start(store).send("tea", customer=customer),
        lambda: start.environment.erase_customer(customer),
    ):
        with pytest.raises((TypeError, ValueError), match="^customer "):
            call()
