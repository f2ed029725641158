"""What a real Prometheus, Alertmanager and OTLP decoder make of a cluster under load. usage: live.py AMAS SIMULATOR PORT"""

import base64
import json
import re
import sys
import uuid

from google.protobuf import json_format
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

from cluster import Observation, settled
from extensions import call_mcp_tool, run_worker_step
from harness import free_port_range
from load import TASK, Load
from shipped import FOLDER, alerts, dashboards, read, run, verify

# By the first word of their names.
CHILDREN = {
    "caller": ["POST"],
    "POST": ["raft.propose", "invoke_workflow"],
    "raft.propose": ["raft.replicate", "raft.apply"],
    "invoke_workflow": ["invoke_agent", "raft.propose"],
    "invoke_agent": ["execute_tool", "chat"],
}


def check_metrics(cluster):
    scrape = cluster.request("/metrics")
    run("promtool", "check", "metrics", input=scrape)
    exported = {f"| `{name}` | {kind} | {meaning} |" for name, meaning, kind in re.findall(r"# HELP (\w+) (.*)\n# TYPE \w+ (\w+)", scrape)}
    documented = set(re.findall(r"^\| `.*", (FOLDER / "metrics.md").read_text(), re.M))
    verify(f"{len(exported)} metric families pass promtool's lint and match metrics.md",
           [f"add    {row}" for row in exported - documented] + [f"remove {row}" for row in documented - exported])
    exemplars = lambda: cluster.prometheus("query_exemplars", query="http_server_request_duration_seconds_bucket")
    verify("Prometheus has exemplars", settled(lambda: [] if exemplars() else ["none"]))


def check_expressions(cluster):
    def without_data(expressions):
        return settled(lambda: (expression for expression in expressions if not cluster.values(expression)))

    panels = [panel for board in dashboards() for panel in board["panels"]]
    queries = [target["expr"].replace("$job", "amas").replace("$instance", ".+").replace("$__rate_interval", "5m")
               for panel in panels for target in panel["targets"]]
    verify(f"{len(queries)} expressions of {len(panels)} panels return data", without_data(queries))
    conditions = [part for rule in alerts().values() for part in re.split(r"\n(?:and|or) ", rule["expr"].strip())]
    verify(f"{len(conditions)} conditions of alerts return data without their comparison",
           without_data([re.sub(r" (>=?|<|==) [\d.* ]+$", "", condition) for condition in conditions]))


def decoded_spans(body):
    """(node, span) by the official protocol files, which refuse unknown fields. Protobuf's JSON has base64 where OTLP's has hex."""
    def convert(fields):
        ids = fields.keys() & {"traceId", "spanId", "parentSpanId"}
        return fields | {name: base64.b64encode(bytes.fromhex(fields[name])).decode() for name in ids}

    for resource in json_format.ParseDict(json.loads(body, object_hook=convert), ExportTraceServiceRequest()).resource_spans:
        yield from ((attribute(resource.resource, "service.instance.id"), span) for span in resource.scope_spans[0].spans)


def attribute(owner, key):
    return next((pair.value.string_value for pair in owner.attributes if pair.key == key), None)


def trace_gaps(cluster, trace, caller):
    spans = [each for body in cluster.posted("/v1/traces") if trace.hex().encode() in body for each in decoded_spans(body)]
    own = [(node, span) for node, span in spans if span.trace_id == trace]
    names = {caller: "caller"} | {span.span_id: span.name.split()[0] for _, span in own}
    edges = {(names.get(span.parent_span_id), names[span.span_id]) for _, span in own}
    yield from (f"no {child} under {parent}" for parent in CHILDREN for child in CHILDREN[parent] if (parent, child) not in edges)
    if len({node for node, span in own if span.name == "raft.apply"}) != 3:
        yield "not applied on three nodes"
    writes = [span for _, span in spans if span.name == "project" and trace in [each.trace_id for each in [span, *span.links]]]
    children = (span for write in writes for body in cluster.posted("/v1/traces") if write.span_id.hex().encode() in body
                for _, span in decoded_spans(body) if span.parent_span_id == write.span_id)
    if not any(attribute(span, "db.system.name") == "postgresql" for span in children):
        yield "no write to PostgreSQL"


def check_trace(cluster):
    trace, caller = uuid.uuid4().bytes, uuid.uuid4().bytes[:8]
    cluster.request("/api/v1/tasks", TASK, {"traceparent": f"00-{trace.hex()}-{caller.hex()}-01", "Idempotency-Key": trace.hex()})
    verify("the collector receives a caller's trace with spans for the log, three nodes, step, tool, provider and PostgreSQL",
           settled(lambda: trace_gaps(cluster, trace, caller)))
    exported = b"".join(cluster.posted("/v1/traces")).decode()
    verify("no span holds a prompt, a task's input or a key",
           (text for text in ["a card?", "eval(", "sk-stand-in", cluster.nodes.key] if text in exported))


def check_log(cluster):
    wanted = read("promtail.yml")["scrape_configs"][0]["pipeline_stages"][0]["json"]["expressions"].values()
    line = json.loads((cluster.nodes.data / "nodes/node1/log").read_text().partition("\n")[0])
    verify("log lines have the fields that promtail reads", {name.strip('"') for name in wanted} - line.keys())


def check_alert(cluster):
    def told():
        return {(alert["labels"]["alertname"], alert["labels"].get("instance"))
                for body in cluster.posted("/ticket") for alert in json.loads(body)["alerts"]}

    print("▸ killing node1 and waiting for its alert to fire", file=sys.stderr)
    cluster.nodes.script("kill", "node1", "KILL")
    verify("a killed node's alert reaches the webhook",
           settled(lambda: [] if ("AmasMemberDown", "node1") in told() else [f"it got {told()}"]))


with Observation() as cluster:
    cluster.start(sys.argv[1], sys.argv[2], int(sys.argv[3]) or free_port_range())
    run_worker_step(cluster.request)
    call_mcp_tool(cluster.request, cluster.url, cluster.authorization, cluster.simulator_url)
    with Load(cluster, clients=1):
        check_expressions(cluster)
        check_trace(cluster)
        check_metrics(cluster)
        check_log(cluster)
        check_alert(cluster)
