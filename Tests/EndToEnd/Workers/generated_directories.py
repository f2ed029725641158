"""Random agents that change their directory, and a naive model of what they must leave."""

import asyncio
import contextlib
import os
import random
import shutil
import stat
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import amas

NAMES = ["a", "b", "c", "ü", os.fsdecode(b"\xff")]
MOST_DEPTH = 3


@dataclass(frozen=True)
class Edit:
    """What it does depends on the files that it finds, so one that is lost or repeated changes the later ones."""

    area: str
    seed: int


@dataclass(frozen=True)
class Step:
    name: str
    body: tuple
    # `returns`, `raises` (and is caught), `retries` (its first try fails) or `fails` (its first attempt).
    ending: str


@dataclass(frozen=True)
class Parallel:
    branches: tuple


@dataclass(frozen=True)
class Look:
    """A read-only checkpoint, whose value must not depend on a kill."""

    name: str
    area: str


@dataclass(frozen=True)
class Delay:
    pass


class Declined(Exception):
    pass


class Outage(Exception):
    pass


def generate(seed: int, may_fail: bool) -> tuple:
    rng = random.Random(seed)
    numbers = iter(range(1_000_000))

    def body(area: str, depth: int, may_edit: bool) -> tuple:
        return tuple(node(area, depth, may_edit) for _ in range(rng.randint(2, 4)))

    def node(area: str, depth: int, may_edit: bool) -> object:
        draw = rng.random()
        if may_edit and (depth >= MOST_DEPTH or draw < 0.55):
            return Edit(area, rng.getrandbits(32))
        kind = rng.choices(["step", "parallel", "look", "delay"], [6, 2 if depth < 2 else 0, 1, 1])[0]
        if kind == "parallel":
            # Each branch has its own files, so that the result does not depend on their order.
            return Parallel(tuple(body(f"{area}-{number}", depth + 1, may_edit=False)[:2] for number in range(2)))
        if kind == "step":
            ending = rng.choices(["returns", "raises", "retries", "fails"], [5, 2, 2, int(may_fail)])[0]
            return Step(f"s{next(numbers)}", body(area, depth + 1, may_edit=True), ending)
        return Look(f"l{next(numbers)}", area) if kind == "look" else Delay()

    return body("area", 0, may_edit=False)


def describe(root: Path) -> dict[str, list]:
    def entry(path: Path) -> list:
        mode = path.lstat().st_mode
        if stat.S_ISLNK(mode):
            return ["link", os.readlink(path)]
        return [oct(mode), None if stat.S_ISDIR(mode) else path.read_text()]

    return {ascii(str(path.relative_to(root))): entry(path) for path in _paths_below(root)}


def _paths_below(root: Path) -> list[Path]:
    return sorted(Path(parent, name) for parent, directories, files in os.walk(root) for name in directories + files)


def _remove(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def edit(root: Path, change: Edit) -> None:
    rng = random.Random(change.seed)
    area = root / change.area
    area.mkdir(exist_ok=True)
    with (area / "log").open("a") as log:
        log.write(f"{change.seed}\n")
    paths = [path for path in _paths_below(area) if path.name != "log"]
    directories = [area, *(path for path in paths if path.is_dir() and not path.is_symlink())]
    files = [path for path in paths if path.is_file() and not path.is_symlink()]
    target = rng.choice(directories) / rng.choice(NAMES)
    action = rng.choice(["write", "write", "append", "rename", "delete", "link", "mode", "directory"])
    if action == "append" and files:
        with rng.choice(files).open("a") as file:
            file.write("more")
    elif action == "rename" and paths:
        source = rng.choice(paths)
        if not target.is_relative_to(source) and not source.is_relative_to(target):
            _remove(target)
            source.rename(target)
    elif action == "delete" and paths:
        _remove(rng.choice(paths))
    elif action == "mode":
        rng.choice(files + directories).chmod(rng.choice([0o700, 0o750, 0o755]))
    else:
        _remove(target)
        if action == "link":
            target.symlink_to(rng.choice(["..", "a", "missing"]))
        elif action == "directory":
            target.mkdir()
        else:
            target.write_text(f"{change.seed:010}")
            # Only the content shows this change.
            os.utime(target, (1, 1))


def expected(program: tuple, root: Path) -> tuple[dict, dict]:
    """Runs it without AMAS. Returns the final tree and what each `Look` sees."""
    seen = {}

    def run(nodes: tuple, directory: Path) -> None:
        for node in nodes:
            match node:
                case Edit():
                    edit(directory, node)
                case Step(ending="raises"):
                    run(node.body, shutil.copytree(directory, root / node.name, symlinks=True))
                case Step():
                    run(node.body, directory)
                case Parallel():
                    run(sum(node.branches, ()), directory)
                case Look():
                    seen[node.name] = describe(directory / node.area)

    (root / "files").mkdir()
    run(program, root / "files")
    return describe(root / "files"), seen


class Interpreter:
    """Calls `disturb` wherever a worker could die."""

    def __init__(self, program: tuple, disturb: Callable[[amas.Context], None], delay_seconds: float = 1) -> None:
        self._program = program
        self._delay_seconds = delay_seconds
        self._disturb = disturb
        self._failed: set[str] = set()
        self.seen: list[tuple[str, dict]] = []

    def agent(self, ctx: amas.Context) -> dict:
        self._run(ctx, self._program)
        ctx.delay(self._delay_seconds)
        return ctx.step(amas.Checkpoint("tree", read_only=True), describe, ctx.directory)

    async def async_agent(self, ctx: amas.Context) -> dict:
        await self._run_async(ctx, self._program)
        await ctx.adelay(self._delay_seconds)
        return await ctx.astep(amas.Checkpoint("tree", read_only=True), asyncio.to_thread, describe, ctx.directory)

    def _run(self, ctx: amas.Context, nodes: tuple) -> None:
        for node in nodes:
            self._disturb(ctx)
            match node:
                case Edit():
                    edit(ctx.directory, node)
                case Step():
                    with contextlib.suppress(Declined):
                        ctx.step(_options(node), self._function, ctx, node)
                case Parallel():
                    with ThreadPoolExecutor() as pool:
                        jobs = [pool.submit(self._branch, ctx, *each) for each in enumerate(node.branches)]
                    for job in jobs:
                        job.result()
                case Look():
                    self.seen.append((node.name, ctx.step(_options(node), describe, ctx.directory / node.area)))
                case Delay():
                    ctx.delay(self._delay_seconds)

    def _branch(self, ctx: amas.Context, number: int, nodes: tuple) -> None:
        with ctx.branch(number):
            self._run(ctx, nodes)

    def _function(self, ctx: amas.Context, step: Step) -> None:
        self._run(ctx, step.body)
        self._end(ctx, step)

    async def _run_async(self, ctx: amas.Context, nodes: tuple) -> None:
        for node in nodes:
            self._disturb(ctx)
            match node:
                case Edit():
                    edit(ctx.directory, node)
                    await asyncio.sleep(0)
                case Step():
                    with contextlib.suppress(Declined):
                        await ctx.astep(_options(node), self._async_function, ctx, node)
                case Parallel():
                    branches = (self._async_branch(ctx, *each) for each in enumerate(node.branches))
                    for error in filter(None, await asyncio.gather(*branches, return_exceptions=True)):
                        raise error
                case Look():
                    path = ctx.directory / node.area
                    self.seen.append((node.name, await ctx.astep(_options(node), asyncio.to_thread, describe, path)))
                case Delay():
                    await ctx.adelay(self._delay_seconds)

    async def _async_branch(self, ctx: amas.Context, number: int, nodes: tuple) -> None:
        with ctx.branch(number):
            await self._run_async(ctx, nodes)

    async def _async_function(self, ctx: amas.Context, step: Step) -> None:
        await self._run_async(ctx, step.body)
        self._end(ctx, step)

    def _end(self, ctx: amas.Context, step: Step) -> None:
        self._disturb(ctx)
        if step.ending == "raises":
            raise Declined
        if step.ending != "returns" and step.name not in self._failed:
            self._failed.add(step.name)
            raise Outage if step.ending == "retries" else amas.RetryLater("outage", 0)


def _options(node: Step | Look) -> amas.Checkpoint:
    if isinstance(node, Look):
        return amas.Checkpoint(node.name, key=0, read_only=True)
    retry = amas.RetryPolicy(2, backoff_seconds=0, on=Outage) if node.ending == "retries" else None
    return amas.Checkpoint(node.name, retry, key=0)
