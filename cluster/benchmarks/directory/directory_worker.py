"""The agent of the benchmark. Each turn makes the same changes in its directory and in a git repository."""

import logging
import os
import random
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import amas

MEGABYTE = 1 << 20

logging.getLogger("amas").setLevel(logging.WARNING)
worker = amas.Worker("coder")
tree, repository = map(Path, sys.argv[1:])


def git(*arguments: str | Path) -> None:
    # A repack in the background would slow down whichever side is measured next.
    settings = ["-c", "user.name=bench", "-c", "user.email=bench@example.org", "-c", "gc.auto=0"]
    subprocess.run(["git", "-C", repository, *settings, *arguments], check=True, stdout=subprocess.DEVNULL)


def commit() -> None:
    git("add", "-A")
    git("commit", "--allow-empty", "-m", "change")


def milliseconds(function: Callable[[], object]) -> float:
    start = time.perf_counter()
    function()
    return 1_000 * (time.perf_counter() - start)


def copy_tree(target: Path) -> None:
    # git must store the same files as the directory does, so it gets no rules to ignore any.
    ignored = shutil.ignore_patterns(".git", ".gitignore", ".gitattributes")
    shutil.copytree(tree, target, symlinks=True, ignore=ignored, dirs_exist_ok=True)


def append(root: Path, paths: list[str]) -> None:
    for path in paths:
        with (root / path).open("a") as file:
            file.write("// Another line.\n")


def write_random(path: Path, megabytes: int) -> None:
    with path.open("wb") as file:
        for _ in range(megabytes):
            file.write(os.urandom(MEGABYTE))


def create_repository() -> None:
    copy_tree(repository)
    git("init", "-q")
    commit()


def fill(ctx: amas.Context) -> dict[str, float]:
    ours = milliseconds(lambda: ctx.step("copy", copy_tree, ctx.directory))
    return {"ours": ours, "theirs": milliseconds(create_repository)}


def edit(ctx: amas.Context, checkpoints: int, files: int) -> list[dict[str, float]]:
    listed = subprocess.check_output(["git", "-C", repository, "ls-files", "-z"]).decode().split("\0")[:-1]
    candidates = [path for path in listed if not (repository / path).is_symlink()]
    choice = random.Random(checkpoints)
    ctx.step("restore", lambda: None)
    samples = []
    for number in range(checkpoints):
        paths = choice.sample(candidates, files)
        ours = milliseconds(partial(ctx.step, f"edit {number}", append, ctx.directory, paths))
        append(repository, paths)
        size = sum((repository / path).stat().st_size for path in paths)
        samples.append({"ours": ours, "theirs": milliseconds(commit), "bytes": size})
    return samples


def compare(directory: Path) -> None:
    subprocess.run(["diff", "-rq", "--no-dereference", "-x", ".git", directory, repository], check=True)


def restore(ctx: amas.Context) -> dict[str, float]:
    ours = milliseconds(lambda: ctx.step("restore", lambda: None))
    clone = repository.with_name("clone")
    theirs = milliseconds(lambda: git("clone", "-q", "--no-local", repository, clone))
    shutil.rmtree(clone)
    ctx.step("compare", compare, ctx.directory)
    return {"ours": ours, "theirs": theirs}


def add_large_file(ctx: amas.Context, megabytes: int) -> None:
    ctx.step("write", write_random, ctx.directory / "large.bin", megabytes)


def measure_large_file(ctx: amas.Context) -> int:
    return ctx.step("measure", lambda: (ctx.directory / "large.bin").stat().st_size // MEGABYTE)


@worker.agent(conversation=True, directory=True)
def coder(ctx: amas.Context) -> Any:
    actions: list[Callable[..., Any]] = [fill, edit, restore, add_large_file, measure_large_file]
    name, *arguments = ctx.message
    return next(action for action in actions if action.__name__ == name)(ctx, *arguments)


worker.run()
