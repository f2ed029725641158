"""Lets Claude Code change a repository, and returns the patch. See README.md.

Claude Code can do whatever this worker can, so it has no credential for the repository, and runs in its own container.
"""

import os
import subprocess
from pathlib import Path

import amas
from amas.adapters import claude_code

# One task at a time: a coding agent could read and change the directories of other tasks.
worker = amas.Worker("coder", slots=1)
INSTRUCTIONS = "Make this change, and run the tests. Finish with a summary that states their result."


def git(directory: Path, *arguments: str | Path) -> bytes:
    # Git runs what the agent has put into .git, so it does not get the worker's environment either.
    environment = {"PATH": os.environ["PATH"]}
    return subprocess.check_output(["git", *arguments], cwd=directory, env=environment)


def check_out(directory: Path, bundle: amas.File) -> str:
    path = bundle.save(directory / "source.bundle")
    git(directory, "init", "--quiet", "--initial-branch=change")
    git(directory, "fetch", "--quiet", path, "HEAD")
    path.unlink()
    git(directory, "reset", "--quiet", "--hard", "FETCH_HEAD")
    return git(directory, "rev-parse", "HEAD").decode().strip()


def create_patch(ctx: amas.Context, base: str) -> amas.File:
    git(ctx.directory, "add", "--all")
    patch = git(ctx.directory, "diff-index", "--cached", "--patch", "--binary", base)
    if not patch:
        raise amas.NonRetryableError("the coding agent has changed nothing; its reasons are in the task's stream")
    if b"\nnew file mode 160000\n" in patch:
        raise amas.NonRetryableError("the coding agent has created a nested repository, whose files a patch lacks")
    return ctx.create_file(patch, name="change.patch")


@worker.agent(directory=True)
def edit(ctx: amas.Context) -> dict[str, object]:
    base = ctx.step("check out", check_out, ctx.directory, ctx.files[0])
    summary = claude_code.run(ctx, f"{INSTRUCTIONS}\n\n{ctx.description}")
    return {"summary": summary, "patch": ctx.step("patch", create_patch, ctx, base)}


if __name__ == "__main__":
    worker.run()
