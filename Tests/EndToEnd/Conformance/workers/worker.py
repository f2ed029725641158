"""The agents of ../README.md in Python."""

import asyncio
import contextlib
import functools
import hashlib
import json
import logging
import os
import shutil
import sys
import time
import urllib.request
from datetime import UTC, datetime
from urllib.parse import urlsplit

import amas

AGENTS = {}
# By task and attempt, because the runs in memory have several workers in one process.
RECEIVERS = {}
log = logging.getLogger("conformance")
log.setLevel(logging.INFO)


class Declined(Exception):
    def __init__(self, code):
        super().__init__(f"declined: {code}")
        self.code = code


def agent(**definition):
    def register(function):
        AGENTS[function.__name__] = function, definition
        return function

    return register


def create_worker(settings, version=None):
    def run(function, ctx):
        RECEIVERS[ctx.task_id, ctx.attempt] = urlsplit(settings["receiver"])
        return function(ctx)

    options = {name: settings[name] for name in ("slots", "lease_seconds", "idle_seconds", "grace_seconds")}
    worker = amas.Worker(settings["queue"], version=version, **options)
    for name in settings["agents"]:
        function, definition = AGENTS[name]
        children = {"child_task_types": settings["child_task_types"]} if name in ("deadline", "parent") else {}
        if name in ("errand", "visitor"):
            children = {"conversation_agents": [f"{worker.queue}_keeper", f"{worker.queue}_visitor"]}
        bound = functools.update_wrapper(functools.partial(run, function), function)
        worker.agent(f"{worker.queue}_{name}", **definition, **children)(bound)
    return worker


async def report(ctx, **fields):
    body = json.dumps({"title": ctx.title, "task_id": ctx.task_id, "attempt": ctx.attempt, **fields})
    receiver = RECEIVERS[ctx.task_id, ctx.attempt]
    reader, writer = await asyncio.open_connection(receiver.hostname, receiver.port)
    with contextlib.closing(writer):
        writer.write(f"POST {receiver.path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        return json.loads((await reader.read()).partition(b"\r\n\r\n")[2])


async def act(ctx, label):
    response = await report(ctx, kind="act", label=label, key=ctx.idempotency_key)
    match response.get("error"):
        case "declined":
            raise Declined(response["value"])
        case "later":
            raise amas.RetryLater(response["value"], response["seconds"])
        case "fatal":
            raise amas.NonRetryableError(response["value"])
    return response["value"]


async def mark(ctx, label, value):
    await report(ctx, kind="mark", label=label, value=value)
    return value


async def effect(ctx, name, label=None, key=None):
    label = label or name
    return await mark(ctx, label, await ctx.astep(amas.Checkpoint(name, key=key), act, ctx, label))


@agent()
async def sequence(ctx):
    return [await effect(ctx, name, str(index)) for index, name in enumerate(ctx.parameters["names"])]


@agent()
async def keyed(ctx):
    keys = ctx.parameters["keys"][:: 1 if ctx.attempt % 2 else -1]
    values = await asyncio.gather(*(effect(ctx, "item", key, key) for key in keys))
    return dict(zip(keys, values, strict=True))


@agent()
async def chains(ctx):
    async def chain(number):
        with ctx.branch(number) if ctx.parameters["branches"] else contextlib.nullcontext():
            await mark(ctx, f"start {number}", None)
            return [await effect(ctx, "quote", f"quote {number}"), await effect(ctx, "book", f"book {number}")]

    values = await asyncio.gather(*map(chain, range(12)))
    await effect(ctx, "last")
    return values


@agent()
async def race(ctx):
    runners = [asyncio.create_task(ctx.astep(name, act, ctx, name)) for name in "abc"]
    finished, _ = await asyncio.wait(runners, return_when=asyncio.FIRST_COMPLETED)
    winner = await mark(ctx, "winner", finished.pop().result())
    await mark(ctx, "all", await asyncio.gather(*runners))
    return winner


@agent()
async def deadline(ctx):
    child = await ctx.aspawn(ctx.agent.replace("deadline", "mailbox")) if "child" in ctx.parameters["waits"] else ""
    starts = {
        "child": lambda: ctx.ajoin([child]),
        "delay": lambda: ctx.adelay(ctx.parameters["seconds"]),
        "note": lambda: ctx.areceive("note"),
        "approval": lambda: ctx.aapproval("go"),
    }
    waits = {asyncio.create_task(starts[name]()): name for name in ctx.parameters["waits"]}
    finished, pending = await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
    for wait in pending:
        wait.cancel()
    return [waits[wait] for wait in finished]


@agent()
async def loser(ctx):
    waits = [asyncio.create_task(ctx.areceive("note")), asyncio.create_task(ctx.adelay(0.2))]
    _, pending = await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
    for wait in pending:
        wait.cancel()
    await effect(ctx, "remind")
    return await mark(ctx, "note", await ctx.areceive("note"))


@agent()
async def contest(ctx):
    contestants = {
        "work": lambda: effect(ctx, "work"),
        "note": lambda: ctx.areceive("note"),
        "timer": lambda: ctx.adelay(86_400),
    }
    winner = await mark(ctx, "winner", list(await ctx.arace("first", contestants)))
    await effect(ctx, "after")
    return [*winner, await mark(ctx, "note", await ctx.areceive("note"))]


@agent()
async def mailer(ctx):
    try:
        sent = await ctx.astep(amas.Checkpoint("mail", once=True), act, ctx, "mail")
    except amas.OutcomeUnknown as unknown:
        if not ctx.parameters.get("catches"):
            raise
        sent = f"unknown {unknown.checkpoint}"
    return [await mark(ctx, "mail", sent), await effect(ctx, "last")]


@agent()
async def fallback(ctx):
    try:
        return await effect(ctx, "card")
    except Declined as error:
        await mark(ctx, "card", error.code)
        return [str(error), await effect(ctx, "bank")]


@agent()
async def beside(ctx):
    async def work():
        with ctx.branch("work"):
            return await effect(ctx, "slow")

    async def ask():
        with ctx.branch("ask"):
            return (await ctx.aapproval("go")).reason

    return await asyncio.gather(work(), ask())


@agent()
async def unruly(ctx):
    async def block():
        value = await act(ctx, "block")
        time.sleep(ctx.parameters["seconds"])
        return value

    async def crash():
        sys.exit("stray")

    match ctx.parameters["fault"]:
        case "block":
            return await ctx.astep("block", block)
        case "stray":
            await asyncio.create_task(crash())
        case "value":
            await ctx.astep("value", asyncio.sleep, 0, object())
        case "child":
            await ctx.aspawn("not_allowed")


@agent()
async def typed(ctx):
    async def create():
        await act(ctx, "create")
        return {"time": datetime(2030, 1, 2, tzinfo=UTC), "integer": 2**63 - 1, "bytes": b"\x00\xff"}

    value = await ctx.astep("create", create)
    return await mark(ctx, "typed", [value["time"].year, str(value["integer"] - 1), value["bytes"].hex()])


@agent()
async def waits(ctx):
    await mark(ctx, "delay", await ctx.adelay(ctx.parameters["seconds"]))
    await mark(ctx, "first", await ctx.areceive("note"))
    await mark(ctx, "second", await ctx.areceive("note"))
    await mark(ctx, "silence", await ctx.areceive("right", timeout=0.1))
    selected = await ctx.aselect(["left", "right"])
    await mark(ctx, "select", [selected.kind, selected.topic, selected.value])
    await mark(ctx, "timeout", (await ctx.aselect(["left", "right"], timeout=0.1)).kind)


@agent()
async def approvals(ctx):
    for cents, timeout in (1, None), (2, None), (3, 0.1):
        try:
            approval = await ctx.aapproval("pay", f"Pay {cents}", {"cents": cents}, timeout=timeout)
            outcome = ["approved", approval.approved_by, approval.reason]
        except amas.Rejected as rejection:
            outcome = ["timeout"] if rejection.timed_out else ["rejected", rejection.rejected_by, rejection.reason]
        await mark(ctx, f"pay {cents}", outcome)


@agent()
async def mailbox(ctx):
    values = []
    while (note := await ctx.areceive("note")) != "end":
        values.append(await effect(ctx, "handle", note))
    return values


@agent()
async def stream(ctx):
    async def speak(label):
        ctx.emit({"start": label})
        value = await act(ctx, label)
        ctx.emit({"end": value})
        return value

    async def outer():
        ctx.emit({"start": "nest"})
        await mark(ctx, "inner", await ctx.astep("inner", speak, "inner"))
        return await speak("outer")

    policy = amas.RetryPolicy(attempts=3, backoff_seconds=0.01)
    await mark(ctx, "plain", await ctx.astep("plain", speak, "plain"))
    await mark(ctx, "outer", await ctx.astep(amas.Checkpoint("outer", retry=policy), outer))


@agent()
async def child(ctx):
    value = await effect(ctx, "work", ctx.parameters["label"])
    if ctx.parameters.get("waits"):
        await ctx.areceive("note")
    if ctx.parameters.get("reports"):
        await mark(ctx, "sent", await ctx.asend_to_conversation({"text": "report", "copies": 1}, title=ctx.title))
    return {"value": value, "parent": ctx.parent_id, "parameters": ctx.parameters}


@agent()
async def parent(ctx):
    children = []
    for each in ctx.parameters["children"]:
        task_id = await ctx.aspawn(ctx.parameters["type"], each, title=ctx.title, detached=each.get("detached", False))
        children.append(await mark(ctx, f"spawn {each['label']}", task_id))
    first = await ctx.aselect(children=[children[-1], children[0]])
    await mark(ctx, "select", [first.kind, first.task.id, first.task.status])
    await ctx.areceive("cancel")
    await mark(ctx, "cancel", await ctx.acancel(children[-1]))
    tasks = await ctx.ajoin(children)
    return await mark(ctx, "join", [{"status": task.status, "data": task.data, "error": task.error} for task in tasks])


@agent(cancel_grace_seconds=600)
async def trip(ctx):
    booked = []
    try:
        for name in "flight", "hotel":
            await effect(ctx, name)
            booked.append(name)
        await ctx.areceive("paid")
    except amas.Cancelled:
        for name in booked:
            await effect(ctx, f"undo {name}")
        raise


@agent()
async def versioned(ctx):
    values = []
    for name in ctx.parameters[ctx.version]:
        if name == "receive":
            values.append(await ctx.areceive("note"))
        elif not name.startswith("patched") or ctx.patched("change"):
            values.append(await effect(ctx, name))
    return {"version": ctx.version, "values": values}


@agent(conversation=True)
async def chat(ctx):
    text = ctx.message["text"]
    ctx.state["turns"] = ctx.state.get("turns", 0) + 1
    ctx.history.extend([await effect(ctx, "reply", text)] * ctx.message["copies"])
    if text == "fail":
        raise amas.NonRetryableError("the turn fails")
    if text == "delegate":
        child_type = ctx.agent.replace("chat", "child")
        await ctx.aspawn(child_type, {"label": "job", "reports": True}, title=ctx.title, detached=True)
    unfinished = [turn.checkpoints["reply"] for turn in ctx.unfinished_turns]
    return {"turn": ctx.turn, "history": await ctx.history.alast(1000), "unfinished": unfinished}


@agent(conversation=True)
async def keeper(ctx):
    if ctx.message == "hold":
        await ctx.areceive("go")
    if ctx.message == "approve":
        await ctx.aapproval("go")
    if ctx.message == "flaky" and not ctx.unfinished_turns:
        raise amas.NonRetryableError("the turn fails")
    ctx.state["notes"] = [*ctx.state.get("notes", []), ctx.message]
    ctx.history.append(ctx.message)
    return {
        "notes": ctx.state["notes"],
        "history": await ctx.history.alast(1000),
        "customer": ctx.customer,
        "sender": ctx.sender,
        "context": ctx.message_context,
        "unfinished": [turn.task_id for turn in ctx.unfinished_turns],
    }


async def consult(ctx, calls):
    async def outcome_of(call):
        agent_id = f"{ctx.agent.rpartition('_')[0]}_{call['agent']}"
        other = ctx.conversation(agent_id, call["key"], shared=call.get("shared", False))
        try:
            if call["verb"] == "state":
                return await other.astate()
            if call["verb"] == "send":
                return await other.asend(call["value"], title=ctx.title)
            return await other.aask(call["value"], timeout=call.get("timeout", 300), title=ctx.title)
        except amas.NonRetryableError:
            return "refused"
        except amas.TaskFailed:
            return "failed"
        except TimeoutError:
            return "timeout"

    outcomes = [await mark(ctx, call["label"], await outcome_of(call)) for call in calls]
    return {"customer": ctx.customer, "outcomes": outcomes}


@agent(conversation=True)
async def visitor(ctx):
    return await consult(ctx, ctx.message)


@agent()
async def errand(ctx):
    return await consult(ctx, ctx.parameters["calls"])


@agent(conversation=True, cancel_grace_seconds=600)
async def stubborn(ctx):
    await effect(ctx, "work", ctx.message)
    await ctx.areceive("go")
    taken = await mark(ctx, "first", await ctx.anew_messages())
    with contextlib.suppress(amas.Cancelled):
        await ctx.areceive("never")
    return taken


@agent(conversation=True)
async def pilot(ctx):
    handled = [ctx.message]
    again = " again" if any(turn.message == ctx.message for turn in ctx.unfinished_turns) else ""
    await effect(ctx, "work", ctx.message + again)
    for label in ("first", "second") if ctx.message in ("take", "fail", "ignore") else ():
        await ctx.areceive("go")
        if ctx.message != "ignore":
            handled += await mark(ctx, label + again, await ctx.anew_messages())
    if ctx.message == "fail":
        raise amas.NonRetryableError("the turn fails")
    ctx.history.extend(handled)
    return handled


@agent()
async def narrator(ctx):
    ctx.emit_reasoning("thinking")
    ctx.emit_source("https://example.com/a", "A")
    ctx.emit_source("https://example.com/b")
    ctx.emit_data("order", {"status": "open"}, id="7")
    ctx.emit_data("order", {"status": await effect(ctx, "work")}, id="7")
    ctx.emit_data("hint", None)


@agent(replay_model_calls=True)
async def model(ctx):
    def ask():
        body = json.dumps({"model": ctx.model, "messages": [{"role": "user", "content": ctx.title}]}).encode()
        headers = {"Authorization": f"Bearer {ctx.api_key}", "Content-Type": "application/json"}
        with urllib.request.urlopen(urllib.request.Request(f"{ctx.base_url}/chat/completions", body, headers)) as reply:
            return json.load(reply)["choices"][0]["message"]["content"]

    async def draft():
        return await mark(ctx, "inside", await asyncio.to_thread(ask))

    async def sample(number):
        with ctx.branch(number):
            await asyncio.sleep(0.2 * ((number + ctx.attempt) % 2))
            return await asyncio.to_thread(ask)

    inside = await mark(ctx, "draft", await ctx.astep("draft", draft))
    outside = await mark(ctx, "outside", await asyncio.to_thread(ask))
    return [inside, outside, *await mark(ctx, "samples", await asyncio.gather(sample(0), sample(1)))]


@agent()
async def reporter(ctx):
    async def read():
        log.warning("inside")
        return hashlib.sha256(await asyncio.to_thread(ctx.read_upload)).hexdigest()

    log.info("before")
    digest = await ctx.astep("read", read)
    ctx.progress(40, "reading")
    await effect(ctx, "work")
    log.info("after")
    return amas.Result(digest, summary="a summary", output="a report")


DIRECTORY = amas.Directory(exclude=["cache"])


def append(ctx, path, text):
    file = ctx.directory / path
    file.parent.mkdir(parents=True, exist_ok=True)
    with file.open("a") as output:
        output.write(f"{text}\n")


async def write(ctx, name, path):
    async def change():
        append(ctx, path, name)
        return await act(ctx, name)

    return await mark(ctx, name, await ctx.astep(name, change))


async def look(ctx):
    async def read():
        files = {str(path.relative_to(ctx.directory)): path for path in ctx.directory.rglob("*") if path.is_file()}
        return {name: path.read_text().splitlines() for name, path in files.items() if not name.startswith("cache/")}

    return await ctx.astep(amas.Checkpoint("look", read_only=True), read)


@agent(directory=DIRECTORY)
async def editor(ctx):
    await write(ctx, "first", "log")
    with contextlib.suppress(Declined):
        await write(ctx, "second", "log")
    await ctx.areceive("note")
    await write(ctx, "third", "log")
    return await look(ctx)


@agent(directory=DIRECTORY)
async def nester(ctx):
    async def outer():
        append(ctx, "log", "before")
        await write(ctx, "inner", "log")
        append(ctx, "log", "after")
        return await act(ctx, "outer")

    async def nest():
        with contextlib.suppress(Declined):
            await ctx.astep(amas.Checkpoint("outer", amas.RetryPolicy(2, backoff_seconds=0)), outer)

    await asyncio.gather(write(ctx, "beside", "other"), nest())
    return await look(ctx)


@agent(directory=DIRECTORY)
async def builder(ctx):
    async def build():
        append(ctx, "bin/run", "run")
        (ctx.directory / "bin/run").chmod(0o755)
        os.utime(ctx.directory / "bin/run", (10**9, 10**9))
        (ctx.directory / "latest").symlink_to("bin/run")
        (ctx.directory / "empty").mkdir()
        for path in "gone/file", "cache/file", os.fsdecode(b"n\xff"):
            append(ctx, path, "raw")

    async def prune():
        shutil.rmtree(ctx.directory / "gone")

    async def inspect():
        status = (ctx.directory / "bin/run").stat()
        return {
            "names": sorted(name.hex() for name in os.listdir(os.fsencode(ctx.directory))),
            "mode": status.st_mode & 0o777,
            "time": int(status.st_mtime),
            "target": os.readlink(ctx.directory / "latest"),
        }

    await ctx.astep("build", build)
    await ctx.astep("prune", prune)
    await ctx.areceive("note")
    return await ctx.astep(amas.Checkpoint("inspect", read_only=True), inspect)


@agent(conversation=True, directory=DIRECTORY)
async def diary(ctx):
    await write(ctx, ctx.message, "log")
    if ctx.message == "fail":
        raise amas.NonRetryableError("the turn fails")
    return await look(ctx)


if __name__ == "__main__":
    create_worker(json.loads(os.environ["CONFORMANCE"])).run()
