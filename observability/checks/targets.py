"""The service levels beside what a cluster does, for `cluster/bench targets`. usage: targets.py PORT SECONDS AMAS SIMULATOR"""

import json
import statistics
import sys
import time

from cluster import Observation
from load import QUESTIONS, Load

CLIENTS = 8
port, seconds = map(int, sys.argv[1:3])


def p95(kind):
    return 1000 * statistics.quantiles(load.seconds[kind], n=20)[-1]


with Observation() as cluster:
    cluster.start(*sys.argv[3:], port)
    print(f"▸ {CLIENTS} clients through the load balancer for {seconds} s, without faults; provider-sim simulates the models", file=sys.stderr)
    with Load(cluster, CLIENTS) as load:
        time.sleep(seconds)
    [query] = cluster.values("1000 * histogram_quantile(0.95, sum by (le) (db_client_operation_duration_seconds_bucket))")
    [hits] = cluster.values("100 * sum(amas_cache_hits_total) / sum(amas_cache_hits_total + amas_cache_misses_total)")

failures = [start for start, succeeded in load.outcomes if not succeeded]
for name, measured, unit, side, target, critical, how in [
    ("api_p95", p95("api"), "ms", "<", 200, 500, "submit, strong read and list, at the client"),
    ("database_query_p95", query, "ms", "<", 50, 200, "from the nodes' histograms"),
    ("task_execution_p95", p95("task"), "ms", "<", 30_000, 60_000, "a small code analysis, submission to result"),
    ("page_load_p95", p95("page"), "ms", "<", 2000, 4000, "GET /docs, not rendered"),
    ("websocket_latency_p95", p95("event"), "ms", "<", 100, 300, "from the leader's log to the client"),
    ("cache_hit_rate", hits, "%", ">", 80, 60, f"model responses; determined by the load, which has {QUESTIONS} distinct prompts"),
    ("error_rate", 100 * len(failures) / len(load.outcomes), "%", "<", 0.1, 1, f"of {len(load.outcomes)} requests"),
    ("uptime", 100 - 100 * len(set(map(int, failures))) / seconds, "%", ">", 99.9, 99.5, "seconds without a failed request"),
]:
    met = measured < target if side == "<" else measured > target
    print(json.dumps({"name": f"targets_{name}_{CLIENTS}", "ours": round(measured, 3), "unit": unit,
                      "target": f"{side}{target}", "critical": f"{side}{critical}", "met": met, "how": how}))
