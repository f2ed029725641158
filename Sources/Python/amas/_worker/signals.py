"""Turns SIGTERM and SIGINT into a request to stop, in the worker's own process only."""

import contextlib
import functools
import os
import signal
import threading
from collections.abc import Callable, Iterator
from typing import Any

SIGNALS: tuple[signal.Signals, ...] = (signal.SIGTERM, signal.SIGINT)
_previous_handlers: dict[signal.Signals, Any] = {}
_forking: threading.local = threading.local()


@contextlib.contextmanager
def stopping_on_signals(stop: Callable[[], None]) -> Iterator[None]:
    """Does nothing outside of the main thread."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    _watch_forks()
    for number in SIGNALS:
        _previous_handlers[number] = signal.signal(number, lambda *_: stop())
    try:
        yield
    finally:
        _restore_handlers()


def _restore_handlers() -> None:
    while _previous_handlers:
        number, handler = _previous_handlers.popitem()
        signal.signal(number, signal.SIG_DFL if handler is None else handler)


@functools.cache
def _watch_forks() -> None:
    """A child that kept the handlers would ignore `terminate`. Signals are blocked until it has reset them."""
    if hasattr(os, "register_at_fork"):
        os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_reset_child)


def _block() -> None:
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)


def _unblock() -> None:
    signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


def _reset_child() -> None:
    _restore_handlers()
    _unblock()
