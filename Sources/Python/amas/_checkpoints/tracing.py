"""Makes checkpoints spans of the task's trace, if OpenTelemetry is installed."""

import contextlib
import functools
import importlib
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

from .._transport.lease import Lease
from .._values.exceptions import message_of

_NOTHING: contextlib.nullcontext[None] = contextlib.nullcontext()


@functools.cache
def _api() -> SimpleNamespace | None:
    try:
        trace = importlib.import_module("opentelemetry.trace")
        context = importlib.import_module("opentelemetry.context")
        propagation = importlib.import_module("opentelemetry.trace.propagation.tracecontext")
    except ImportError:
        return None
    propagator = propagation.TraceContextTextMapPropagator()
    return SimpleNamespace(trace=trace, context=context, propagator=propagator, tracer=trace.get_tracer("amas"))


def _active_api() -> SimpleNamespace | None:
    """Many libraries install the API. It records nothing until the application sets a provider."""
    api = _api()
    return None if not api or isinstance(api.trace.get_tracer_provider(), api.trace.ProxyTracerProvider) else api


def join_trace(traceparent: str | None) -> None:
    """Lasts as long as the current context, which belongs to one attempt."""
    if traceparent and (api := _active_api()):
        api.context.attach(api.propagator.extract({"traceparent": traceparent}))


def checkpoint_span(lease: Lease, name: str) -> contextlib.AbstractContextManager[None]:
    api = _active_api()
    return _span(api, lease, name) if api else _NOTHING


@contextlib.contextmanager
def _span(api: Any, lease: Lease, name: str) -> Iterator[None]:
    attributes = {
        "amas.task_id": lease.job["task_id"],
        "amas.step": lease.job["step"],
        "amas.attempt": lease.job["attempt"],
        "amas.checkpoint": name,
    }
    if lease.version:
        attributes["amas.version"] = lease.version
    options = {"attributes": attributes, "record_exception": False, "set_status_on_exception": False}
    with api.tracer.start_as_current_span(f"checkpoint {name}", **options) as span:
        try:
            yield
        except Exception as error:
            span.set_status(api.trace.StatusCode.ERROR, lease.redact(f"{type(error).__name__}: {message_of(error)}"))
            raise
