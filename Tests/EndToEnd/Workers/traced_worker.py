"""A worker that returns its spans, and has not configured `logging`. usage: traced_worker.py AGENT"""

import asyncio
import logging
import os
import sys

import amas
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from opentelemetry.sdk.trace.sampling import ALWAYS_ON

# The spans stay in this process.
os.environ.pop("OTEL_SDK_DISABLED", None)
exporter = InMemorySpanExporter()
provider = TracerProvider(sampler=ALWAYS_ON)
provider.add_span_processor(SimpleSpanProcessor(exporter))
trace.set_tracer_provider(provider)
worker = amas.Worker(sys.argv[1])


@worker.agent(sys.argv[1])
async def agent(ctx: amas.Context) -> dict:
    logging.getLogger("app").warning("through lastResort")
    logging.basicConfig(format="configured: %(message)s")
    logging.getLogger("app").warning("through basicConfig")
    await ctx.astep("outer", asyncio.to_thread, ctx.step, "inner", int)
    spans = [
        [span.name, f"{span.context.trace_id:032x}", f"{span.context.span_id:016x}", f"{span.parent.span_id:016x}"]
        for span in exporter.get_finished_spans()
    ]
    versions = [span.attributes["amas.version"] for span in exporter.get_finished_spans()]
    return {"traceparent": ctx.traceparent, "spans": spans, "versions": versions}


worker.run()
