"""Has coder.py change a repository, and pushes the change once a user has approved it. See README.md.

Only this worker has git's credential. All it takes from the coding agent is a patch, of which it checks out no file.
"""

import contextlib
import os
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import amas

worker = amas.Worker("publisher", run_ahead=True)
AUTHOR = ["-c", "user.name=Coding agent", "-c", "user.email=coding-agent@example.org"]


def git(directory: Path, *arguments: str | Path, stdin: bytes = b"") -> str:
    result = subprocess.run(["git", *arguments], cwd=directory, input=stdin, capture_output=True)
    if result.returncode:
        raise RuntimeError(f"git has failed: {result.stderr.decode(errors='replace').strip()}")
    # A diff may have any bytes, but an approval request must be text without NUL.
    return result.stdout.decode(errors="backslashreplace").replace("\0", "\\x00")


@contextlib.contextmanager
def fresh_clone(url: str) -> Iterator[Path]:
    with tempfile.TemporaryDirectory() as directory:
        git(Path(directory), "clone", "--quiet", "--bare", "--", url, ".")
        yield Path(directory)


def apply(clone: Path, base: str, patch: amas.File) -> str:
    """Returns the ID of the changed tree."""
    git(clone, "read-tree", base)
    git(clone, "apply", "--cached", stdin=patch.read())
    return git(clone, "write-tree").strip()


def fetch(ctx: amas.Context, url: str) -> tuple[str, amas.File]:
    with fresh_clone(url) as clone:
        git(clone, "bundle", "create", "--quiet", "source.bundle", "HEAD")
        return git(clone, "rev-parse", "HEAD").strip(), ctx.create_file(clone / "source.bundle")


def describe(url: str, base: str, patch: amas.File) -> str:
    """The user reads what git makes of the patch. With --text, no file can hide as a binary one."""
    with fresh_clone(url) as clone:
        return git(clone, "diff-tree", "--patch", "--text", base, apply(clone, base, patch))


def push(url: str, base: str, patch: amas.File, branch: str, message: str) -> str:
    with fresh_clone(url) as clone:
        tree = apply(clone, base, patch)
        commit = git(clone, *AUTHOR, "commit-tree", "-p", base, tree, stdin=f"{message}\n".encode()).strip()
        git(clone, "push", "--quiet", "origin", f"{commit}:refs/heads/{branch}")
        return commit


@worker.agent(child_task_types=["edit"])
def change(ctx: amas.Context) -> dict[str, str]:
    url = ctx.parameters["url"]
    request = ctx.parameters["request"]
    prefix = os.environ["GIT_URL_PREFIX"]
    if not url.startswith(prefix) or ".." in url or "%" in url:
        raise amas.NonRetryableError(f"url is {url!r}; it must be a repository below {prefix}")
    base, bundle = ctx.step("fetch", fetch, ctx, url)

    [edit] = ctx.join([ctx.spawn("edit", description=request, files=[bundle])])
    if edit.status != "completed":
        raise amas.NonRetryableError(f"the coding agent's task {edit.id} is {edit.status}: {edit.error}")
    patch = edit.data["patch"]

    branch = f"amas/{ctx.task_id}"
    diff = ctx.step(amas.Checkpoint("diff", read_only=True), describe, url, base, patch)
    details = {"request": request, "summary": edit.data["summary"], "url": url, "branch": branch, "diff": diff}
    ctx.approval("push", f"Push a change to {url}", details)
    commit = ctx.step(amas.Checkpoint("push", once=True), push, url, base, patch, branch, request)
    return {"branch": branch, "commit": commit}


if __name__ == "__main__":
    worker.run()
