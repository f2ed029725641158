"""Typed values, large values and uploads."""

import collections
import contextlib
import copy
import enum
import hashlib
import threading
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import InitVar, dataclass, field
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Generic, NamedTuple, TypedDict, TypeVar

import amas
import pydantic
import pytest
from support import TIMEOUT, fail_once

Item = TypeVar("Item")
DAY = date(2026, 2, 28)
MEBIBYTE = 1 << 20


class Colour(enum.Enum):
    RED = "red"


@dataclass(frozen=True)
class Line:
    price: Decimal
    due: "date | None" = None


@dataclass(frozen=True)
class Refund(Line):
    reason: str = ""


@dataclass
class Order:
    lines: list[Line]
    cents: int
    scale: InitVar[int] = 100
    parent: "Order | None" = None
    notes: dict[str, Any] = field(default_factory=dict)

    def __post_init__(self, scale):
        self.cents *= scale


@dataclass
class Page(Generic[Item]):
    items: list[Item]


class Invoice(pydantic.BaseModel, strict=True):
    id: uuid.UUID = pydantic.Field(default_factory=uuid.uuid4)
    total: Decimal = pydantic.Field(validation_alias="sum", serialization_alias="amount")


class Login(pydantic.BaseModel):
    password: pydantic.SecretStr


class Overdue(Invoice):
    days: int


class Folder(pydantic.BaseModel):
    invoice: Invoice | None = None
    anything: object = None
    note: str = pydantic.Field("", exclude=True)


class Span(NamedTuple):
    start: date
    days: int


class Row(TypedDict):
    day: date
    line: Line


LINE = Line(Decimal("1.10"), DAY)
TYPED = [
    (Order, Order([LINE, Refund(Decimal(2))], 3, parent=Order([], 1), notes={"at": DAY, "$type": "date"})),
    (Page[Line], Page([LINE])),
    (Invoice, Invoice(sum=Decimal("9.90"))),
    (list[Invoice | Line | None], [LINE, None, Invoice(sum=Decimal(1))]),
    (list[date | str | datetime], ["2026-02-28", DAY, datetime(2026, 2, 28, 1, 2, 3, 4, UTC)]),
    (tuple[bytes, Colour, Span], (b"\0\xff", Colour.RED, Span(DAY, 2))),
    (Mapping[uuid.UUID, Sequence[Line]], {uuid.UUID(int=1): [LINE]}),
    (dict[tuple[int, int], frozenset[Decimal]], {(1, 2): frozenset({Decimal(1)})}),
    (Annotated[Row, "a note"], {"day": DAY, "line": LINE}),
    ("collections.deque[Line]", collections.deque([LINE])),
    (Any, [timedelta(-1, 5, 7), Path("a/b"), {1, 2}, DAY]),
    (Decimal | int, Decimal(5)),
]
# What the release accepts comes back through plain JSON, whatever the annotation.
PLAIN = [(tuple[int, int], (1, 2), [1, 2]), (date, "2026-02-28", "2026-02-28"), (Any, {"$type": "x"}, {"$type": "x"})]


def returning(annotation, value):
    def function():
        return value

    function.__annotations__["return"] = annotation
    return function


def test_values_come_back_as_their_annotation_names_them(client, serve):
    runs = []

    def agent(ctx):
        runs.append([ctx.step("value", returning(*case[:2])) for case in TYPED + PLAIN])
        runs[-1].append(ctx.step(amas.Checkpoint("lambda", returns=Line), lambda: LINE))
        fail_once(ctx)
        return {uuid.UUID(int=1): [LINE, b"\xff", Colour.RED, {3}]}

    task = client.run(serve(agent), max_attempts=2, timeout=TIMEOUT)
    assert [repr(run) for run in runs] == [repr([case[-1] for case in TYPED + PLAIN] + [LINE])] * 2
    assert task.data == {str(uuid.UUID(int=1)): [{"price": "1.10", "due": "2026-02-28"}, "/w==", "red", [3]]}


@pytest.mark.parametrize(
    ("function", "message"),
    [
        (lambda: LINE, "no annotation names the class Line"),
        (returning(Login, Login(password="secret")), "would not read Login.password back"),
        (returning(Folder, Folder(invoice=Overdue(sum=Decimal(1), days=3))), "would not read Folder.invoice back"),
        (returning(Folder, Folder(anything={"due": date(2027, 1, 1)})), "would not read Folder.anything[…] back"),
        (returning(Folder, Folder(note="paid")), "would not read Folder.note back"),
        (returning(object, object()), "object is not a JSON type"),
    ],
)
def test_a_value_that_would_not_come_back_is_refused(run_in_memory, function, message):
    assert message in run_in_memory(lambda ctx: ctx.step("value", function)).error


def test_a_stored_value_cannot_name_a_class(memory, run_in_memory):
    def agent(ctx):
        ctx.step("value", returning(Line, LINE))
        memory.tasks[-1].checkpoints["value"]["value"] = {"$type": "Page", "value": {"items": []}}
        fail_once(ctx)

    assert "the annotation does not name the stored class Page" in run_in_memory(agent).error


def test_large_values_are_replayed_returned_and_passed_on(client, serve):
    computed = []

    def text(size):
        computed.append(size)
        return "é" * (size // 2 - 1)

    async def agent(ctx):
        pages = [await ctx.astep("page", text, size) for size in (200_000, 3 * MEBIBYTE)]
        fail_once(ctx)
        return pages

    task = client.run(serve(agent), timeout=TIMEOUT)
    assert (task["result"]["data"], computed) == (None, [200_000, 3 * MEBIBYTE])
    assert task.data == copy.deepcopy(task).data == [text(200_000), text(3 * MEBIBYTE)]
    reader = serve(lambda ctx: len(ctx.inputs[task.id]["data"][1]))
    assert client.run(reader, depends_on=[task.id], timeout=TIMEOUT).data == len(task.data[1])


# It is too slow for a debug build.
@pytest.mark.only_all
def test_a_value_at_the_limit_is_a_checkpoint_and_a_result(client, serve):
    def agent(ctx):
        text = ctx.step("page", lambda: str(ctx.attempt) * (32 * MEBIBYTE - 2))
        fail_once(ctx)
        return text

    assert client.run(serve(agent), timeout=5 * TIMEOUT).data.count("1") == 32 * MEBIBYTE - 2


def test_checkpoints_are_read_in_pages(client, serve):
    def agent(ctx):
        pages = [ctx.step("page", lambda number: f"{number} {ctx.attempt} " * 8_000, number) for number in range(40)]
        fail_once(ctx)
        return [page.split()[:2] for page in pages]

    assert client.run(serve(agent), timeout=TIMEOUT).data == [[str(number), "1"] for number in range(40)]


def test_an_agent_downloads_the_uploads_of_its_task_only(client, serve, tmp_path):
    content = bytes(range(256)) * 9_000
    target, extra, foreign = (client.upload(data, name="data.bin") for data in (content, b"extra", b"foreign"))

    def agent(ctx):
        with pytest.raises(amas.NonRetryableError, match=foreign):
            ctx.download_upload(tmp_path / "foreign", foreign)
        ctx.download_upload(tmp_path / "target")
        return [hashlib.sha256(ctx.read_upload()).hexdigest(), ctx.read_upload(ctx.parameters["extra"]).decode()]

    task = client.run(serve(agent), {"extra": extra}, target=target, max_attempts=1, timeout=TIMEOUT)
    assert task.data == [hashlib.sha256(content).hexdigest(), "extra"]
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == {"target": content}


def test_a_lost_value_fails_the_step_and_is_not_computed_again(cluster, client, serve):
    computed = []

    def agent(ctx):
        with contextlib.suppress(Exception):
            ctx.step("scan", lambda: computed.append(ctx.attempt) or "x" * 1_234_567)
        cluster.psql("-c", f"DELETE FROM files WHERE name = '{ctx.task_id}'")
        fail_once(ctx)

    task = client.wait(client.submit(serve(agent)).id, timeout=TIMEOUT)
    assert (task.status, computed) == ("failed", [1])
    assert "checkpoint 'scan'" in task.error and "value_lost" in task.error


def test_a_large_async_value_is_not_converted_on_the_event_loop(client, serve):
    threads = []

    class Rows(dict):
        def items(self):
            threads.append(threading.current_thread())
            return super().items()

    async def agent(ctx):
        await ctx.astep("rows", lambda: Rows.fromkeys(map(str, range(1_000))))
        return bool(threads) and threading.current_thread() not in threads

    assert client.run(serve(agent), timeout=TIMEOUT).data
