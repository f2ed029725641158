"""Stops a blocking call whose async caller has been cancelled."""

import threading
from contextvars import ContextVar

from ..errors import Error

abandoned: ContextVar[threading.Event | None] = ContextVar("amas_abandoned", default=None)


def check_not_abandoned() -> None:
    if (event := abandoned.get()) and event.is_set():
        raise Error("the caller was cancelled")
