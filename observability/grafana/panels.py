"""Queries, panels and dashboards in Grafana's JSON model."""

import json
import re
from pathlib import Path

FOLDER = Path(__file__).parent / "dashboards"
SOURCE = {"type": "prometheus", "uid": "${datasource}"}
COLUMNS = 24


def series(metric, *matchers):
    return "%s{%s}" % (metric, ", ".join(['job="$job"', 'instance=~"$instance"', *filter(None, matchers)]))


def aggregate(operator, labels, expression):
    return f"{operator} by ({labels}) ({expression})" if labels else f"{operator}({expression})"


def by(operator, metric, labels="", *matchers):
    return aggregate(operator, labels, series(metric, *matchers))


def of_connected_nodes(operator: str, metric: str, labels: str) -> str:
    """A node without a leader reports a frozen state."""
    connected = f"{series(metric)} unless on (job, instance) {series('amas_raft_has_leader')} == 0"
    return aggregate(operator, labels, connected)


def rate(metric, labels="", *matchers):
    return aggregate("sum", labels, f"rate({series(metric, *matchers)}[$__rate_interval])")


def quantile(rank, metric, labels="", *matchers):
    return f"histogram_quantile({rank}, {rate(metric + '_bucket', f'{labels}, le' if labels else 'le', *matchers)})"


def panel(kind, size, title, description, queries, defaults):
    """`queries` are expressions by their legend, or one expression, whose legend is what it groups by."""
    if isinstance(queries, str):
        grouping = re.search(r" by \((.*?)\)", queries)
        labels = [label for label in grouping[1].split(", ") if label != "le"] if grouping else []
        queries = {" ".join("{{%s}}" % label for label in labels) or title: queries}
    targets = [
        {"refId": chr(ord("A") + place), "expr": query, "legendFormat": legend, "exemplar": "histogram_quantile" in query}
        for place, (legend, query) in enumerate(queries.items())
    ]
    return {"title": title, "type": kind, "description": description, "datasource": SOURCE, "gridPos": size,
            "targets": targets, "fieldConfig": {"defaults": defaults, "overrides": []}}


def graph(title, description, unit, queries):
    return panel("timeseries", {"w": 12, "h": 8}, title, description, queries, {"unit": unit, "min": 0})


def stat(title, description, unit, query, least=None):
    """One figure, which is red below `least`."""
    steps = [("text", None)] if least is None else [("red", None), ("green", least)]
    thresholds = {"mode": "absolute", "steps": [{"color": color, "value": value} for color, value in steps]}
    defaults = {"unit": unit, "decimals": 3 if unit == "percentunit" else 0, "thresholds": thresholds}
    return panel("stat", {"w": 6, "h": 4}, title, description, query, defaults)


def states(title, description, query, meanings):
    """`meanings` are the word and the colour of 0, 1 and so on."""
    options = {value: {"text": text, "color": color} for value, (text, color) in enumerate(meanings)}
    defaults = {"unit": "none", "color": {"mode": "fixed"}, "mappings": [{"type": "value", "options": options}]}
    return panel("state-timeline", {"w": 12, "h": 8}, title, description, query, defaults)


def row(title):
    """A heading for the panels that follow it."""
    return {"title": title, "type": "row", "collapsed": False, "gridPos": {"w": COLUMNS, "h": 1}, "targets": []}


def render(name, title, panels):
    """The dashboard's file, with one line a panel, so that a diff names what has changed."""
    x = y = bottom = 0
    for number, each in enumerate(panels, 1):
        size = each["gridPos"]
        if x + size["w"] > COLUMNS:
            x, y = 0, bottom
        each["id"] = number
        size.update(x=x, y=y)
        x, bottom = x + size["w"], y + size["h"]
    variable = {"type": "query", "datasource": SOURCE, "refresh": 2, "sort": 1}
    dashboard = {
        "uid": f"amas-{name}", "title": f"AMAS: {title}", "tags": ["amas"], "schemaVersion": 39, "editable": False,
        "graphTooltip": 1, "refresh": "30s", "time": {"from": "now-1h", "to": "now"},
        "links": [{"type": "dashboards", "tags": ["amas"], "includeVars": True, "keepTime": True}],
        "annotations": {"list": [{"name": "Drills", "datasource": SOURCE, "enable": True, "iconColor": "orange",
                                  "expr": "amas_drill_active > 0", "step": "10s", "titleFormat": "drill {{drill}}"}]},
        "templating": {"list": [
            {"name": "datasource", "label": "Data source", "type": "datasource", "query": "prometheus"},
            {"name": "job", "label": "Cluster", "query": "label_values(amas_build_info, job)", **variable},
            {"name": "instance", "label": "Node", "query": 'label_values(up{job="$job"}, instance)', **variable,
             "multi": True, "includeAll": True, "allValue": ".+", "current": {"text": "All", "value": "$__all"}},
        ]},
    }
    fields = "".join(f'  "{key}": {json.dumps(value)},\n' for key, value in dashboard.items())
    return '{\n%s  "panels": [\n%s\n  ]\n}\n' % (fields, ",\n".join("    " + json.dumps(each) for each in panels))
