"""Runs a program as a sequence of checkpoints, each of which commits the directory and the program's home.

    NAME              starts the program, until its first model request
    NAME model[KEY]   calls the model, and keeps the response in the home
    NAME tools[KEY]   gives the program that response, until its next request or its exit

The process lives across these checkpoints. One that finds no process, as after a crash, resumes the session from the
last snapshot. The program then requests the same turn again, and gets the response that is already stored.
"""

import contextlib
import functools
import re
import secrets
import weakref
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ..._replay.current import is_on_event_loop
from ...checkpoint import FrameworkCheckpoint, RetryPolicy
from ...context import Context
from ...errors import NonRetryableError
from .driver import BrokenResponse, Driver, Options
from .program import Program

RESUME_PROMPT: str = "Your process was restarted, and no background process is running. Continue the task."
# What the commands of any program download.
UNSTORED: tuple[str, ...] = (".cache", ".npm")
SHOWN_COMMAND_CHARACTERS: int = 1_000
MODEL_RETRY: RetryPolicy = RetryPolicy(on=BrokenResponse)

# The names of the sessions that are running.
_running: "weakref.WeakKeyDictionary[Context, set[str]]" = weakref.WeakKeyDictionary()


def run(ctx: Context, program: Program, prompt: str, options: Options) -> str:
    _validate(ctx, prompt, options)
    directory = ctx._attempt.directory
    assert directory
    name = options.name
    directory.exclude_from_home(*(f"{name}/{pattern}" for pattern in (*UNSTORED, *program.unstored)))
    with _exclusive(ctx, name), contextlib.closing(_Run(ctx, program, options, directory.home / name)) as steps:
        run_id = ctx.step(FrameworkCheckpoint(name), steps.start, prompt, options.model, list(options.arguments))
        turn = 0
        while True:
            turn += 1
            key = f"{run_id}.{turn}"
            ctx.step(FrameworkCheckpoint(f"{name} model", MODEL_RETRY, key=key), steps.call_model)
            outcome = ctx.step(FrameworkCheckpoint(f"{name} tools", key=key), steps.run_tools)
            if "result" in outcome:
                return str(outcome["result"])


def _validate(ctx: Context, prompt: str, options: Options) -> None:
    if not ctx._attempt.directory:
        raise NonRetryableError(f"a coding agent needs ctx.directory; register {ctx.agent} with directory=True")
    if is_on_event_loop():
        raise NonRetryableError("a coding agent would block the event loop; call run with asyncio.to_thread")
    if not isinstance(prompt, str) or not prompt.strip():
        raise NonRetryableError("the prompt of a coding agent must be text, and not empty")
    if not re.fullmatch(r"[A-Za-z0-9_-]{1,64}", options.name):
        raise NonRetryableError(f"name is {options.name!r}; it must be 1 to 64 letters, digits, _ and -")
    if isinstance(options.arguments, str):
        raise NonRetryableError("arguments is a string; it must be a list of strings")
    for subject, text in [*options.environment.items(), *(("arguments", each) for each in options.arguments)]:
        if ctx._lease.redact(text) != text:
            raise NonRetryableError(f"{subject} would give the coding agent the worker's key or the lease; remove it")


@contextlib.contextmanager
def _exclusive(ctx: Context, name: str) -> Iterator[None]:
    with ctx._lease.lock:
        names = _running.setdefault(ctx, set())
        if name in names:
            raise NonRetryableError(f"the session {name!r} is already running; give each parallel run its own name=")
        names.add(name)
    try:
        yield
    finally:
        names.discard(name)


class _Run:
    """The functions of the checkpoints."""

    def __init__(self, ctx: Context, program: Program, options: Options, home: Path) -> None:
        self._launch: Callable[[str], Driver] = functools.partial(Driver, ctx, program, options, home)
        self._driver: Driver | None = None

    def start(self, prompt: str, model: str, arguments: list[str]) -> str:
        """Returns an ID for the keys of the other checkpoints. A replay identifies the run by the three arguments."""
        with self._driving(prompt) as driver:
            driver.advance()
        return secrets.token_hex(4)

    def call_model(self) -> None:
        with self._driving(RESUME_PROMPT) as driver:
            driver.session.response.write_bytes(driver.call_model())

    def run_tools(self) -> dict[str, Any]:
        with self._driving(RESUME_PROMPT) as driver:
            driver.respond(driver.session.response.read_bytes())
            driver.advance()
            driver.session.response.unlink(missing_ok=True)
        commands = [command[:SHOWN_COMMAND_CHARACTERS] for command in driver.commands]
        driver.commands.clear()
        return {"commands": commands} | ({} if driver.result is None else {"result": driver.result})

    def close(self) -> None:
        if driver := self._driver:
            self._driver = None
            driver.stop()

    @contextlib.contextmanager
    def _driving(self, prompt: str) -> Iterator[Driver]:
        """An error rolls the directory back, so the processes must have stopped by then."""
        self._driver = self._driver or self._launch(prompt)
        try:
            yield self._driver
        except BaseException:
            self.close()
            raise
