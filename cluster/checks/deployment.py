"""The part of cluster/check-config that runs containers. usage: deployment.py debug|release"""

import json
import sys
import urllib.parse

import balancers
import image
import restore
import stack
from shipped import verify

DEBUG = sys.argv[1] == "debug"


def prometheus(expression):
    return json.loads(stack.get("http://127.0.0.1:9090/api/v1/query?query=" + urllib.parse.quote(expression)))["data"]["result"]


def check_monitoring():
    for expression in ['sum(up{job="amas"}) == 3', 'up{job="haproxy"} == 1', "node_load1", "pg_up == 1", "redis_up == 1"]:
        stack.eventually(f"Prometheus has {expression}", lambda: prometheus(expression))
    verify("Prometheus scrapes the nodes with its own key, HAProxy, the machine, PostgreSQL and Redis")
    connected = "redis_connected_clients > 3 and on () sum(amas_cache_redis_breaker_open) == 0"
    stack.eventually("the nodes are connected to Redis", lambda: prometheus(connected))
    verify("the profile redis connects the nodes to Redis")


try:
    image.build(DEBUG)
    stack.start()
    verify("compose/up bootstraps a cluster of three containers")
    tasks = image.check_tasks()
    image.check_confinement()
    for name, url in stack.BALANCERS.items():
        balancers.check_protocols(name, url)
        balancers.check_no_administration(name, url)
        balancers.check_rate_limit(name, url)
        balancers.check_retries(name, url)
    balancers.check_rolling_restart()
    balancers.check_death()
    balancers.check_new_certificate()
    restore.check(tasks)
    check_monitoring()
    for name, url in stack.BALANCERS.items():
        balancers.check_flood(name, url)
    image.check_tools(DEBUG)
except (Exception, SystemExit):
    stack.print_logs()
    raise
